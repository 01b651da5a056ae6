/*
 * duties.c: which duty is due in which database, and what came of it; see monitor.h.
 *
 * A duty that has failed is tried again later each time.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "common/clock.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/shmem.h"
#include "jobs/server/job_queue.h"
#include "libpq/pqformat.h"
#include "runtime/server/guc_monitor.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define PATIENCE_US (3600 * 1000 * HA_US_PER_MS) /* the longest time between two tries of what fails */

/* The data of a target. */
typedef struct Schedule
{
	uint32 installs;
	HaUs due_us[HA_DUTY_COUNT];
	int interval_s[HA_DUTY_COUNT]; /* by which that was set; 0 = the duty does not apply */
	uint32 failures[HA_DUTY_COUNT];
	bool posted[HA_DUTY_COUNT];
	HaDutyRun handed_over; /* the run whose sample is on its way to pg_haops.database; began = 0: none */
	bool has_handed_over;
} Schedule;

static HaJobQueue queue = {.client = HA_JOB_DUTIES, .function = "ha_duty_job", .includes_own = true};
static HaDutyRuns runs; /* what is published */

/* ---- What came of it ---- */

static bool
is_gone(Oid database)
{
	const HaDatabaseList *list = ha_job_databases();

	return bsearch(&database, list->database, list->count, sizeof(HaDatabase), oid_cmp) == NULL;
}

static void
note(const HaDutyRun *run)
{
	uint32 i = 0;

	while (i < runs.count && (runs.run[i].database != run->database || runs.run[i].duty != run->duty))
		i++;
	for (uint32 old = 0; i == HA_DUTY_RUNS_MAX && old < runs.count; old++)
	{
		if (is_gone(runs.run[old].database) ||
			(run->outcome == HA_DUTY_FAILED && runs.run[old].outcome != HA_DUTY_FAILED))
			i = old;
	}
	if (i == HA_DUTY_RUNS_MAX)
		return;
	runs.run[i] = *run;
	runs.count = Max(runs.count, i + 1);
}

static void
publish_runs(void)
{
	ha_box_write(&ha_inspect_shmem->duties_box, ha_inspect_shmem->duties, &runs, sizeof(runs));
}

static void
record(Schedule *schedule, const HaDutyRun *run)
{
	HaUs interval_us = (HaUs) schedule->interval_s[run->duty] * 1000 * HA_US_PER_MS;
	uint32 failures = run->outcome == HA_DUTY_FAILED ? Min(schedule->failures[run->duty] + 1, 10) : 0;

	schedule->failures[run->duty] = failures;
	schedule->due_us[run->duty] = queue.posted_us + Min(interval_us << failures, Max(PATIENCE_US, interval_us));
	if (failures == 1)
		ereport(WARNING,
				(errmsg("pg_haops: the monitor could not take its sample of %s in database %u: %s",
						ha_duty_name[run->duty], run->database, run->text),
				 errhint("The sample will be tried again later. See the view haops.monitor.")));
	note(run);
}

/* Intervals of less than a minute are deliberate, and are kept whatever they cost. So are those of our own database. */
static bool
is_free_of_charge(const HaJobTarget *target)
{
	const Schedule *schedule = target->data;

	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		if (schedule->interval_s[duty] > 0 && schedule->interval_s[duty] < SECS_PER_MINUTE)
			return true;
	}
	return strcmp(NameStr(target->database.name), ha_guc_database) == 0;
}

/* pg_haops.database, if it keeps the index usage of this database; otherwise NULL. */
static const HaDatabase *
home_of(const HaJobTarget *target)
{
	const HaDatabase *home = ha_job_database(ha_guc_database);

	return home != NULL && home->oid != target->database.oid && home->state == HA_DATABASE_INSTALLED ? home : NULL;
}

