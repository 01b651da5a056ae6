/*
 * worker_monitor.c: the monitor's worker: runs the scheduler of jobs, posts the duties, and maintains the history.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "cluster/server/shmem.h"
#include "inspect/server/history/recorder.h"
#include "jobs/server/scheduler.h"
#include "postmaster/interrupt.h"
#include "replication/server/archive.h"
#include "replication/server/lagring.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/workers.h"
#include "settings/server/copy_watch.h"
#include "settings/server/logins.h"
#include "storage/ipc.h"
#include "utils/guc.h"

#define TURN_MS 1000

/* The name of one whose extension knows the history, our own if possible; or NULL. */
static const char *
database_with_history(void)
{
	const HaDatabaseList *list = ha_job_databases();
	const char *name = NULL;

	for (const HaDatabase *database = list->database; database < list->database + list->count; database++)
	{
		if (database->state >= HA_DATABASE_VERSION_1_1 &&
			(name == NULL || strcmp(NameStr(database->name), ha_guc_database) == 0))
			name = NameStr(database->name);
	}
	return name;
}

void
ha_worker_monitor_main(Datum arg)
{
	MemoryContext turn;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	ha_workers_connect(NULL);
	SetConfigOption("default_transaction_isolation", "read committed", PGC_USERSET, PGC_S_SESSION);
	ha_shmem_attach(&ha_shmem->monitor_proc);
	turn = AllocSetContextCreate(TopMemoryContext, "pg_haops turn", ALLOCSET_SMALL_SIZES);
	while (!ShutdownRequestPending)
	{
		bool posted = false;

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
		ha_recorder_maintain(database_with_history());
		if (ha_scheduler_may_run())
		{
			posted = ha_duties_poll();
			pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, ha_scheduler_turn());
		}
		else if (!ha_guc_monitor)
		{
			ha_scheduler_rest();
			pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, 0);
		}
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, posted ? 0 : TURN_MS,
						 PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	proc_exit(1); /* 0 would mean: never start again */
}
