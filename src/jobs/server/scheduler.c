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
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "fence/server/gate.h"
#include "jobs/server/jobs.h"
#include "jobs/server/launch.h"
#include "postmaster/interrupt.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/intervals.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/snapmgr.h"

#define FIRST_LOOK_US (2000 * HA_US_PER_MS) /* after a database has appeared in the list */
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

/* Every job also reports whether its database has the extension. */
static const char *
launch(HaJob *job)
{
	Place *place = hash_search(places, &job->database, HASH_FIND, NULL);
	const char *why;
	bool changed;

	if (place != NULL && place->login_failure != NULL && ha_clock_boot_us() < place->login_again_us)
		return place->login_failure;
	why = ha_job_launch(job);
	if (place == NULL)
		return why;
	changed = job->state == HA_DATABASE_NOT_CHECKED || job->state != place->state || place->login_failure != NULL;
	place->login_failure = job->state == HA_DATABASE_NOT_CHECKED ? why : NULL;
	place->login_again_us = ha_clock_boot_us() + LOGIN_AGAIN_US;
	if (job->state != HA_DATABASE_NOT_CHECKED)
	{
		place->needs_update = job->needs_update;
		place->state = job->state;
	}
	if (changed)
		publish_databases();
	place->check_us = ha_clock_boot_us() + check_interval_us(place);
	return why;
}

/* Runs what the clients have posted. */
static void
serve_clients(void)
{
	for (HaJobClient client = 0; client < HA_JOB_CLIENT_COUNT; client++)
	{
		HaJobSlot *slot = &ha_jobs_shmem->slot[client];
		const char *why;
		HaJob *job;

		if (pg_atomic_read_u32(&slot->state) != HA_JOB_POSTED || !ha_scheduler_may_run())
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

/* Looks for the extension, if it is time for that or somebody has just installed it. */
static void
check(Place *place)
{
	uint32 installs = pg_atomic_read_u32(ha_job_installs(place->database));

	if ((installs == place->installs && ha_clock_boot_us() < place->check_us) || !ha_scheduler_may_run())
		return;
	place->installs = installs;
	place->check_us = ha_clock_boot_us() + RETRY_US;
	if (launch(new_job(place->database)) == NULL)
		place->check_us = ha_clock_boot_us() + RETRY_US;
	publish_databases();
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
	List *all = NIL;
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
	hash_seq_init(&seq, places);
	while ((place = hash_seq_search(&seq)) != NULL)
		all = lappend(all, place); /* a scan does not survive a commit */
	for (int i = 0; i < list_length(all); i++)
	{
		place = list_nth(all, i);
		serve_clients();
		check(place);
		outdated += of_primary && place->needs_update;
	}
	return outdated;
}

void
ha_scheduler_rest(void)
{
	make_places();
	of_primary = false;
	publish_databases();
}
