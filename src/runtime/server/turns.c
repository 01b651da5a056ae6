/*
 * turns.c: see turns.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/turns.h"

#include <malloc.h>

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "postmaster/bgworker.h"
#include "runtime/server/crashed_tasks.h"
#include "status/pure/cluster_event.h"
#include "postmaster/interrupt.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/shmem.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "runtime/server/monitor_transaction.h"

#define ABSENT_MS 2000	/* between two checks whether the database exists */
#define FAILED_MS 5000	/* after an error */
#define FAILURES_TOLD 6 /* so many are an event, unless a calm lies between them: not every turn has work */
#define FAILURES_AGAIN (HA_CLUSTER_EVENT_AGAIN_US / (FAILED_MS * HA_US_PER_MS))
#define TRIM_US (20000 * HA_US_PER_MS)
#define CALM_US (30000 * HA_US_PER_MS)

#define WORKERS_MAX 3

/* The state of one worker in this process. */
typedef struct Worker
{
	const HaTurns *turns;
	HaUs due_us;
	char told[256];
	uint64 failures;
	HaUs failed_us;
	HaUs counted_us; /* a worker that is woken often fails often */
} Worker;

static Worker workers[WORKERS_MAX + 1];
static MemoryContext of_turn;

/* ---- What goes wrong ---- */

/* Logs an error once, until it changes or a turn succeeds. */
static void
complain(Worker *worker, const char *text)
{
	HaEventRecord event = HA_EVENT(worker->turns->trouble, text);
	bool counts = text != NULL && ha_clock_boot_us() - worker->counted_us >= FAILED_MS * HA_US_PER_MS * 9 / 10;

	if (text != NULL)
		worker->failed_us = ha_clock_boot_us();
	else if (ha_clock_boot_us() - worker->failed_us > CALM_US)
		worker->failures = 0;
	worker->counted_us = counts ? worker->failed_us : worker->counted_us;
	if (counts && ++worker->failures % FAILURES_AGAIN == FAILURES_TOLD &&
		(event.severity == HA_SEVERITY_CRITICAL || worker->failures == FAILURES_TOLD))
		(void) ha_shmem_say(event);
	if (text == NULL)
		worker->told[0] = '\0';
	else if (strncmp(worker->told, text, sizeof(worker->told) - 1) != 0)
	{
		strlcpy(worker->told, text, sizeof(worker->told));
		ereport(WARNING,
				(errmsg("pg_haops: %s in database \"%s\": %s", ha_event_brief(&event, HA_LANGUAGE_EN).text,
						ha_guc_database, text),
				 errhint("The worker retries every few seconds.")));
	}
}

static int
guarded_turn(Worker *worker)
{
	const char *refusal = ha_task_of_worker(worker->turns->name);
	volatile int wait_ms = FAILED_MS;

	if (refusal != NULL)
	{
		complain(worker, refusal);
		return FAILED_MS;
	}
	PG_TRY();
	{
		wait_ms = worker->turns->turn();
		ha_monitor_commit();
		complain(worker, NULL);
	}
	PG_CATCH();
	{
		const char *message = ha_monitor_catch_error(of_turn);

		ha_task_leave();
		worker->turns->failed();
		complain(worker, message);
	}
	PG_END_TRY();
	pgstat_report_stat(true);
	return wait_ms;
}

/* ---- A round of turns ---- */

/* Planning leaves megabytes of free heap between the caches' blocks. */
static void
return_memory(void)
{
#ifdef __GLIBC__
	static HaUs due_us = 0;

	if (ha_clock_boot_us() < due_us)
		return;
	due_us = ha_clock_boot_us() + TRIM_US;
	(void) malloc_trim(0);
#endif
}

/* The latch does not say for whom it was set, so all workers are due then. */
static void
wait_until(HaUs until_us)
{
	long wait_ms = (long) ((until_us - ha_clock_boot_us() + HA_US_PER_MS - 1) / HA_US_PER_MS);
	int events = WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, Max(wait_ms, 1),
						   PG_WAIT_EXTENSION);

	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	for (Worker *worker = workers; (events & WL_LATCH_SET) != 0 && worker->turns != NULL; worker++)
		worker->due_us = 0;
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}
}

