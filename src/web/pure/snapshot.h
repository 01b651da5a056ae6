/*
 * snapshot.h: all that the web process knows of its server when it answers a request.
 */
#ifndef HA_WEB_PURE_SNAPSHOT_H
#define HA_WEB_PURE_SNAPSHOT_H

#include "peer/pure/status.h"
#include "status/pure/streams.h"

typedef struct HaSnapshot
{
	/* Of the ha worker's last turn; all zero before its first. */
	HaStatus status;
	uint64_t refused;		 /* commits that the fence has refused */
	uint64_t unacknowledged; /* commits that were written, and not acknowledged */
	bool no_readers;		 /* a standby that lets nobody in, as before hot standby has begun */
	HaUs current_us;		 /* ha_health_is_current() was last true then; 0 = never since the start */
	HaUs taken_us;			 /* BOOTTIME */

	/* Without a cluster the sender worker writes these, `taken_us` and `status.pg`. */
	bool standalone;
	HaStreams streams;

	/* Of this moment. */
	HaUs now_us;		 /* BOOTTIME */
	HaUs lease_until_us; /* the fence's own; 0 = closed, HA_US_NEVER = none is needed under a pause */
} HaSnapshot;

/* Would a commit be acknowledged now? */
static inline bool
ha_snapshot_leads(const HaSnapshot *snapshot)
{
	return snapshot->now_us < snapshot->lease_until_us;
}

/* Does the ha worker still turn? It does so at least once a second. */
static inline bool
ha_snapshot_is_fresh(const HaSnapshot *snapshot)
{
	uint32_t slack_ms = snapshot->standalone ? 10000 : snapshot->status.election_timeout_ms;

	return snapshot->taken_us != 0 && snapshot->now_us - snapshot->taken_us <= (1000 + slack_ms) * HA_US_PER_MS;
}

#endif
