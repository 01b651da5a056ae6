/*
 * worker_monitor.c: the monitor's worker: knows what is due where, and has it done, one job at a time.
 *
 * It reads nothing but the list of databases. A database without the extension is looked at once in a while; a duty
 * that failed is tried again later each time. It also maintains the history.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "cluster/server/shmem.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/shmem.h"
#include "postmaster/bgworker.h"
#include "inspect/server/monitor/monitor_launch.h"
#include "runtime/server/jobs.h"
#include "postmaster/interrupt.h"
#include "replication/server/archive.h"
#include "fence/server/gate.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/intervals.h"
#include "replication/server/lagring.h"
#include "settings/server/copy_watch.h"
#include "settings/server/logins.h"
#include "inspect/server/history/recorder.h"
#include "runtime/server/shmem.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "web/server/web.h"

#define TURN_MS 1000
#define FIRST_LOOK_US (2000 * HA_US_PER_MS)		 /* after the start of the worker */
#define PATIENCE_US (3600 * 1000 * HA_US_PER_MS) /* the longest time between two tries of what fails */
#define DUTY_LIMIT_MS 10000
#define RETRY_US (5000 * HA_US_PER_MS)
#define LOGIN_AGAIN_US (15000 * HA_US_PER_MS)
#define CHECK_US (60000 * HA_US_PER_MS)		 /* without any job for so long, one looks for the extension */
#define CHECK_EACH_US (10000 * HA_US_PER_MS) /* and so much later for each database */
#define INVALID_DATABASE (-2)				 /* datconnlimit after an interrupted DROP DATABASE */

/* What is known of a database. */
typedef struct Place
{
	Oid database; /* the key */
	uint32 round; /* in which it was last seen in the list */
	HaUs due_us[HA_DUTY_COUNT];
	int interval_s[HA_DUTY_COUNT]; /* by which that was set */
	uint32 failures[HA_DUTY_COUNT];
	NameData name;
	HaDatabaseState state;
	bool needs_update;
	uint32 installs; /* see ha_monitor_installs() */
	HaUs check_us;
	HaUs rested_us; /* see ha_job_charge() */
	HaUs not_before_us;
	const char *login_failure; /* why the last job got no session; it stands for all jobs until login_again_us */
	HaUs login_again_us;
} Place;

static HTAB *places;
static HaDutyRuns *runs; /* what is published */
static uint32 round_number;
static bool of_primary; /* the list was read after recovery */

/* A member writes only while it may acknowledge commits, and does not begin with samples before that. */
static bool
may_write(void)
{
	HaGateView view;

	return ha_guc_monitor && !RecoveryInProgress() && (!ha_preflight_member || ha_gate_look(&view) == HA_GATE_OPEN);
}

static bool
may_read(void)
{
	return !ShutdownRequestPending && (RecoveryInProgress() ? ha_guc_monitor : may_write());
}

/* ---- The databases ---- */

static void
publish_databases(void)
{
	static HaDatabaseList list;
	HASH_SEQ_STATUS seq;
	Place *place;

	list.of_primary = of_primary;
	list.count = list.installed = 0;
	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
	{
		if (!ha_guc_monitor || list.count == HA_DATABASES_MAX)
			continue;
		list.database[list.count++] = (HaDatabase){place->database, place->state, place->name};
		list.installed += place->state != HA_DATABASE_NO_EXTENSION;
	}
	qsort(list.database, list.count, sizeof(HaDatabase), oid_cmp);
	if (memcmp(&list, ha_job_databases(), offsetof(HaDatabaseList, database) + list.count * sizeof(HaDatabase)) != 0)
		ha_box_write(&ha_shmem->databases_box, ha_shmem->databases, &list, sizeof(list));
}

/* All that one can connect to, but templates: a job in one would stand in the way of CREATE DATABASE. */
static void
look_at_databases(HaUs now_us)
{
	MemoryContext caller = CurrentMemoryContext;
	bool was_of_primary = of_primary;
	Relation relation;
	TableScanDesc scan;
	HeapTuple tuple;
	HASH_SEQ_STATUS seq;
	Place *place;

	round_number++;
	of_primary = !RecoveryInProgress();
	StartTransactionCommand();
	(void) GetTransactionSnapshot();
	relation = table_open(DatabaseRelationId, AccessShareLock);
	scan = table_beginscan_catalog(relation, 0, NULL);
	while (HeapTupleIsValid(tuple = heap_getnext(scan, ForwardScanDirection)))
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);
		bool found;

		if (!database->datallowconn || database->datistemplate || database->datconnlimit == INVALID_DATABASE)
			continue;
		place = hash_search(places, &database->oid, HASH_ENTER, &found);
		if (!found || of_primary != was_of_primary)
			*place = (Place){.database = database->oid, .not_before_us = now_us + FIRST_LOOK_US};
		place->round = round_number;
		place->name = database->datname;
	}
	table_endscan(scan);
	table_close(relation, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);

	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
	{
		if (place->round != round_number)
			(void) hash_search(places, &place->database, HASH_REMOVE, NULL);
	}
	publish_databases();
}