/* Gives a turn to each worker that is due and has the database that it needs. Returns when the next one is due. */
static HaUs
take_turns(void)
{
	HaUs next_us = HA_US_NEVER;

	for (Worker *worker = workers; worker->turns != NULL; worker++)
	{
		if (worker->turns->database_bad != NULL && !OidIsValid(MyDatabaseId))
			continue;
		if (ha_clock_boot_us() >= worker->due_us)
		{
			int wait_ms;

			MemoryContextSwitchTo(of_turn);
			MemoryContextReset(of_turn);
			wait_ms = guarded_turn(worker);
			if (worker->turns->always != NULL)
				wait_ms = Min(wait_ms, worker->turns->always());
			worker->due_us = ha_clock_boot_us() + wait_ms * HA_US_PER_MS;
		}
		next_us = Min(next_us, worker->due_us);
	}
	return_memory();
	return next_us;
}

/* ---- The database ---- */

/* True when the database exists and accepts connections. In a process without one there is no SQL. */
static bool
database_is_there(const char *name)
{
	MemoryContext caller = CurrentMemoryContext;
	Relation relation;
	TableScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	StartTransactionCommand();
	(void) GetTransactionSnapshot();
	relation = table_open(DatabaseRelationId, AccessShareLock);
	scan = table_beginscan_catalog(relation, 0, NULL);
	while (!found && HeapTupleIsValid(tuple = heap_getnext(scan, ForwardScanDirection)))
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);

		found = database->datallowconn && strcmp(NameStr(database->datname), name) == 0;
	}
	table_endscan(scan);
	table_close(relation, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	return found;
}

static void
connect_without_database(void)
{
	ha_workers_connect(NULL);
	SetConfigOption("default_transaction_isolation", "read committed", PGC_USERSET, PGC_S_SESSION);
}

/*
 * A worker that can't connect is ended by the server with a FATAL line in the log. To avoid one such line per second,
 * the next process waits without a database until this one exists.
 */
static void
connect_to(const char *database, pg_atomic_uint32 *bad)
{
	if (pg_atomic_exchange_u32(bad, 1) == 0)
	{
		ha_workers_connect(database);
		pg_atomic_write_u32(bad, 0);
		return;
	}
	connect_without_database();
	while (strcmp(database, ha_guc_database) == 0 && !database_is_there(database))
	{
		HaUs next_us = take_turns();

		wait_until(Min(next_us, ha_clock_boot_us() + ABSENT_MS * HA_US_PER_MS));
	}
	pg_atomic_write_u32(bad, 0);
	proc_exit(1);
}

/* ---- The loop ---- */

/* Other extensions' hooks run in a login, too. */
static void
wait_while_login_crashes(void)
{
	const char *refusal;

	while ((refusal = ha_task_of_worker("login")) != NULL)
	{
		for (Worker *worker = workers; worker->turns != NULL; worker++)
			complain(worker, refusal);
		wait_until(ha_clock_boot_us() + FAILED_MS * HA_US_PER_MS);
	}
}

void
ha_turns_run(const HaTurns *all, int count)
{
	pg_atomic_uint32 *database_bad = NULL;
	char *database = pstrdup(ha_guc_database);

	for (int i = 0; i < Min(count, WORKERS_MAX); i++)
	{
		workers[i].turns = &all[i];
		database_bad = all[i].database_bad != NULL ? all[i].database_bad : database_bad;
	}
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	of_turn = AllocSetContextCreate(TopMemoryContext, "pg_haops turn", ALLOCSET_DEFAULT_SIZES);
	wait_while_login_crashes();
	if (database_bad != NULL)
	{
		connect_to(database, database_bad);
		ha_workers_begin_monitoring(psprintf("pg_haops %s", all[0].name));
	}
	else
		connect_without_database();
	CHECK_FOR_INTERRUPTS();
	while (database_bad == NULL || strcmp(database, ha_guc_database) == 0)
		wait_until(take_turns());
	proc_exit(1); /* it is started again, in the other database */
}
