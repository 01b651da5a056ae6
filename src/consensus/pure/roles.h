/*
 * roles.h: the roles of a member and the only ways between them, as one table.
 *
 * Every change of a role goes through ha_roles_find(); what is not in the table cannot happen.
 * haops_internal.role_table() shows the table, and the log its sentences. R41: every state has an exit; a unit test
 * walks the table for that.
 */
#ifndef HA_CONSENSUS_PURE_ROLES_H
#define HA_CONSENSUS_PURE_ROLES_H

#include "common/pure/types.h"

typedef enum HaRole
{
	HA_ROLE_HELD, /* takes no part: the configuration does not name it, or it violated an invariant */
	HA_ROLE_FOLLOWER,
	HA_ROLE_CANDIDATE,
	HA_ROLE_ELECTED,   /* won; the first configuration of its term is not committed yet */
	HA_ROLE_PROMOTING, /* PostgreSQL is leaving recovery */
	HA_ROLE_OPENING,   /* a primary; takes no writes before its new timeline is committed and safe */
	HA_ROLE_LEADER,
	HA_ROLE_TRANSFERRING,
	HA_ROLE_RESIGNING, /* the lease is closed; waits for the commits in flight */
	HA_ROLE_RESIGNED,  /* takes no part any more, unless the server does not stop */
	HA_ROLE_REJOINING, /* waits for the restart of its server as a standby */
	HA_ROLE_COUNT
} HaRole;

/* What makes a role change. */
typedef enum HaTrigger
{
	HA_TRIGGER_CAMPAIGN, /* the election timeout is over, or a switchover tells it to */
	HA_TRIGGER_WON,
	HA_TRIGGER_DROPPED, /* its deadline has passed, or another leader was heard */
	HA_TRIGGER_SECURED, /* the configuration that the role waited for is committed */
	HA_TRIGGER_PROMOTED,
	HA_TRIGGER_PROMOTION_FAILED,
	HA_TRIGGER_OPENED,
	HA_TRIGGER_DEPOSED, /* a higher term */
	HA_TRIGGER_TRANSFER,
	HA_TRIGGER_TAKEN_BACK,
	HA_TRIGGER_WITHHELD, /* the same, of a member that took no writes before */
	HA_TRIGGER_RESIGN,
	HA_TRIGGER_DRAINED,
	HA_TRIGGER_REJOIN,
	HA_TRIGGER_RESUMED, /* the ha worker came back, PostgreSQL went on as a primary of this term */
	HA_TRIGGER_FORCED,	/* by an operator, without a majority */
	HA_TRIGGER_HOLD,
	HA_TRIGGER_ADOPTED,	  /* the configuration names this member (again) */
	HA_TRIGGER_RESTARTED, /* the ha worker was started again */
	HA_TRIGGER_COUNT
} HaTrigger;

typedef struct HaTransition
{
	HaRole from;
	HaTrigger trigger;
	HaRole to;
	const char *sentence; /* for the log */
	const char *sentence_zh;
} HaTransition;

extern const HaTransition ha_roles_table[];
extern const size_t ha_roles_count;

/* The only transition from `from` by `trigger`, NULL when there is none. */
extern const HaTransition *ha_roles_find(HaRole from, HaTrigger trigger);

/* One word, as in SQL, log, metrics and documentation. */
extern const char *ha_role_name(HaRole role);
extern const char *ha_trigger_name(HaTrigger trigger);

/* True in the roles that send heartbeats: this node won hard.term and has not lost it. */
static inline bool
ha_role_leads(HaRole role)
{
	return role == HA_ROLE_ELECTED || role == HA_ROLE_PROMOTING || role == HA_ROLE_OPENING || role == HA_ROLE_LEADER ||
		role == HA_ROLE_TRANSFERRING;
}

#endif
