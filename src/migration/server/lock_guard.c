/*
 * lock_guard.c: see lock_guard.h.
 */
#include "runtime/server/compat.h"

#include "migration/server/lock_guard.h"

#include "migration/server/rewrite.h"
#include "migration/server/shmem.h"
#include "runtime/server/hook.h"
#include "runtime/server/sql_function.h"
#include "tcop/utility.h"
#include "utils/backend_status.h"
#include "utils/guc.h"

static bool is_on = false;
static bool is_marked = false;
static ProcessUtility_hook_type prev_process_utility;

void
ha_lock_guard_define(void)
{
	DefineCustomBoolVariable(HA_LOCK_GUARD_SETTING, "Lets other sessions pass DDL that waits for the lock of a table.",
							 "DDL is canceled if its transaction already holds a lock that they wait for.", &is_on,
							 false, PGC_USERSET, 0, NULL, NULL, NULL);
}

static bool
may_take_strong_locks(Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_LockStmt:
		case T_ReindexStmt:
		case T_TruncateStmt:
		case T_VacuumStmt:
			return true;
		case T_ExecuteStmt:
		case T_ExplainStmt:
		case T_PrepareStmt:
			return false; /* Their level is that of another statement, which has its own call if it is DDL. */
		default:
			return GetCommandLogLevel(statement) == LOGSTMT_DDL;
	}
}

/* A dump that passed would hold the DDL up for its whole length. Its parallel workers fail while DDL is queued. */
static bool
locks_for_dump(Node *statement)
{
	return IsA(statement, LockStmt) && ((LockStmt *) statement)->mode == AccessShareLock;
}

static void
ask_for_watch(void)
{
	pg_memory_barrier();
	if (!pg_atomic_read_u32(&ha_migration_shmem->is_watched))
		ha_shmem_wake(&ha_shmem->sender_proc);
}

static void
mark(HaGuardedSession *session)
{
	is_marked = true;
	pg_atomic_write_u32(&session->victim_pid, 0);
	pg_atomic_write_u32(&session->pid, MyProcPid);
	ask_for_watch();
}

static void
unmark(HaGuardedSession *session)
{
	is_marked = false;
	pg_atomic_write_u32(&session->pid, 0);
}

/* Every role may see the application names of others. */
static const char *
describe(int pid)
{
	if (pid == 0)
		return "a prepared transaction";
	pgstat_clear_backend_activity_snapshot();
	for (int i = 1; i <= pgstat_fetch_stat_numbackends(); i++)
	{
		const PgBackendStatus *status = ha_backend_status(i);

		if (status->st_procpid == pid && status->st_appname[0] != '\0')
			return psprintf("session %d (application %s)", pid, status->st_appname);
	}
	return psprintf("session %d", pid);
}

/* Tools for migrations know this SQLSTATE from lock_timeout, and some try again after it. */
[[noreturn]] static void
raise_blocked(HaGuardedSession *session)
{
	MemoryContextSwitchTo(CurTransactionContext);
	FlushErrorState();
	ereport(ERROR, errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("canceling statement because it blocks other sessions while it waits for %s",
				   describe((int) pg_atomic_read_u32(&session->blocker_pid))),
			errdetail("This transaction already holds a lock for which %s is waiting, and %s is on.",
					  describe((int) pg_atomic_read_u32(&session->victim_pid)), HA_LOCK_GUARD_SETTING),
			errhint(
				"Try again when the blocker has finished. Statements in transactions of their own hold fewer locks."));
}

static ProcessUtility_hook_type
next_hook(void)
{
	if (prev_process_utility != NULL)
		return prev_process_utility;
	return standard_ProcessUtility;
}

static void
process_utility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	HaGuardedSession *session;

	ha_rewrite_make_way(statement->utilityStmt);
	if (locks_for_dump(statement->utilityStmt))
	{
		session = ha_migration_session(MyProc);
		pg_atomic_write_u32(&session->dumping_pid, MyProcPid);
		PG_TRY();
		{
			next_hook()(statement, text, read_only_tree, context, params, environment, dest, completion);
		}
		PG_FINALLY();
		{
			pg_atomic_write_u32(&session->dumping_pid, 0);
		}
		PG_END_TRY();
		return;
	}
	if (!is_on || is_marked || !may_take_strong_locks(statement->utilityStmt))
	{
		next_hook()(statement, text, read_only_tree, context, params, environment, dest, completion);
		return;
	}
	session = ha_migration_session(MyProc);
	mark(session);
	PG_TRY();
	{
		next_hook()(statement, text, read_only_tree, context, params, environment, dest, completion);
	}
	PG_CATCH();
	{
		unmark(session);
		if (geterrcode() == ERRCODE_QUERY_CANCELED && pg_atomic_read_u32(&session->victim_pid) != 0)
			raise_blocked(session);
		PG_RE_THROW();
	}
	PG_END_TRY();
	unmark(session);
}

void
ha_lock_guard_install(void)
{
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility);
}

void
ha_lock_guard_join_repair(int worker_pid)
{
	HaGuardedSession *session = ha_migration_session(MyProc);

	pg_atomic_write_u32(&session->preferred_pid, 0);
	pg_atomic_write_u32(&session->rewritten_table, InvalidOid);
	pg_atomic_write_u32(&session->worker_pid, worker_pid);
	pg_write_barrier();
	pg_atomic_write_u32(&session->repairing_pid, MyProcPid);
	ask_for_watch();
}

const char *
ha_lock_guard_preferred(void)
{
	HaGuardedSession *session = ha_migration_session(MyProc);
	int pid = (int) pg_atomic_read_u32(&session->preferred_pid);

	if (pid == 0)
		return NULL;
	return describe(pid);
}

HA_SQL_FUNCTION(ha_api_is_guarded);

Datum
ha_api_is_guarded(PG_FUNCTION_ARGS)
{
	uint32 pid = PG_GETARG_INT32(0);

	for (uint32 i = 0; ha_migration_shmem != NULL && pid != 0 && i < ha_shmem_process_count(); i++)
	{
		if (pg_atomic_read_u32(&ha_migration_shmem->session[i].pid) == pid)
			PG_RETURN_BOOL(true);
	}
	PG_RETURN_BOOL(false);
}
