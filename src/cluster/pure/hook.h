/*
 * hook.h: decides when the operator's hooks run.
 *
 * There is no queue. The next hook follows from the difference between the member's present state and the last one
 * that a hook completed. A hook that failed or was interrupted may have done any part of its work: it is repeated
 * while it applies, and undone when it no longer does.
 */
#ifndef HA_CLUSTER_PURE_HOOK_H
#define HA_CLUSTER_PURE_HOOK_H

#include "status/pure/cluster_event.h"
#include "peer/pure/status.h"

/* kind, name of the setting after "on_" and of HAOPS_EVENT, when */
#define HA_HOOK_LIST(X) \
	X(OPENING, "opening", "this member was promoted, and takes writes when the command has ended") \
	X(PROMOTE, "promote", "this member became the leader and takes writes") \
	X(FENCE, "fence", "this member leads, but its lease ran out: it refuses commits") \
	X(UNFENCE, "unfence", "this member has regained its lease") \
	X(DEMOTE, "demote", "this member leads no more, or stops while it leads") \
	X(REJOIN, "rejoin", "this member came back and follows the leader") \
	X(LEADER_CHANGE, "leader_change", "this member learned of another leader than before")

typedef enum HaHook
{
#define HA_HOOK_ENUM(kind, name, when) HA_HOOK_##kind,
	HA_HOOK_LIST(HA_HOOK_ENUM)
#undef HA_HOOK_ENUM
	HA_HOOK_COUNT
} HaHook;

#define HA_HOOK_NONE HA_HOOK_COUNT
#define HA_HOOK_BIT(hook) (1u << (hook))

typedef enum HaHookRole
{
	HA_HOOK_ROLE_STANDBY,
	HA_HOOK_ROLE_LEADER,
	HA_HOOK_ROLE_FENCED
} HaHookRole;

/* All zero at the start of the server. */
typedef struct HaHookState
{
	/* The present */
	HaHookRole role;
	bool opening;
	HaTerm opening_term; /* the last one in which this member was about to take writes */
	HaId leader;
	HaId leader_before; /* for the command's information */
	uint64_t run;		/* of this member */
	uint64_t number;	/* of its last event that was looked at */

	/* What the hooks have done */
	HaHookRole applied;				  /* the goal of the last role hook that began */
	bool incomplete;				  /* that hook has not succeeded */
	bool promoted;					  /* on_promote has succeeded, and no on_demote has begun since */
	bool pending[HA_HOOK_COUNT];	  /* of the hooks that change no role */
	uint32_t failures[HA_HOOK_COUNT]; /* in a row, for the same change */
	HaUs retry_us[HA_HOOK_COUNT];
} HaHookState;

typedef enum HaHookResult
{
	HA_HOOK_SUCCEEDED,
	HA_HOOK_FAILED,
	HA_HOOK_INTERRUPTED
} HaHookResult;

extern const char *ha_hook_name(HaHook hook);

/* Takes note of the present. `lease_expired` overrides the status, which a stuck ha worker does not renew. */
extern void ha_hook_observe(HaHookState *state, const HaStatus *status, HaEventLog log, bool lease_expired);

/* The server stops, or has died. */
extern void ha_hook_stop(HaHookState *state);

/* The hook to run now, or HA_HOOK_NONE. */
extern HaHook ha_hook_next(const HaHookState *state, HaUs now_us);

extern void ha_hook_begin(HaHookState *state, HaHook hook);
extern void ha_hook_end(HaHookState *state, HaHook hook, HaHookResult result, HaUs now_us);

/* Is `next` too urgent to wait for the end of `running`? */
extern bool ha_hook_interrupts(const HaHookState *state, HaHook next, HaHook running);

/* The failed hooks that are still to be repeated, as bits. */
extern uint32_t ha_hook_failing(const HaHookState *state);

/* Does it give up what only a leader may hold? */
static inline bool
ha_hook_releases(HaHook hook)
{
	return hook == HA_HOOK_FENCE || hook == HA_HOOK_DEMOTE;
}

/* Would a stop have to run on_demote? */
static inline bool
ha_hook_needs_demote(const HaHookState *state)
{
	return state->applied != HA_HOOK_ROLE_STANDBY || state->incomplete;
}

#endif