/* ---- What came of it ---- */

static bool
is_gone(Oid database)
{
	return hash_search(places, &database, HASH_FIND, NULL) == NULL;
}

static void
note(const HaDutyRun *run)
{
	uint32 i = 0;

	while (i < runs->count && (runs->run[i].database != run->database || runs->run[i].duty != run->duty))
		i++;
	for (uint32 old = 0; i == HA_DUTY_RUNS_MAX && old < runs->count; old++)
	{
		if (is_gone(runs->run[old].database) ||
			(run->outcome == HA_DUTY_FAILED && runs->run[old].outcome != HA_DUTY_FAILED))
			i = old;
	}
	if (i == HA_DUTY_RUNS_MAX)
		return;
	runs->run[i] = *run;
	runs->count = Max(runs->count, i + 1);
}

/* When the duty is to be tried again. */
static HaUs
wait_after(Place *place, const HaDutyRun *run)
{
	HaUs interval_us = (HaUs) ha_guc_duty_s[run->duty] * 1000 * HA_US_PER_MS;

	if (run->outcome == HA_DUTY_ABSENT)
		return Max(interval_us, CHECK_US + hash_get_num_entries(places) * CHECK_EACH_US);
	if (run->outcome == HA_DUTY_DONE)
	{
		place->failures[run->duty] = 0;
		return interval_us;
	}
	place->failures[run->duty] = Min(place->failures[run->duty] + 1, 10);
	return Min(interval_us << place->failures[run->duty], Max(PATIENCE_US, interval_us));
}

static void
complain(const Place *place, const HaDutyRun *run)
{
	if (run->outcome == HA_DUTY_FAILED && place->failures[run->duty] == 1)
		ereport(WARNING,
				(errmsg("pg_haops: the monitor could not take its sample of %s in database %u: %s",
						ha_duty_name[run->duty], run->database, run->text),
				 errhint("It is tried again later; see the view haops.monitor.")));
}

/* ---- A job ---- */

static HaJob *
new_job(Oid database)
{
	HaJob *job = &ha_inspect_shmem->job;

	pg_atomic_fetch_add_u32(&ha_inspect_shmem->job_number, 1);
	*job = (HaJob){.database = database, .limit_ms = DUTY_LIMIT_MS, .client = HA_JOB_CLIENT_COUNT};
	return job;
}

/* Nothing tells a standby of a replayed CREATE EXTENSION, and its page should not say "not watched" for long. */
static HaUs
check_interval_us(const Place *place)
{
	int64 count = hash_get_num_entries(places);

	if (!of_primary && place->state != HA_DATABASE_WATCHED && ha_web_wants_samples())
		return (1 + count / 4) * ha_interval_us(HA_INTERVAL_DATABASE_SCAN);
	return (place->state == HA_DATABASE_NOT_CHECKED ? RETRY_US : CHECK_US) + count * CHECK_EACH_US;
}

/* Every job also reports whether its database has the extension. */
static const char *
launch(HaJob *job)
{
	Place *place = hash_search(places, &job->database, HASH_FIND, NULL);
	const char *why;

	if (place != NULL && place->login_failure != NULL && ha_clock_boot_us() < place->login_again_us)
		return place->login_failure;
	why = ha_monitor_launch(job);
	if (place == NULL)
		return why;
	place->login_failure = job->state == HA_DATABASE_NOT_CHECKED ? why : NULL;
	place->login_again_us = ha_clock_boot_us() + LOGIN_AGAIN_US;
	if (job->state != HA_DATABASE_NOT_CHECKED)
		place->needs_update = job->needs_update;
	if (job->state != HA_DATABASE_NOT_CHECKED && job->state != place->state)
	{
		place->state = job->state;
		publish_databases();
	}
	place->check_us = ha_clock_boot_us() + check_interval_us(place);
	return why;
}

/* Runs what other workers have posted (runtime/server/jobs.h). */
static void
serve_clients(void)
{
	for (HaJobClient client = 0; client < HA_JOB_CLIENT_COUNT; client++)
	{
		HaJobSlot *slot = &ha_shmem->job[client];
		const char *why;
		HaJob *job;

		if (pg_atomic_read_u32(&slot->state) != HA_JOB_POSTED || !may_read())
			continue;
		pg_read_barrier();
		job = new_job(slot->database);
		job->client = client;
		why = launch(job);
		if (job->replied)
			continue;
		slot->cpu_us = job->cpu_us;
		ha_job_finish(slot, why != NULL ? HA_JOB_FAILED : HA_JOB_GAVE_WAY, why != NULL ? why : "",
					  why != NULL ? strlen(why) : 0);
	}
}

