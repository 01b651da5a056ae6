/*
 * launch.c: see launch.h.
 */
#include "runtime/server/compat.h"

#include "jobs/server/launch.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/workers.h"
#include "storage/lock.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"

#define LIMIT_US (120000 * HA_US_PER_MS) /* all duties, and all members asked in vain */
#define EXIT_US (10000 * HA_US_PER_MS)
#define PLACE_US (1000 * HA_US_PER_MS)

/* A job in a function that ignores signals must not stop all others. It keeps a worker slot, so there is only one. */
static BackgroundWorkerHandle *abandoned;
static Oid abandoned_database;

/* The job that is under way. Its handle is NULL while it waits for a worker slot. */
static BackgroundWorkerHandle *handle;
static HaUs launched_us;
static bool gave_way;

const char *
ha_job_task(HaJobClient client)
{
	static const char *const name[HA_JOB_CLIENT_COUNT + 1] = {
		[HA_JOB_NAMES] = "names",	  [HA_JOB_RULES] = "rules",			[HA_JOB_PLANS] = "plans",
		[HA_JOB_METRICS] = "metrics", [HA_JOB_SIZES] = "sizes",			[HA_JOB_DUTIES] = "samples",
		[HA_JOB_UPKEEP] = "upkeep",	  [HA_JOB_STATISTICS] = "counters", [HA_JOB_RUNS] = "runs",
		[HA_JOB_PREWARM] = "prewarm", [HA_JOB_CLIENT_COUNT] = "login",
	};

	return name[client];
}

/* These commands lock the database, and then wait five seconds for other backends to leave it. */
bool
ha_job_is_in_the_way(Oid database)
{
	LOCKTAG tag;
	int count;

	SET_LOCKTAG_OBJECT(tag, InvalidOid, DatabaseRelationId, database, 0);
	pfree(GetLockConflicts(&tag, RowExclusiveLock, &count));
	return count > 0;
}

/* The list of databases is some seconds old, and a job that cannot connect would log a FATAL error. */
static bool
is_available(Oid database)
{
	MemoryContext caller = CurrentMemoryContext;
	Relation relation;
	ScanKeyData key;
	SysScanDesc scan;
	bool found;

	if (ha_job_is_in_the_way(database))
		return false;
	StartTransactionCommand();
	ScanKeyInit(&key, Anum_pg_database_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(database));
	relation = table_open(DatabaseRelationId, AccessShareLock);
	scan = systable_beginscan(relation, DatabaseOidIndexId, criticalSharedRelcachesBuilt, NULL, 1, &key);
	found = HeapTupleIsValid(systable_getnext(scan));
	systable_endscan(scan);
	table_close(relation, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	return found;
}

/* Frees the handle once its worker has ended. */
static bool
is_running(BackgroundWorkerHandle **worker)
{
	pid_t pid;

	if (*worker != NULL && GetBackgroundWorkerPid(*worker, &pid) == BGWH_STOPPED)
	{
		pfree(*worker);
		*worker = NULL;
	}
	return *worker != NULL;
}

/* A worker that has just done its work may still hold the place, so this is tried for a moment. */
static bool
fails_to_start(const HaJob *job, const char **why)
{
	*why = NULL;
	if (!is_available(job->database))
		return true;
	handle = ha_workers_start(HA_WORKER_JOB, UInt32GetDatum(pg_atomic_read_u32(&ha_jobs_shmem->job_number)));
	pg_atomic_write_u32(&ha_jobs_shmem->lacks_worker, handle == NULL);
	*why = "no background worker slot is free; raise max_worker_processes";
	return handle == NULL && ha_clock_boot_us() > launched_us + PLACE_US;
}

bool
ha_job_launch(HaJob *job, const char **why)
{
	launched_us = ha_clock_boot_us();
	gave_way = false;
	*why = ha_task_refusal(job->database, "job", ha_job_task(HA_JOB_CLIENT_COUNT));
	if (is_running(&abandoned) && abandoned_database == job->database)
		*why = "could not terminate an earlier background worker in this database";
	return *why != NULL || fails_to_start(job, why);
}

bool
ha_job_poll(HaJob *job, const char **why)
{
	HaUs late_us = ha_clock_boot_us() - launched_us - LIMIT_US;

	if (handle == NULL)
		return fails_to_start(job, why);
	if (is_running(&handle))
	{
		gave_way = gave_way || ha_job_is_in_the_way(job->database);
		if (gave_way || late_us > 0)
			TerminateBackgroundWorker(handle);
		if (late_us <= EXIT_US || is_running(&abandoned))
			return false;
		abandoned = handle;
		abandoned_database = job->database;
		handle = NULL;
	}
	if (late_us > 0 && !job->replied)
	{
		job->cpu_us = LIMIT_US;
		*why = "the background worker timed out";
	}
	else if (gave_way || !is_available(job->database))
		*why = NULL;
	else
		*why = job->state == HA_DATABASE_NOT_CHECKED ?
			"the background worker could not connect to the database; a system catalog may be locked" :
			"the background worker exited unexpectedly; see the server log";
	return true;
}
