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
} Schedule;

static HaJobQueue queue = {.client = HA_JOB_DUTIES, .function = "ha_duty_job", .takes_outdated = true};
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

/* A database without the extension gets no job, and haops.monitor says why. */
static void
note_absent(void)
{
	const HaDatabaseList *list = ha_job_databases();

	for (uint32 i = 0; i < list->count; i++)
	{
		for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
		{
			if (list->database[i].state == HA_DATABASE_NO_EXTENSION && !ha_duty_is_recorded(duty) &&
				ha_guc_duty_s[duty] > 0)
				note(&(HaDutyRun){list->database[i].oid, duty, HA_DUTY_ABSENT, GetCurrentTimestamp()});
		}
	}
	publish_runs();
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
				 errhint("It is tried again later; see the view haops.monitor.")));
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

static void
read_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	Schedule *schedule = target->data;

	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		HaDutyRun run = {target->database.oid, duty, HA_DUTY_FAILED, GetCurrentTimestamp()};

		if (!schedule->posted[duty])
			continue;
		if (failed)
			strlcpy(run.text, reply->data, sizeof(run.text));
		else
			pq_copymsgbytes(reply, (char *) &run, sizeof(run));
		record(schedule, &run);
	}
	if (is_free_of_charge(target))
		target->rested_us = 0;
	publish_runs();
}

/* ---- What is due ---- */

/* A new extension, or a shorter interval, makes a duty due at once. */
static void
update_schedule(HaJobTarget *target)
{
	Schedule *schedule;

	if (target->data == NULL)
		target->data = MemoryContextAllocZero(target->memory, sizeof(Schedule));
	schedule = target->data;
	target->due_us = HA_US_NEVER;
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		bool applies = !ha_duty_is_recorded(duty) || target->database.state == HA_DATABASE_OUTDATED;
		int interval_s = applies ? ha_guc_duty_s[duty] : 0;

		if (interval_s > 0 &&
			(schedule->installs != target->database.installs || schedule->interval_s[duty] > interval_s))
			schedule->due_us[duty] = target->rested_us = 0;
		schedule->interval_s[duty] = interval_s;
		if (interval_s > 0)
			target->due_us = Min(target->due_us, schedule->due_us[duty]);
	}
	schedule->installs = target->database.installs;
}

static void
post(HaJobTarget *target)
{
	Schedule *schedule = target->data;
	StringInfo request = makeStringInfo();

	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		schedule->posted[duty] = schedule->interval_s[duty] > 0 && schedule->due_us[duty] <= ha_clock_boot_us();
		if (schedule->posted[duty])
			pq_sendbyte(request, (uint8) duty);
	}
	ha_job_queue_post(&queue, target, request);
}

bool
ha_duties_poll(void)
{
	StringInfoData reply;
	HaJobTarget *target;
	bool failed;

	if (ha_job_queue_update(&queue) && queue.of_primary)
		note_absent();
	target = ha_job_queue_reply(&queue, &reply, &failed);
	if (target != NULL)
		read_reply(target, &reply, failed);
	if (!queue.of_primary)
		return false;
	for (int i = 0; i < list_length(queue.targets); i++)
		update_schedule(list_nth(queue.targets, i));
	target = ha_job_queue_next(&queue);
	if (target != NULL)
		post(target);
	return target != NULL;
}
