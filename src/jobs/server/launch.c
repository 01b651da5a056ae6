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
#include "postmaster/interrupt.h"
#include "replication/server/lagring.h"
#include "runtime/server/workers.h"
#include "storage/lock.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"

#define LIMIT_US (120000 * HA_US_PER_MS) /* all duties, and all members asked in vain */
#define EXIT_US (10000 * HA_US_PER_MS)
#define PLACE_US (1000 * HA_US_PER_MS)
#define POLL_MS 200

/* A job in a function that ignores signals must not stop all others. It keeps a worker slot, so there is only one. */
static BackgroundWorkerHandle *abandoned;
static Oid abandoned_database;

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
is_running(BackgroundWorkerHandle **handle)
{
	pid_t pid;

	if (*handle != NULL && GetBackgroundWorkerPid(*handle, &pid) == BGWH_STOPPED)
	{
		pfree(*handle);
		*handle = NULL;
	}
	return *handle != NULL;
}

static void
pause_briefly(void)
{
	ha_lagring_take();
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

/* A worker that has just done its work may still hold the place. */
static BackgroundWorkerHandle *
start_job(void)
{
	HaUs until_us = ha_clock_boot_us() + PLACE_US;
	Datum number = UInt32GetDatum(pg_atomic_read_u32(&ha_jobs_shmem->job_number));
	BackgroundWorkerHandle *handle;

	while ((handle = ha_workers_start(HA_WORKER_JOB, number)) == NULL && ha_clock_boot_us() < until_us)
		pause_briefly();
	return handle;
}

const char *
ha_job_launch(HaJob *job)
{
	HaUs limit_us = ha_clock_boot_us() + LIMIT_US;
	BackgroundWorkerHandle *handle;
	bool gave_way = false;

	if (is_running(&abandoned) && abandoned_database == job->database)
		return "could not terminate an earlier background worker in this database";
	if (!is_available(job->database))
		return NULL;
	handle = start_job();
	if (handle == NULL)
		return "no background worker slot is free; raise max_worker_processes";
	while (is_running(&handle))
	{
		gave_way = gave_way || ShutdownRequestPending || ha_job_is_in_the_way(job->database);
		if (gave_way || ha_clock_boot_us() > limit_us)
			TerminateBackgroundWorker(handle);
		if (ha_clock_boot_us() > limit_us + EXIT_US && !is_running(&abandoned))
		{
			abandoned = handle;
			abandoned_database = job->database;
			break;
		}
		pause_briefly();
	}
	if (ha_clock_boot_us() > limit_us)
	{
		job->cpu_us = LIMIT_US;
		return "the background worker timed out";
	}
	if (gave_way || !is_available(job->database))
		return NULL;
	return job->state == HA_DATABASE_NOT_CHECKED ?
		"the background worker could not connect to the database; a system catalog may be locked" :
		"the background worker exited unexpectedly; see the server log";
}
