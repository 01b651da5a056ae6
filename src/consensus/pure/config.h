/*
 * config.h: the configuration, the one small record on which a majority agrees: who is a member and votes, the
 * synchronous rule, the pause, the timeline history of the leader.
 *
 *	R25	Only the leader writes the configuration, with growing versions, and it begins its term by writing the value
 *		that it holds again, as version (term, 1).
 *	R26	A configuration is committed when a majority of its voters has flushed it; while the list of voters changes, a
 *		majority of the old and of the new list. Nothing relies on an uncommitted configuration.
 *	R62	In the automatic mode, commits wait for as many voting standbys as the voters tolerate failures, and for at
 *		least one. A cluster without such a standby is asynchronous. A session may relax its commits.
 */
#ifndef HA_CONSENSUS_PURE_CONFIG_H
#define HA_CONSENSUS_PURE_CONFIG_H

#include "consensus/pure/history.h"
#include "consensus/pure/quorum.h"
#include "common/pure/types.h"

#define HA_NAME_SIZE 32 /* of a member or a cluster, with the closing zero */
#define HA_HOST_SIZE 64 /* a host name or IP address, with the closing zero */

/* What a member is. */
#define HA_MEMBER_DATA 0x1		 /* has a PostgreSQL data directory; without it: a witness */
#define HA_MEMBER_NEVER_SYNC 0x2 /* it is not taken into the synchronous set */
#define HA_MEMBER_CLONE_FROM 0x4 /* as a standby it is copied in the leader's place */
#define HA_MEMBER_NO_VOTE 0x8	 /* it votes only while it leads or takes over (R47) */
#define HA_MEMBER_ARBITER 0x10	 /* a witness whose state lies in etcd (arbiter.h); it has no address */
#define HA_MEMBER_TAGS (HA_MEMBER_NEVER_SYNC | HA_MEMBER_CLONE_FROM) /* what an operator changes */

typedef struct HaMember
{
	HaId id;
	HaUuid incarnation; /* a random number, which is new whenever a member loses its state (R1) */
	uint32_t flags;		/* HA_MEMBER_... */
	uint32_t priority;	/* decides between equal positions, higher first; 0 = never a leader */
	char name[HA_NAME_SIZE];
	char peer_host[HA_HOST_SIZE];
	char sql_host[HA_HOST_SIZE]; /* empty for a witness */
	uint16_t peer_port;
	uint16_t sql_port;
} HaMember;

/* (term of the leader that wrote it, number within the term): compared in this order. {0, 0} = no configuration yet. */
typedef struct HaVersion
{
	HaTerm term;
	uint64_t number;
} HaVersion;

#define HA_SEAL_SIZE 32

typedef struct HaConfig
{
	HaVersion version;
	HaId leader; /* who wrote this version: the last leader, for the data quorum (quorum.h) */

	/* A member that is no voter is a learner. */
	uint32_t member_count;
	HaMember member[HA_MEMBERS_MAX];
	HaSet voters;
	HaSet voters_previous; /* the list before, while a change of it is uncommitted; else 0 */

	/* The synchronous rule in force, and what the operator asked for. */
	HaSyncRule rule;
	uint32_t k_wanted; /* 0 = asynchronous; else the rule uses this k, or fewer when fewer standbys are alive */
	uint32_t k_min;	   /* the leader never lowers k below this: writes wait instead */
	bool is_auto;	   /* The leader sets k_wanted by the voters, and its rule is lenient (R62). */

	bool paused; /* only `leader` may be elected; it leads without a lease (R29) */

	HaHistory history;		/* of the leader: what a follower compares its WAL with */
	HaTli tli_max;			/* highest timeline number that any term took, or was to take (R17) */
	HaTerm checkpoint_term; /* the leader of this term has completed a checkpoint: other members may be rewound (R38) */
	HaTerm forced_term;		/* last term in which an operator made a member the leader, 0 = none (R42) */

	uint8_t seal[HA_SEAL_SIZE]; /* proves all that to members with data (seal.h); nothing in the core looks at it */
} HaConfig;

/* -1, 0 or 1. */
static inline int
ha_version_compare(HaVersion a, HaVersion b)
{
	if (a.term != b.term)
		return a.term < b.term ? -1 : 1;
	if (a.number != b.number)
		return a.number < b.number ? -1 : 1;
	return 0;
}

/*
 * True when the configuration could have been written by this code: bounds, unique ids and names, voters are members,
 * a sync set of data members, a valid history. Asked of every configuration that comes from outside.
 */
extern bool ha_config_valid(const HaConfig *config);

