/*
 * scheduler.c: see scheduler.h.
 */
#include "runtime/server/compat.h"

#include "jobs/server/scheduler.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "fence/server/gate.h"
#include "jobs/server/jobs.h"
#include "jobs/server/launch.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/intervals.h"
#include "runtime/server/workers.h"
#include "settings/server/saved_record.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/snapmgr.h"

#define FIRST_LOOK_US (2000 * HA_US_PER_MS) /* after a database has appeared in the list */
#define RETRY_US (5000 * HA_US_PER_MS)
#define LOGIN_AGAIN_US (15000 * HA_US_PER_MS)
#define CHECK_US (60000 * HA_US_PER_MS)		 /* without any job for so long, one looks for the extension */
#define CHECK_EACH_US (10000 * HA_US_PER_MS) /* and so much later for each database */
#define REPORT_AGAIN_US (INT64CONST(86400000) * HA_US_PER_MS)
#define INVALID_DATABASE (-2) /* datconnlimit after an interrupted DROP DATABASE */

/* What is known of a database. */
typedef struct Place
{
	Oid database; /* the key */
	uint32 round; /* in which it was last seen in the list */
	NameData name;
	HaDatabaseState state;
	bool needs_update;
	uint32 installs; /* see ha_job_installs() */
	HaUs check_us;
	const char *login_failure; /* why the last job got no session; it stands for all jobs until login_again_us */
	HaUs login_again_us;
} Place;

static HTAB *places;
static uint32 round_number;
static HaJob *running;
static bool of_primary; /* the list was read after recovery */

/* A member writes only while it may acknowledge commits, and does not begin with samples before that. */
static bool
may_write(void)
{
	HaGateView view;

	return ha_guc_monitor && !RecoveryInProgress() && (!ha_preflight_member || ha_gate_look(&view) == HA_GATE_OPEN);
}

bool
ha_scheduler_may_run(void)
{
	return RecoveryInProgress() ? ha_guc_monitor : may_write();
}

/* ---- The databases ---- */

static void
publish_databases(void)
{
	static HaDatabaseList list;
	HASH_SEQ_STATUS seq;
	Place *place;

	list.of_primary = of_primary;
	list.count = 0;
	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
	{
		if (!ha_guc_monitor || list.count == HA_DATABASES_MAX)
			continue;
		list.database[list.count++] = (HaDatabase){place->database, place->state, place->name, place->installs,
												   place->login_failure != NULL};
	}
	qsort(list.database, list.count, sizeof(HaDatabase), oid_cmp);
	if (memcmp(&list, ha_job_databases(), offsetof(HaDatabaseList, database) + list.count * sizeof(HaDatabase)) != 0)
		ha_box_write(&ha_jobs_shmem->databases_box, ha_jobs_shmem->databases, &list, sizeof(list));
}

static void
add_locales(StringInfo list, HeapTuple tuple, TupleDesc form)
{
	static const int columns[] = {Anum_pg_database_datcollate, Anum_pg_database_datctype};

	for (size_t i = 0; i < lengthof(columns); i++)
	{
		const char *item = psprintf(",%s,", TextDatumGetCString(heap_getattr(tuple, columns[i], form, &(bool){0})));

		if (strstr(list->data, item) == NULL)
			appendStringInfoString(list, item + 1);
	}
}

/* All that one can connect to, but templates: a job in one would stand in the way of CREATE DATABASE. */
static void
look_at_databases(HaUs now_us)
{
	MemoryContext caller = CurrentMemoryContext;
	bool was_of_primary = of_primary;
	StringInfo locales = makeStringInfo();
	Relation relation;
	TableScanDesc scan;
	HeapTuple tuple;
	HASH_SEQ_STATUS seq;
	Place *place;

	round_number++;
	appendStringInfoChar(locales, ',');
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
		add_locales(locales, tuple, RelationGetDescr(relation));
		place = hash_search(places, &database->oid, HASH_ENTER, &found);
		if (!found || of_primary != was_of_primary)
			*place = (Place){.database = database->oid,
							 .check_us = now_us + FIRST_LOOK_US,
							 .installs = pg_atomic_read_u32(ha_job_installs(database->oid))};
		place->round = round_number;
		place->name = database->datname;
	}
	table_endscan(scan);
	table_close(relation, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	if (ha_preflight_member)
		ha_saved_record_note_locales(locales->data + 1);

	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
	{
		if (place->round != round_number)
			(void) hash_search(places, &place->database, HASH_REMOVE, NULL);
	}
	publish_databases();
}

/* ---- A job ---- */

static HaJob *
new_job(Oid database)
{
	HaJob *job = &ha_jobs_shmem->job;

	pg_atomic_fetch_add_u32(&ha_jobs_shmem->job_number, 1);
	*job = (HaJob){.database = database, .client = HA_JOB_CLIENT_COUNT};
	return job;
}

static HaUs
check_interval_us(const Place *place)
{
	int64 count = hash_get_num_entries(places);

	if (place->state == HA_DATABASE_NOT_CHECKED || place->login_failure != NULL)
		return LOGIN_AGAIN_US;
	return CHECK_US + count * CHECK_EACH_US;
}

static void
answer_client(const HaJob *job, const char *why)
{
	HaJobSlot *slot = &ha_jobs_shmem->slot[job->client];

	if (job->client == HA_JOB_CLIENT_COUNT || job->replied)
		return;
	slot->cpu_us = job->cpu_us;
	ha_job_finish(slot, why != NULL ? HA_JOB_FAILED : HA_JOB_GAVE_WAY, why != NULL ? why : "",
				  why != NULL ? strlen(why) : 0);
}