/* Intervals of less than a minute are deliberate, and are kept whatever they cost. So are those of our own database. */
static bool
is_due(Place *place, HaDuty duty, HaUs now_us)
{
	int interval_s = ha_guc_duty_s[duty];

	if (ha_duty_is_recorded(duty) && place->state != HA_DATABASE_OUTDATED)
		return false;
	if (interval_s > 0 && place->interval_s[duty] > interval_s)
		place->due_us[duty] = now_us;
	place->interval_s[duty] = interval_s;
	return of_primary && interval_s > 0 && now_us >= place->due_us[duty] &&
		(now_us >= place->rested_us || interval_s < SECS_PER_MINUTE ||
		 strcmp(NameStr(place->name), ha_guc_database) == 0);
}

/* Has done what is due in this database. */
static void
serve(Place *place)
{
	uint32 installs = pg_atomic_read_u32(ha_monitor_installs(place->database));
	HaJob *job = new_job(place->database);
	HaUs now_us = ha_clock_now().boot_us;
	const char *why;
	bool any = false;

	if (installs != place->installs)
	{
		place->installs = installs;
		place->check_us = place->rested_us = 0;
		memset(place->due_us, 0, sizeof(place->due_us));
	}
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		job->due[duty] = is_due(place, duty, now_us);
		any = any || job->due[duty];
	}
	if (now_us < place->not_before_us || (!any && now_us < place->check_us) || !may_read())
		return;
	why = launch(job);
	if (why == NULL)
		place->not_before_us = place->check_us = now_us + RETRY_US;
	if (why == NULL || !any)
		return;
	ha_job_charge(&place->rested_us, job->cpu_us);
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		HaDutyRun *report = &job->report[duty];

		if (!job->due[duty])
			continue;
		if (!job->reported[duty])
		{
			memset(report, 0, sizeof(*report));
			report->database = place->database;
			report->duty = duty;
			report->outcome = HA_DUTY_FAILED;
			report->began = GetCurrentTimestamp();
			strlcpy(report->text, why, HA_DUTY_TEXT_SIZE);
		}
		place->due_us[duty] = now_us + wait_after(place, report);
		complain(place, report);
		note(report);
	}
	ha_box_write(&ha_inspect_shmem->duties_box, ha_inspect_shmem->duties, runs, sizeof(*runs));
}

static void
serve_all(void)
{
	static HaUs looked_us = 0;
	uint32 outdated = 0;
	List *all = NIL;
	HaUs now_us = ha_clock_now().boot_us;
	HASH_SEQ_STATUS seq;
	Place *place;

	if (looked_us == 0 || of_primary == RecoveryInProgress() ||
		now_us - looked_us > ha_interval_us(HA_INTERVAL_DATABASE_SCAN))
	{
		looked_us = now_us;
		look_at_databases(now_us);
	}
	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
		all = lappend(all, place); /* a scan does not survive a commit */
	for (int i = 0; i < list_length(all); i++)
	{
		place = list_nth(all, i);
		serve_clients();
		serve(place);
		outdated += of_primary && place->needs_update;
	}
	pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, outdated);
}

/* The name of one that is watched, our own if possible; or NULL. */
static const char *
any_watched_database(void)
{
	const HaDatabaseList *list = ha_job_databases();
	const char *name = NULL;

	for (const HaDatabase *database = list->database; database < list->database + list->count; database++)
	{
		if (database->state == HA_DATABASE_WATCHED &&
			(name == NULL || strcmp(NameStr(database->name), ha_guc_database) == 0))
			name = NameStr(database->name);
	}
	return name;
}

/* ---- The process ---- */

void
ha_worker_monitor_main(Datum arg)
{
	HASHCTL control = {.keysize = sizeof(Oid), .entrysize = sizeof(Place)};
	MemoryContext turn;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	ha_workers_connect(NULL);
	SetConfigOption("default_transaction_isolation", "read committed", PGC_USERSET, PGC_S_SESSION);
	ha_shmem_attach(&ha_shmem->monitor_proc);
	places = hash_create("pg_haops monitored databases", 32, &control, HASH_ELEM | HASH_BLOBS);
	runs = MemoryContextAllocZero(TopMemoryContext, sizeof(HaDutyRuns));
	turn = AllocSetContextCreate(TopMemoryContext, "pg_haops turn", ALLOCSET_SMALL_SIZES);
	while (!ShutdownRequestPending)
	{
		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
		MemoryContextSwitchTo(turn);
		MemoryContextReset(turn);
		ha_lagring_take();
		ha_logins_look();
		ha_copy_watch();
		ha_archive_look();
		ha_recorder_maintain(any_watched_database());
		if (may_read())
			serve_all();
		else if (!ha_guc_monitor)
		{
			of_primary = false;
			publish_databases();
			pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, 0);
		}
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	proc_exit(1); /* 0 would mean: never start again */
}
