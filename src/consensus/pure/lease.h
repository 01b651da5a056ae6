/*
 * lease.h: the arithmetic of election timeout and lease.
 *
 *	R19	A heartbeat round that a majority answered gives a lease of 0.8 x the election timeout, counted from the
 *		moment before the round was sent, by CLOCK_BOOTTIME.
 *
 * Linux accepts no correction of the clocks that makes time pass more than 1.224 times faster on one node than on
 * another, and 0.8 < 1 / 1.224. So the lease ends before the first follower's election timeout does.
 */
#ifndef HA_CONSENSUS_PURE_LEASE_H
#define HA_CONSENSUS_PURE_LEASE_H

#include "common/pure/types.h"

#define HA_ELECTION_TIMEOUT_MS_MIN 150
#define HA_ELECTION_TIMEOUT_MS_MAX 60000

/* A moment after which both clocks have advanced far enough. */
typedef struct HaUntil
{
	HaUs boot_us;
	HaUs mono_us;
} HaUntil;

static inline HaUntil
ha_until(HaNow now, HaUs length_us)
{
	return (HaUntil){now.boot_us + length_us, now.mono_us + length_us};
}

/* Over only when both clocks say so (R9); {0, 0} is long over. */
extern bool ha_until_over(HaUntil until, HaNow now);

/*
 * The later end of two, clock by clock. A heartbeat from before the election timeout was made longer may come late, and
 * must not shorten what was granted since (R9).
 */
static inline HaUntil
ha_until_later(HaUntil a, HaUntil b)
{
	return (HaUntil){a.boot_us > b.boot_us ? a.boot_us : b.boot_us, a.mono_us > b.mono_us ? a.mono_us : b.mono_us};
}

/* End of the lease by CLOCK_BOOTTIME for a round sent at start_us; 0.02 election timeouts are kept as a reserve. */
extern HaUs ha_lease_end(HaUs start_us, uint32_t election_timeout_ms);

/*
 * The start of the newest round that a majority supports: acked_us[id] is the newest round that member `id` answered,
 * 0 for none. Only members of `voters` count, each once (R20). 0 when no majority has answered any round.
 */
extern HaUs ha_lease_start(const HaUs acked_us[HA_ID_MAX + 1], uint32_t voters);

#endif