/* Every job also reports whether its database has the extension. */
static void
finish(const HaJob *job, const char *why)
{
	Place *place = hash_search(places, &job->database, HASH_FIND, NULL);
	bool is_check = job->client == HA_JOB_CLIENT_COUNT;
	bool changed;

	answer_client(job, why);
	if (place == NULL)
		return;
	changed = job->state == HA_DATABASE_NOT_CHECKED || job->state != place->state || place->login_failure != NULL;
	place->login_failure = job->state == HA_DATABASE_NOT_CHECKED ? why : NULL;
	place->login_again_us = ha_clock_boot_us() + LOGIN_AGAIN_US;
	if (job->state != HA_DATABASE_NOT_CHECKED)
	{
		place->needs_update = job->needs_update;
		place->state = job->state;
	}
	if (changed || is_check)
		publish_databases();
	place->check_us = ha_clock_boot_us() + (is_check && why == NULL ? RETRY_US : check_interval_us(place));
}

static void
launch(Oid database, HaJobClient client)
{
	const Place *place = hash_search(places, &database, HASH_FIND, NULL);
	const char *why = client != HA_JOB_CLIENT_COUNT ? ha_task_refusal(database, "job", ha_job_task(client)) : NULL;
	HaJob *job = new_job(database);

	job->client = client;
	if (place != NULL && place->login_failure != NULL && ha_clock_boot_us() < place->login_again_us)
		why = place->login_failure;
	if (why != NULL)
		answer_client(job, why);
	else if (ha_job_launch(job, &why))
		finish(job, why);
	else
		running = job;
}

bool
ha_scheduler_poll(void)
{
	const char *why;

	if (running != NULL && ha_job_poll(running, &why))
	{
		const HaJob *ended = running;

		running = NULL;
		finish(ended, why);
	}
	return running == NULL;
}

bool
ha_scheduler_has_job(void)
{
	return running != NULL;
}

/* Looks for the extension, where it is time for that or somebody has just installed it. */
static void
launch_check(void)
{
	Place *first = NULL;
	HASH_SEQ_STATUS seq;
	Place *place;

	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
	{
		if (place->installs != pg_atomic_read_u32(ha_job_installs(place->database)))
			place->check_us = 0;
		if (place->check_us <= ha_clock_boot_us() && (first == NULL || place->check_us < first->check_us))
			first = place;
	}
	if (first == NULL)
		return;
	first->installs = pg_atomic_read_u32(ha_job_installs(first->database));
	first->check_us = ha_clock_boot_us() + RETRY_US;
	launch(first->database, HA_JOB_CLIENT_COUNT);
	publish_databases();
}

/* The clients and the checks take turns, so that a client that always has a request keeps nobody waiting. */
static void
launch_next(void)
{
	static HaJobClient next = 0;

	for (int i = 0; running == NULL && i <= HA_JOB_CLIENT_COUNT; i++)
	{
		HaJobClient client = next;

		next = (next + 1) % (HA_JOB_CLIENT_COUNT + 1);
		if (client == HA_JOB_CLIENT_COUNT)
			launch_check();
		else if (pg_atomic_read_u32(&ha_jobs_shmem->slot[client].state) == HA_JOB_POSTED)
		{
			pg_read_barrier();
			launch(ha_jobs_shmem->slot[client].database, client);
		}
	}
}

static void
make_places(void)
{
	HASHCTL control = {.keysize = sizeof(Oid), .entrysize = sizeof(Place)};

	if (places == NULL)
		places = hash_create("pg_haops monitored databases", 32, &control, HASH_ELEM | HASH_BLOBS);
}

uint32
ha_scheduler_turn(void)
{
	static HaUs looked_us = 0;
	uint32 outdated = 0;
	HaUs now_us = ha_clock_now().boot_us;
	HASH_SEQ_STATUS seq;
	Place *place;

	make_places();
	if (looked_us == 0 || of_primary == RecoveryInProgress() ||
		now_us - looked_us > ha_interval_us(HA_INTERVAL_DATABASE_SCAN))
	{
		looked_us = now_us;
		look_at_databases(now_us);
	}
	launch_next();
	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
		outdated += of_primary && place->needs_update;
	return outdated;
}

void
ha_scheduler_rest(void)
{
	make_places();
	of_primary = false;
	publish_databases();
}

/* The monitor is registered after our other permanent workers, so it is the first that finds no slot. */
void
ha_scheduler_report_lack(void)
{
	static HaUs due_us = 0;
	bool may_connect = !RecoveryInProgress() || HotStandbyActive();

	if (!ha_guc_monitor || !may_connect ||
		(pg_atomic_read_u32(&ha_shmem->monitor_proc) != 0 && pg_atomic_read_u32(&ha_jobs_shmem->lacks_worker) == 0))
		due_us = 0;
	else if (due_us == 0)
		due_us = ha_clock_boot_us() + ha_interval_us(HA_INTERVAL_WORKER_LACK);
	else if (ha_clock_boot_us() >= due_us && ha_shmem_say(HA_EVENT(HA_EV_NO_WORKER, HA_ARG_INT(max_worker_processes))))
		due_us = ha_clock_boot_us() + REPORT_AGAIN_US;
}
