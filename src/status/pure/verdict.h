/*
 * verdict.h: the state of the cluster in one word, for the page, `pg_haops status`, haops.readiness and the metrics.
 *
 * Pure; by the status of any member. A follower judges by what the leader's last heartbeat said, so it comes to the
 * leader's verdict. Nothing is decided by it.
 */
#ifndef HA_STATUS_PURE_VERDICT_H
#define HA_STATUS_PURE_VERDICT_H

#include "status/pure/readiness.h"

/* verdict, its word, its level; the first that holds, in this order */
#define HA_VERDICT_LIST(X) \
	X(FENCED, "fenced", "critical")			  /* the leader refuses commits: no majority answers it */ \
	X(NO_MAJORITY, "no_majority", "critical") /* nobody leads, and too few answer for an election */ \
	X(FAILOVER, "failover", "busy")			  /* nobody takes writes, since a moment ago */ \
	X(NO_LEADER, "no_leader", "critical")	  /* the same, for longer */ \
	X(STALLED, "stalled", "critical")		  /* commits wait for standbys that are not there */ \
	X(PAUSED, "paused", "paused") \
	X(GONE, "gone", "warning")	   /* a member does not answer */ \
	X(UNWELL, "unwell", "warning") /* one answers, and is not where it should be */ \
	X(NOT_READY, "not_ready", "warning") \
	X(ALERTS, "alerts", "warning") \
	X(ALERTS_UNKNOWN, "alerts_unknown", "warning") \
	X(SINGLE, "single", "ok") \
	X(MANUAL, "manual", "ok") /* only the leader votes, as the operator chose */ \
	X(WELL, "well", "ok")

typedef enum HaVerdictCode
{
#define HA_VERDICT_ENUM(code, word, level) HA_VERDICT_##code,
	HA_VERDICT_LIST(HA_VERDICT_ENUM)
#undef HA_VERDICT_ENUM
	HA_VERDICT_COUNT
} HaVerdictCode;

/* What a status does not tell. All zero where it is not known. */
typedef struct HaVerdictFacts
{
	bool led_lately;	 /* a leader took writes some seconds ago */
	uint32_t alerts;	 /* that fire */
	bool alerts_unknown; /* they were to be read, and could not be */
} HaVerdictFacts;

typedef struct HaClusterVerdict
{
	HaVerdictCode code;
	HaId leader;  /* who takes writes, 0 = nobody */
	HaSet heard;  /* by the leader; without one, by this member */
	HaSet unwell; /* of those */
	HaReadiness readiness;

	/* Who could take over. Which of them would depends on the last bytes of WAL, and changes from moment to moment. */
	HaSet heirs;
	bool lossless; /* none of them would lose an acknowledged commit */
} HaClusterVerdict;

extern HaClusterVerdict ha_verdict(const HaStatus *status, HaVerdictFacts facts);

/* Is there nothing to say of the cluster itself? Alerts may fire. */
static inline bool
ha_verdict_is_well(HaVerdictCode code)
{
	return code >= HA_VERDICT_ALERTS;
}

extern const char *ha_verdict_word(HaVerdictCode code);
extern const char *ha_verdict_level(HaVerdictCode code);

/* Of a leader's status: do too few members follow it, while it may not go on without them? */
extern bool ha_verdict_lacks_standbys(const HaStatus *leader);

/* The status that the leader would give, as far as a follower can tell. False when no primary is known to lead. */
extern bool ha_verdict_as_leader(const HaStatus *status, HaStatus *leader);

#endif
