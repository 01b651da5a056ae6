/*
 * status.h: one member's view of itself and of the cluster, as `pg_haops status` and haops.cluster show it.
 *
 * It is a snapshot. Nothing may be decided by it.
 */
#ifndef HA_PEER_PURE_STATUS_H
#define HA_PEER_PURE_STATUS_H

#include "consensus/pure/node.h"
#include "peer/pure/codec.h"

#define HA_STATUS_SOFTWARE_SIZE 32
#define HA_STATUS_PROBLEM_SIZE 200

typedef struct HaStatus
{
	/* Who answers */
	HaUuid cluster;
	uint64_t system_id; /* 0 = not known yet (a witness) */
	HaId id;
	HaUuid incarnation;
	uint64_t run;
	char software[HA_STATUS_SOFTWARE_SIZE]; /* version of pg_haops */
	int64_t wall_us; /* its wall clock, microseconds since 1970: for doctor, which compares clocks */

	/* Its part in the cluster */
	HaRole role;
	HaTerm term;
	HaId leader; /* of term, 0 = unknown */
	HaId voted_for;
	HaTerm joined_term; /* whose WAL it may receive */
	HaPosition position;
	uint32_t election_timeout_ms;
	uint32_t heartbeat_interval_ms;
	int64_t lease_left_us;	 /* a leader's; 0 = none: commits are refused */
	int64_t timeout_left_us; /* a follower's; 0 = over */
	int64_t lockout_left_us; /* after a start (R10) */
	HaVersion committed;	 /* newest configuration version known to be on a majority */
	bool write_pending;
	HaShift shift; /* where a change of the synchronous rule stands */
	HaGate gate;
	HaId target; /* of a switchover under way */

	/* What an operator should know besides */
	bool two_keys;							   /* a change of the cluster's key has begun, and not ended */
	bool lag_limited;						   /* a leader refuses commits, by pg_haops.async_lag_limit */
	uint32_t pause_left_s;					   /* until a leader ends the pause by itself; 0 = never, or not known */
	uint32_t outdated_databases;			   /* of a leader: where the extension is older than the library */
	char etcd_problem[HA_STATUS_PROBLEM_SIZE]; /* as this member sees it; empty = none */
	HaSet incompatible;		   /* members that answer, but with which this one has no protocol in common; protocol 4 */
	char raised[HA_NAME_SIZE]; /* a setting that is higher than configured, for its WAL's sake; empty = none */
	char cluster_name[HA_NAME_SIZE]; /* empty = not known */

	/* Its PostgreSQL; state HA_PG_NONE on a witness */
	HaPg pg;
	HaId upstream; /* wanted source of WAL */

	/* Whom it reaches: connections that it opened, and those that were opened to it, authenticated and alive */
	HaSet reaches;
	HaSet reached_by;
	bool is_avoided; /* Running members do not connect to it. Only its own server knows this; it is not sent. */

	/* All members, as the leader last said (or as the leader knows) */
	uint32_t summary_count;
	HaSummary summary[HA_MEMBERS_MAX];

	HaConfig config; /* its newest; not valid when has_config is false */
	bool has_config;
	HaHistory history; /* of the WAL that this member holds */
} HaStatus;

extern void ha_put_status(HaWriter *writer, const HaStatus *status);
extern void ha_get_status(HaReader *reader, HaStatus *status);

/* The leader's summary of a member, NULL when it says nothing of it. */
extern const HaSummary *ha_status_summary(const HaStatus *status, HaId id);

/* The member that gave this status, and the arbiter if that member can use it: programs do not ask the arbiter. */
extern HaSet ha_status_answerers(const HaStatus *status);

/* Is the rule that follows from this HA_REQUEST_SET_SYNC in force, and stored on a majority? */
extern bool ha_status_has_rule(const HaStatus *status, const HaRequest *request);

/* This is true if the leader lets commits go without a standby, because synchronous_commit says so (R62). */
extern bool ha_status_is_relaxed(const HaStatus *status);

/* This is true if every commit that the leader acknowledges now has reached a standby. */
extern bool ha_status_is_lossless(const HaStatus *status);

/* Does the member vote, or not, by a list of voters that is final and stored on a majority? */
extern bool ha_status_has_vote(const HaStatus *status, HaId id, bool votes);

/* True when the member that gave this status may take writes now. */
extern bool ha_status_leads(const HaStatus *status);

/*
 * True when it is elected and a majority answers it, but it takes no writes yet. That can last until a standby has
 * joined or was rewound (R37), so it takes requests and gives copies.
 */
extern bool ha_status_opens(const HaStatus *status);

/* This is true if the member has had a heartbeat within half of the election timeout. */
extern bool ha_status_hears_leader(const HaStatus *status);

/*
 * This is true of a standby that knows that its data will not advance: it was removed, it needs a rewind or a clone, or
 * the cluster has moved to another major version.
 */
extern bool ha_status_is_left_behind(const HaStatus *status);

/* Copies what the other member says of itself; without a leader nobody else knows. False if it says nothing. */
extern bool ha_status_take_summary(HaStatus *status, const HaStatus *other);

#endif
