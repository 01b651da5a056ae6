/*
 * rejoin_source.c: finds the leader from which a member is rewound or cloned, and watches it; see rejoin_parts.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "rejoin/deputy.h"
#include "rejoin/rejoin_parts.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/process.h"

#define ASK_AGAIN_US (300 * HA_US_PER_MS)
#define ASKS_MAX 3
#define START_SOON_US (2 * 1000 * HA_US_PER_MS)
#define PAUSE_MIN_US (2 * 1000 * HA_US_PER_MS)
#define PAUSE_DOUBLINGS 5

void
ha_rejoin_tell(const HaRejoin *r, const char *format, ...)
{
	char text[1024];
	va_list args;

	if (r->teller.tell == NULL)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	r->teller.tell(r->teller.self, text);
}

const HaMember *
ha_rejoin_leader(const HaRejoin *r)
{
	return ha_config_member(&r->leader.config, r->leader.id);
}

/* The leader may need its answers: one that has ended is replaced. */
static void
keep_deputy(HaRejoin *r)
{
	if (r->deputy != 0 && waitpid(r->deputy, NULL, WNOHANG) != 0)
		r->deputy = ha_store_reload(&r->store) == HA_STORE_OK ? ha_deputy_begin(r->local, &r->store, &r->interim) : 0;
}

static bool
await_until(HaRejoin *r, HaUs until_us)
{
	for (;;)
	{
		HaUs left_us = until_us - ha_clock_now().mono_us;

		keep_deputy(r);
		if (!ha_contact_leader(&r->contact, &r->leader, NULL, left_us > HA_CONTACT_ONE_US ? left_us : HA_CONTACT_ONE_US,
							   r->fault))
			return false;
		/* A copy of it would take the place of commits that a later leader has acknowledged. */
		if (r->leader.term < r->store.hard.config.version.term)
			return ha_fault(r->fault, NULL,
							"member %u was the leader of an earlier term, and has not yet learned that it was "
							"replaced",
							(unsigned) r->leader.id);
		if (ha_history_generation(&r->leader.config.history) != ha_history_generation(&r->store.hard.history) &&
			!r->order->changes_major)
			return ha_fault(r->fault, "run pg_haops upgrade --major with the programs of the leader's version",
							"the leader has another major version of PostgreSQL than this member");
		if (r->leader.config.checkpoint_term == r->leader.term && r->leader.id != r->store.hard.id &&
			ha_rejoin_leader(r) != NULL)
		{
			memset(r->fault, 0, sizeof(*r->fault));
			return true;
		}
		if (left_us <= 0 || !ha_process_pause(ASK_AGAIN_US))
			return ha_fault(r->fault, NULL, "member %u is the leader, but has not completed its first checkpoint",
							(unsigned) r->leader.id);
	}
}

/*
 * Within what time the last leader campaigns again, when its server has restarted and is fit to lead: one
 * election timeout (R10), and a little for the election. Else 0.
 */
static HaUs
last_leader_returns_us(HaRejoin *r)
{
	const HaMember *last = ha_config_member(&r->store.hard.config, r->store.hard.config.leader);
	HaStatus now;

	if (last == NULL || last->id == r->store.hard.id || ha_process_interrupted() ||
		!ha_contact_member(&r->contact, last, &now, ASK_AGAIN_US, HA_FAULT_IGNORED) || now.pg.state != HA_PG_STANDBY ||
		(now.pg.blocks & ~(uint32_t) HA_BLOCK_UNPROVEN) != 0)
		return 0;
	return now.election_timeout_ms * HA_US_PER_MS * 5 / 4;
}

bool
ha_rejoin_await_leader(HaRejoin *r)
{
	HaUs more_us;

	/* A server whose data is as it was can be elected: the others may need it. By hand none starts after us. */
	if (r->marked || !r->order->stays || r->order->patience_us <= START_SOON_US)
		return await_until(r, ha_clock_now().mono_us + r->order->patience_us);
	if (await_until(r, ha_clock_now().mono_us + START_SOON_US))
		return true;

	/* The deputy can vote now; a server that starts can't for one election timeout. */
	more_us = last_leader_returns_us(r);
	return more_us != 0 && await_until(r, ha_clock_now().mono_us + more_us);
}

bool
ha_rejoin_leader_stays(HaRejoin *r)
{
	const HaMember *leader = ha_rejoin_leader(r);
	HaStatus now;

	keep_deputy(r);
	for (int asks = 0; asks < ASKS_MAX && leader != NULL; asks++)
	{
		if (ha_contact_member(&r->contact, leader, &now, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		{
			r->leader.pg = now.pg;
			return ha_role_leads(now.role) && now.term == r->leader.term;
		}
		if (!ha_process_pause(ASK_AGAIN_US))
			break;
	}
	return false;
}

HaUs
ha_rejoin_pause_us(unsigned failures)
{
	return PAUSE_MIN_US << (failures <= 1 ? 0 : failures <= PAUSE_DOUBLINGS ? failures - 1 : PAUSE_DOUBLINGS);
}

unsigned
ha_rejoin_failures(const char *state)
{
	char path[PATH_MAX];
	const char *unwritten = getenv(HA_REJOIN_FAILURES_VARIABLE);
	char *line = ha_files_path(path, state, HA_LOCAL_REJOIN_FAILED) ? ha_files_read(path, 4096, NULL) : NULL;
	unsigned failures = line != NULL ? (unsigned) strtoul(line, NULL, 10) : 0;

	if (failures == 0 && line != NULL)
		failures = 1; /* of a rewind that had begun, and has paused by itself */
	free(line);
	return unwritten != NULL ? (unsigned) strtoul(unwritten, NULL, 10) : failures;
}

bool
ha_rejoin_pause(HaRejoin *r, unsigned failures)
{
	for (HaUs left_us = ha_rejoin_pause_us(failures); ha_process_pause(PAUSE_MIN_US); left_us -= PAUSE_MIN_US)
	{
		if (left_us <= PAUSE_MIN_US || !ha_rejoin_leader_stays(r))
			return true;
	}
	return false;
}