/* The rest of the reply is the request for pg_haops.database. */
static void
hand_over(HaJobTarget *target, const HaDutyRun *run, StringInfo reply)
{
	StringInfoData request = {.data = reply->data + reply->cursor, .len = reply->len - reply->cursor};

	((Schedule *) target->data)->handed_over = *run;
	if (home_of(target) != NULL)
		ha_job_queue_continue(&queue, target, home_of(target), "ha_index_usage_keep_job", &request);
}

static void
read_home_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	Schedule *schedule = target->data;

	if (failed)
	{
		schedule->handed_over.outcome = HA_DUTY_FAILED;
		strlcpy(schedule->handed_over.text, reply->data, HA_DUTY_TEXT_SIZE);
	}
	schedule->has_handed_over |= !failed;
	record(schedule, &schedule->handed_over);
}

static void
read_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	Schedule *schedule = target->data;
	HaDutyRun indexes = {0};

	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		HaDutyRun run = {target->database.oid, duty, HA_DUTY_FAILED, GetCurrentTimestamp()};

		if (!schedule->posted[duty])
			continue;
		if (failed)
			strlcpy(run.text, reply->data, sizeof(run.text));
		else
			pq_copymsgbytes(reply, (char *) &run, sizeof(run));
		if (duty == HA_DUTY_INDEXES && run.outcome == HA_DUTY_DONE)
			indexes = run;
		else
			record(schedule, &run);
	}
	if (indexes.began != 0 && reply->cursor < reply->len)
		hand_over(target, &indexes, reply);
	else if (indexes.began != 0)
		record(schedule, &indexes);
}

/* ---- What is due ---- */

/* A new extension here or in pg_haops.database, or a shorter interval, makes a duty due at once. */
static void
update_schedule(HaJobTarget *target, uint32 home_installs)
{
	uint32 installs = target->database.installs + home_installs;
	Schedule *schedule;

	if (target->data == NULL)
		target->data = MemoryContextAllocZero(target->memory, sizeof(Schedule));
	schedule = target->data;
	target->due_us = HA_US_NEVER;
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		int interval_s = ha_duty_is_recorded(duty) ? 0 : ha_guc_duty_s[duty];

		if (interval_s > 0 && (schedule->installs != installs || schedule->interval_s[duty] > interval_s))
			schedule->due_us[duty] = target->rested_us = 0;
		schedule->interval_s[duty] = interval_s;
		if (interval_s > 0)
			target->due_us = Min(target->due_us, schedule->due_us[duty]);
	}
	schedule->has_handed_over &= schedule->installs == installs;
	schedule->installs = installs;
}

static void
post(HaJobTarget *target)
{
	Schedule *schedule = target->data;
	StringInfo request = makeStringInfo();

	schedule->handed_over.began = 0;
	pq_sendbyte(request, home_of(target) != NULL);
	pq_sendbyte(request, schedule->has_handed_over);
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		schedule->posted[duty] = schedule->interval_s[duty] > 0 && schedule->due_us[duty] <= ha_clock_boot_us();
		if (schedule->posted[duty])
			pq_sendbyte(request, (uint8) duty);
	}
	ha_job_queue_post(&queue, target, request);
}

void
ha_duties_poll(void)
{
	const HaDatabase *home;
	StringInfoData reply;
	HaJobTarget *target;
	bool failed;

	(void) ha_job_queue_update(&queue);
	target = ha_job_queue_reply(&queue, &reply, &failed);
	if (target != NULL)
	{
		(((Schedule *) target->data)->handed_over.began != 0 ? read_home_reply : read_reply)(target, &reply, failed);
		if (is_free_of_charge(target))
			target->rested_us = 0;
		publish_runs();
	}
	if (!queue.of_primary)
		return;
	home = ha_job_database(ha_guc_database);
	for (int i = 0; i < list_length(queue.targets); i++)
		update_schedule(list_nth(queue.targets, i), home != NULL ? home->installs + home->state : 0);
	target = ha_job_queue_next(&queue);
	if (target != NULL)
		post(target);
}
