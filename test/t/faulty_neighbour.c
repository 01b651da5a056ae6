/*
 * faulty_neighbour.c: another extension, with the habits that real ones have and a fault that a test can turn on.
 *
 * Its planner hook counts plans, and crashes a background worker that plans a text with neighbour.crash_on in it. With
 * neighbour.scheduler it runs a worker that commits ten times a second. That worker has an empty MyProcPort, takes
 * SIGTERM with a flag of its own, and is never started again. While the data directory has a file "stuck", all planning
 * hangs and cannot be cancelled, as in a wait for a lightweight lock. Like credcheck, it refuses a password that is not
 * given in plain text, if neighbour.policy is on.
 */
#include "runtime/server/compat.h"

#include <unistd.h>

#include "access/xact.h"
#include "commands/user.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "libpq/libpq-be.h"
#include "optimizer/planner.h"
#include "postmaster/bgworker.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#define STUCK_POLL_MS 200

PG_MODULE_MAGIC;
PG_FUNCTION_INFO_V1(neighbour_plans);

/* NOLINTNEXTLINE(clang-diagnostic-reserved-identifier): PostgreSQL looks for this name. */
extern PGDLLEXPORT void _PG_init(void);
extern PGDLLEXPORT void neighbour_main(Datum arg);

static planner_hook_type previous;
static char *crash_on;
static bool has_scheduler;
static bool has_policy;
static int32 plans;
static volatile sig_atomic_t terminated;

static PlannedStmt *
plan(HA_PLANNER_ARGS)
{
	plans++;
	HOLD_INTERRUPTS();
	while (access("stuck", F_OK) == 0)
		(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, STUCK_POLL_MS, PG_WAIT_EXTENSION);
	RESUME_INTERRUPTS();
	if (MyBgworkerEntry != NULL && crash_on[0] != '\0' && text != NULL && strstr(text, crash_on) != NULL)
		(void) raise(SIGSEGV);
	return ha_planner_pass(previous != NULL ? previous : standard_planner);
}

static void
check_password(const char *, const char *, PasswordType type, Datum, bool)
{
	if (has_policy && type != PASSWORD_TYPE_PLAINTEXT)
		elog(ERROR, "password type is not a plain text");
}

Datum
neighbour_plans(PG_FUNCTION_ARGS)
{
	PG_RETURN_INT32(plans);
}

static void
ignore(SIGNAL_ARGS)
{
}

static void
on_terminate(SIGNAL_ARGS)
{
	terminated = true;
	SetLatch(MyLatch);
}

void
neighbour_main(Datum arg)
{
	static Port empty;

	pqsignal(SIGTERM, on_terminate);
	pqsignal(SIGINT, ignore); /* as pg_cron's launcher does */
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection("postgres", NULL, 0);
	MyProcPort = &empty;
	while (!terminated)
	{
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		SPI_connect();
		(void) SPI_execute("DO $$ BEGIN IF to_regclass('tick') IS NOT NULL THEN INSERT INTO tick DEFAULT VALUES;"
						   " END IF; END $$",
						   false, 0);
		SPI_finish();
		PopActiveSnapshot();
		CommitTransactionCommand();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 100, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	proc_exit(0);
}

void
_PG_init(void)
{
	BackgroundWorker worker = {.bgw_name = "neighbour scheduler",
							   .bgw_type = "neighbour scheduler",
							   .bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_RecoveryFinished,
							   .bgw_restart_time = BGW_NEVER_RESTART,
							   .bgw_library_name = "faulty_neighbour",
							   .bgw_function_name = "neighbour_main"};

	DefineCustomStringVariable("neighbour.crash_on", "", NULL, &crash_on, "", PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("neighbour.scheduler", "", NULL, &has_scheduler, false, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("neighbour.policy", "", NULL, &has_policy, false, PGC_SIGHUP, 0, NULL, NULL, NULL);
	check_password_hook = check_password;
	if (process_shared_preload_libraries_in_progress && has_scheduler)
		RegisterBackgroundWorker(&worker);
	previous = planner_hook;
	planner_hook = plan;
}
