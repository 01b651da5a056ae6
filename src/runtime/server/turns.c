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

static MemoryContext of_turn;

/* ---- What goes wrong ---- */

/* Logs an error once, until it changes or a turn succeeds. */
static void
complain(const HaTurns *turns, const char *text)
{
	static char told[256] = "";
	static uint64 failures = 0;
	static HaUs failed_us = 0;
	static HaUs counted_us = 0; /* a worker that is woken often fails often */
	HaEventRecord event = HA_EVENT(turns->trouble, text);
	bool counts = text != NULL && ha_clock_boot_us() - counted_us >= FAILED_MS * HA_US_PER_MS * 9 / 10;

	if (text != NULL)
		failed_us = ha_clock_boot_us();
	else if (ha_clock_boot_us() - failed_us > CALM_US)
		failures = 0;
	counted_us = counts ? failed_us : counted_us;
	if (counts && ++failures % FAILURES_AGAIN == FAILURES_TOLD &&
		(event.severity == HA_SEVERITY_CRITICAL || failures == FAILURES_TOLD))
		(void) ha_shmem_say(event);
	if (text == NULL)
		told[0] = '\0';
	else if (strncmp(told, text, sizeof(told) - 1) != 0)
	{
		strlcpy(told, text, sizeof(told));
		ereport(WARNING,
				(errmsg("pg_haops: %s in database \"%s\": %s", ha_event_brief(&event, HA_LANGUAGE_EN).text,
						ha_guc_database, text),
				 errhint("The worker retries every few seconds.")));
	}
}

static int
guarded_turn(const HaTurns *turns)
{
	volatile int wait_ms = FAILED_MS;

	PG_TRY();
	{
		wait_ms = turns->turn();
		ha_monitor_commit();
		complain(turns, NULL);
	}
	PG_CATCH();
	{
		const char *message = ha_monitor_catch_error(of_turn);

		turns->failed();
		complain(turns, message);
	}
	PG_END_TRY();
	pgstat_report_stat(true);
	return wait_ms;
}

/* ---- The database ---- */

/* True when the database exists and accepts connections. In a process without one there is no SQL. */
static bool
database_is_there(const char *name)
{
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
	return found;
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
	ha_workers_connect(NULL);
	while (strcmp(database, ha_guc_database) == 0 && !database_is_there(database))
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ABSENT_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
	}
	pg_atomic_write_u32(bad, 0);
	proc_exit(1);
}

/* ---- The loop ---- */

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

void
ha_turns_run(const HaTurns *turns)
{
	char *database;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	database = pstrdup(ha_guc_database);
	connect_to(database, turns->database_bad);
	ha_workers_begin_session(turns->name);
	of_turn = AllocSetContextCreate(TopMemoryContext, "pg_haops turn", ALLOCSET_DEFAULT_SIZES);
	for (;;)
	{
		int wait_ms;

		CHECK_FOR_INTERRUPTS();
		MemoryContextSwitchTo(of_turn);
		MemoryContextReset(of_turn);
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			if (strcmp(database, ha_guc_database) != 0)
				proc_exit(1); /* it is started again, in the other database */
		}
		wait_ms = guarded_turn(turns);
		return_memory();
		if (turns->always != NULL)
			wait_ms = Min(wait_ms, turns->always());
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, Max(wait_ms, 1), PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
}
