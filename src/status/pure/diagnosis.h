/*
 * diagnosis.h: what is wrong with the cluster, and what to do about it.
 *
 * `pg_haops status`, `doctor`, the page and SQL only format this result. Nothing in the cluster is decided by it.
 */
#ifndef HA_STATUS_PURE_DIAGNOSIS_H
#define HA_STATUS_PURE_DIAGNOSIS_H

#include "status/pure/members.h"
#include "status/pure/problem_list.h"
#include "status/pure/verdict.h"

typedef enum HaProblemCode
{
#define HA_PROBLEM_ENUM(code, ...) HA_PROBLEM_##code,
	HA_PROBLEM_LIST(HA_PROBLEM_ENUM)
#undef HA_PROBLEM_ENUM
} HaProblemCode;

typedef struct HaProblem
{
	HaProblemCode code;
	const char *name; /* of the code */
	HaSeverity severity;
	HaId member; /* 0 = the whole cluster */
	char reason[512];
	char remedy[512];  /* one line for each alternative; may be empty */
	HaEventText cause; /* of HA_PROBLEM_MEMBER_STATE; empty = not known */
	bool redundant;	   /* a state that says no more than the member's HA_PROBLEM_MEMBER_BLOCKED; lists leave it out */
} HaProblem;

typedef struct HaDiagnosisInput
{
	const HaStatus *status; /* with a configuration; the leader's, if that is to be had */
	HaEventLog log;

	/*
	 * Set by a program that has tried to reach the leader. Without `answered`, a follower's status stands for that of
	 * its leader, as in ha_verdict().
	 */
	HaSet answered;		/* without a leader their summaries are their own; see ha_status_take_summary() */
	HaSet incompatible; /* no peer protocol in common */
	HaSet other_key;
	const HaStatus *of;	   /* by number, of the servers in `answered`; may be NULL */
	const HaStatus *local; /* of the member that was asked first; may be NULL */
} HaDiagnosisInput;

#define HA_PROBLEMS_MAX 128

typedef struct HaDiagnosis
{
	bool ready;
	HaProblem summary; /* whether a failover would work; severity INFO when all is well */
	HaId force_member; /* with HA_PROBLEM_FAILOVER_BLOCKED: where a forced failover loses least */
	uint64_t force_loss_bytes;
	uint32_t count;
	HaProblem problem[HA_PROBLEMS_MAX]; /* the cluster's, then states, then blocks; what does not fit is left out */
} HaDiagnosis;

extern void ha_diagnose(const HaDiagnosisInput *input, HaLanguage language, HaDiagnosis *diagnosis);

/* The member's HA_PROBLEM_MEMBER_STATE, if its cause is known; else NULL. */
extern const HaProblem *ha_diagnosis_cause(const HaDiagnosis *diagnosis, HaId member);

/* Of a leader that is elected but takes no writes: what it waits for. */
extern HaProblem ha_diagnose_opening(const HaStatus *status, HaLanguage language);

/* Joins the lines of the remedy, for a place that has only one. */
extern HaEventText ha_problem_remedy_line(const HaProblem *problem, HaLanguage language);

#endif