/* The member with this id, NULL when there is none. */
extern const HaMember *ha_config_member(const HaConfig *config, HaId id);

/* The same, to be changed (by the leader, in the value it is about to write). */
extern HaMember *ha_config_member_mut(HaConfig *config, HaId id);

/* All members; those with data; those with data that vote. */
extern HaSet ha_config_members(const HaConfig *config);
extern HaSet ha_config_data(const HaConfig *config);
extern HaSet ha_config_data_voters(const HaConfig *config);

/*
 * True when the member may become leader by what the configuration says: a data voter with a priority; or, when none
 * has one, as after a forced failover, the one that led last (R18).
 */
extern bool ha_config_may_lead(const HaConfig *config, HaId id);

/*
 * True when voters that hold this configuration may elect the member, and it may campaign.
 *
 * R29: a pause of automatic failover is recorded on a majority. Voters then grant their vote only to the member that
 * the configuration names as leader, whatever its priority, and nobody else campaigns. So that member may lead without
 * a lease, and it leads again after a restart: by voting for itself it has closed its old lease. The pause ends through
 * the leader, which must have a fresh lease first, or through a term that an operator forces.
 */
extern bool ha_config_electable(const HaConfig *config, HaId id);

/* Takes the member out of the list of members and of the sync set. The voters are the caller's business. */
extern void ha_config_drop(HaConfig *config, HaId id);

/*
 * The id for a new member, 0 = none is free: the lowest; after a forced term the highest (R42). Members that were
 * removed then may be a majority of what they know, and are told of the new term only while their ids are nobody's.
 */
extern HaId ha_config_free_id(const HaConfig *config);

/* True for 1..31 bytes of a-z A-Z 0-9 _ -, not beginning with '-': usable in file, slot and service names. */
extern bool ha_name_valid(const char *name);

/* The members with HA_MEMBER_NEVER_SYNC. They are in the synchronous set only while k_min needs them. */
extern HaSet ha_config_never_sync(const HaConfig *config);

/* The members with HA_MEMBER_NO_VOTE. */
extern HaSet ha_config_no_vote(const HaConfig *config);

/* The member with HA_MEMBER_ARBITER, as a set; there is at most one. */
extern HaSet ha_config_arbiter(const HaConfig *config);

/* NULL if there is none. */
static inline const HaMember *
ha_config_arbiter_member(const HaConfig *config)
{
	return ha_config_member(config, ha_set_first(ha_config_arbiter(config)));
}

static inline bool
ha_member_is_arbiter(const HaMember *member)
{
	return (member->flags & HA_MEMBER_ARBITER) != 0;
}

/* Is there one member, not counting the arbiter? */
static inline bool
ha_config_is_single(const HaConfig *config)
{
	return config->member_count == (ha_config_arbiter(config) != 0 ? 2U : 1U);
}

/*
 * Is `yes` a quorum of these voters? Usually that is a majority, and other rules use that word for both.
 *
 * R49: if the arbiter votes, a quorum is the arbiter and one other voter, or all other voters.
 */
extern bool ha_quorum(const HaConfig *config, HaSet yes, HaSet voters);

/* The same in both lists while a change of voters is uncommitted; previous = 0 means that there is none (R26). */
extern bool ha_quorum_joint(const HaConfig *config, HaSet yes, HaSet voters, HaSet voters_previous);

/* The voters that the operator wants: all other members, and the leader (R47). */
extern HaSet ha_config_wanted_voters(const HaConfig *config);

/* Manual failover: the leader has standbys, and is meant to be the only voter (R48). */
extern bool ha_config_manual(const HaConfig *config);

/* True when a switchover may go to the member. With manual failover it needs no vote for that. */
extern bool ha_config_may_succeed(const HaConfig *config, HaId id);

/*
 * The members that may enter the synchronous set. One without a vote would be missing from the data quorum (R15), which
 * does not matter with manual failover.
 */
extern HaSet ha_config_sync_candidates(const HaConfig *config);

/* This function returns the k_wanted that the automatic mode gives these members (R62). */
extern uint32_t ha_config_auto_k(const HaConfig *config);

/* haops.set_sync() and the commands name the automatic mode by this number. */
#define HA_SYNC_AUTO (-1)

/* This function returns the number that asks for the present mode again. */
static inline int
ha_config_sync_mode(const HaConfig *config)
{
	if (config->is_auto)
		return HA_SYNC_AUTO;
	return (int) config->k_wanted;
}

/* This is true if only protocol 4 and format 3 of the state file can hold the configuration. */
static inline bool
ha_config_needs_auto(const HaConfig *config)
{
	return config->is_auto || config->rule.is_lenient;
}

#endif
