/*
 * monitor.h: takes the samples that some views need, and records what came of it.
 *
 * The monitor worker needs no database. It knows which duty is due in which database (duties.c), and has it done by a
 * job (duty_job.c), like any other client of jobs/server/jobs.h. Duties need a server that may acknowledge commits. The
 * lease never waits for them.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_MONITOR_H
#define HA_INSPECT_SERVER_MONITOR_MONITOR_H

#include "runtime/server/compat.h"

#include "datatype/timestamp.h"
#include "jobs/server/jobs.h"
#include "runtime/server/turns.h"

/*
 * Duty, name, the domain of SQL whose haops_internal.<domain>_take() a job runs before it asks the other members (see
 * monitor_collect.h), seconds between two runs when the setting says nothing. Each has a setting of its own.
 */
#define HA_DUTY_LIST(X) \
	X(HEALTH, "health", NULL, 60) \
	X(STATEMENTS, "statements", NULL, 60) \
	X(INDEXES, "indexes", "index_usage", 600) \
	X(SETTINGS, "settings", "settings", 600)

typedef enum HaDuty
{
#define HA_DUTY_ENUM(duty, name, domain, seconds) HA_DUTY_##duty,
	HA_DUTY_LIST(HA_DUTY_ENUM)
#undef HA_DUTY_ENUM
	HA_DUTY_COUNT
} HaDuty;

/* The sampler takes these for all databases, so they need no job. */
static inline bool
ha_duty_is_recorded(HaDuty duty)
{
	return duty == HA_DUTY_HEALTH || duty == HA_DUTY_STATEMENTS;
}

typedef enum HaDutyOutcome
{
	HA_DUTY_DONE,
	HA_DUTY_FAILED, /* an error, a time-out, or no worker to be had: see the text */
	HA_DUTY_ABSENT, /* the extension is not in that database */
} HaDutyOutcome;

#define HA_DUTY_TEXT_SIZE HA_JOB_ERROR_SIZE

/* The last run of a duty in a database. */
typedef struct HaDutyRun
{
	Oid database;
	HaDuty duty;
	HaDutyOutcome outcome;
	TimestampTz began;
	int32 took_ms;
	char text[HA_DUTY_TEXT_SIZE]; /* of an error */
} HaDutyRun;

#define HA_DUTY_RUNS_MAX 2048 /* beyond that, failures replace other runs */

typedef struct HaDutyRuns
{
	uint32 count;
	HaDutyRun run[HA_DUTY_RUNS_MAX];
} HaDutyRuns;

extern const char *const ha_duty_name[HA_DUTY_COUNT];

/* The calling process is woken for the monitor from now on. */
extern HaTurns ha_monitor_turns(void);

/* Of the monitor, each turn: records the result of the last job, and posts the next. */
extern void ha_duties_poll(void);

/*
 * The request says whether pg_haops.database keeps the index usage, and whether it has had a sample yet. Then it has a
 * byte for each due duty. The reply has an HaDutyRun for each, and then the sample for pg_haops.database, if there is
 * one.
 */
extern PGDLLEXPORT void ha_duty_job(StringInfo request, StringInfo reply);

#endif
