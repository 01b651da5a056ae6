/*
 * fence.c: see fence.h.
 *
 * Which paths acknowledge durable effects, and where each is checked (S37):
 *
 *	COMMIT, autocommit, COMMIT in a procedure, a commit of logical replication's apply: XACT_EVENT_PRE_COMMIT, COMMIT
 *	PREPARE TRANSACTION: XACT_EVENT_PRE_PREPARE and PREPARE
 *	COMMIT PREPARED, ROLLBACK PREPARED: at PRE_COMMIT they are done already (E1), so ProcessUtility is asked before
 *	nextval, setval, NOTIFY, messages for logical decoding, restore points, statements that change no row: see writes.h
 *	large objects, TRUNCATE, CREATE DATABASE, VACUUM FULL, ANALYZE and the like: by their xid, as any other
 *	CREATE and DROP of databases, tablespaces and subscriptions: change files or another server before the commit, so
 *		they are asked before they begin as well
 *	plain VACUUM, CHECKPOINT, pruning and hint bits of a SELECT: nothing that a client could miss later; not checked
 *
 * Parallel workers write no commit record; their leader does. Callbacks are registered in the postmaster and inherited.
 */
#include "runtime/server/compat.h"

#include "fence/server/fence.h"

#include <signal.h>

#include "access/xact.h"
#include "executor/spi.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "pgtools/login.h"
#include "libpq/libpq-be.h"
#include "nodes/parsenodes.h"
#include "pgtools/pure/wal_reader.h"
#include "postmaster/interrupt.h"
#include "replication/logicalworker.h"
#include "fence/server/acknowledge.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "runtime/server/guc.h"
#include "fence/server/publisher.h"
#include "fence/server/relaxed.h"
#include "fence/server/writes.h"
#include "runtime/server/hook.h"
#include "runtime/server/process_kind.h"
#include "runtime/server/wal_format.h"
#include "storage/ipc.h"
#include "tcop/dest.h"
#include "tcop/utility.h"

#define LEASE_POLL_MS 10

/* What is known of this process' present transaction. */
static struct
{
	bool admitted;				/* passed the check before its record was written */
	bool irrevocable;			/* it changed files or another server already: its commit can't be refused any more */
	bool wrote;					/* it has WAL that the quorum must hold */
	bool finishes;				/* a prepared transaction: it has a commit or abort record, and no xid */
	bool remote;				/* a client waits for the answer */
	HaPermit permit;			/* under which it was admitted */
	XLogRecPtr last_commit_end; /* XactLastCommitEnd before it */
	bool synchronous;			/* it was admitted in synchronous mode */
	bool is_two_phase;			/* It prepares a transaction, or ends a prepared one. */
	bool is_relaxed;			/* It was admitted without a lenient rule. */
	bool changes_defaults;		/* It has changed the settings of a role or a database. */
	bool synchronous_raised;
	int synchronous_saved;
	bool cancel_blocked;
	bool reloaded; /* The wait has read the configuration, and the worker must still learn of that. */
} current;

static bool keeps_records = false; /* see ha_fence_keeps_records() */
static ProcessUtility_hook_type prev_process_utility_hook = NULL;
static ProcessUtility_hook_type others_process_utility = NULL;

/* ---- Refusals ---- */

/*
 * The errors of a transaction that the fence does not let commit. Nothing has been committed on this
 * server then. Of others they say nothing: postgres_fdw commits there before the fence is asked for the last time.
 */

/* Raises the error of a server without the lease; it names the leader, if one is known. */
static void
ha_refusal_for_lease(const HaGateView *view)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	const HaMember *leader = NULL;

	pg_atomic_fetch_add_u64(&ha_fence_shmem->refused, 1);
	if (ha_shmem_status(status) && status->leader != status->id)
		leader = ha_config_member(&status->config, status->leader);
	ereport(ERROR,
			(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
			 errmsg("the transaction is refused: this server does not hold the lease of the leader"),
			 leader != NULL ?
				 errdetail("The leader of term %llu is member \"%s\" at %s, port %u.",
						   (unsigned long long) status->term, leader->name, leader->sql_host, leader->sql_port) :
				 view->gate.open ? errdetail("This server is the leader of term %llu, but cannot reach a majority of "
											 "the voters.",
											 (unsigned long long) view->gate.term) :
								   errdetail("No leader is known in term %llu.", (unsigned long long) status->term),
			 errhint("Nothing was committed on this server. Send the transaction again to the leader.")));
}

/* Raises the error of pg_haops.async_lag_limit. */
static void
ha_refusal_for_lag(void)
{
	pg_atomic_fetch_add_u64(&ha_fence_shmem->refused, 1);
	ereport(ERROR,
			(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
			 errmsg("the transaction is refused: no standby that could take over is within the lag limit"),
			 errdetail("Every standby either cannot become the leader, or lags by more than "
					   "pg_haops.async_lag_limit (%d kB).",
					   ha_guc_async_lag_limit_kb),
			 errhint("Nothing was committed on this server. pg_stat_replication shows the lag of the standbys.")));
}

/* ---- The checks ---- */

/* A background worker may send its output to a queue in shared memory instead, which can't be held back. */
static bool
has_client(void)
{
	return ha_process_has_connection() && whereToSendOutput == DestRemote;
}

/* ---- Before the commit record ---- */

/* The setting and what PostgreSQL derives from it, as SET would. */
static void
set_synchronous_commit(int level)
{
	assign_synchronous_commit(level, NULL);
	synchronous_commit = level;
}

/* Returns whether SIGINT was blocked before. The signal's handler stays whichever library's it is. */
static bool
mask_cancel(int how)
{
	sigset_t cancel;
	sigset_t before;

	sigemptyset(&cancel);
	sigaddset(&cancel, SIGINT);
	sigprocmask(how, &cancel, &before);
	return sigismember(&before, SIGINT) == 1;
}

/*
 * Synchronous mode: the wait for standbys can't be cancelled (R34, E6, E14), nor avoided by synchronous_commit (R35).
 * A cancel that came before is honoured now, while the transaction can still be aborted.
 */
static void
harden(const HaGate *gate)
{
	current.synchronous = gate->rule_count > 0 && (gate->rule[0].sync || gate->rule[gate->rule_count - 1].sync);
	if (current.synchronous && synchronous_commit < SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
	{
		current.synchronous_saved = synchronous_commit;
		current.synchronous_raised = true;
		set_synchronous_commit(SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	}
	if (ha_gate_waits(gate))
	{
		current.cancel_blocked = !mask_cancel(SIG_BLOCK);
		if (!current.irrevocable)
			CHECK_FOR_INTERRUPTS();
	}
}

static void
soften(void)
{
	if (current.synchronous_raised)
		set_synchronous_commit(current.synchronous_saved);
	if (!current.cancel_blocked)
		return;
	(void) mask_cancel(SIG_UNBLOCK);
	if (!SPI_inside_nonatomic_context()) /* a procedure goes on after its COMMIT, and can be cancelled there */
		QueryCancelPending = false;
}

/*
 * A session that ends, and removes its temporary tables, must not hold up a switchover. An error could disable a
 * subscription, or end another extension's scheduler for good, so such a worker waits until the lease is back or it is
 * ended (sessions.h). The time counts from the end of the lease: a client that comes later is sent on to the next
 * leader at once.
 */
static HaUs
wait_until_us(HaUs now_us, bool held)
{
	HaGateView view;
	bool by_lease = ha_gate_look(&view) == HA_GATE_NO_LEASE || held;
	HaUs from_us = by_lease && view.lease_until_us != 0 ? view.lease_until_us : now_us;

	if (proc_exit_inprogress)
		return now_us;
	if (ha_process_is_foreign_worker() && !current.irrevocable)
		return HA_US_NEVER;
	return from_us + ha_guc_fence_wait_ms * HA_US_PER_MS;
}

/*
 * Waits for an open gate, a valid lease, a majority that answers and a standby that is near enough, and enters. Raises
 * the error when they have not come within pg_haops.fence_wait; returns false instead when the transaction can't be
 * refused any more.
 */
static bool
enter(HaGateView *view)
{
	HaUs deadline_us = 0;

	for (;;)
	{
		bool open = ha_gate_enter(HA_IN_FLIGHT_WRITING) && ha_gate_look(view) == HA_GATE_OPEN;
		bool held = open && !proc_exit_inprogress && ha_gate_holds_commits();
		HaUs now_us;

		if (open && !held &&
			(ha_guc_async_lag_limit_kb == 0 ||
			 ha_holders_within_lag(view, GetXLogInsertRecPtr() + HA_HOLDERS_COMMIT_BYTES)))
		{
			ha_gate_unpark();
			return true;
		}
		ha_gate_leave();
		now_us = ha_clock_boot_us();
		if (deadline_us == 0 || held)
			deadline_us = wait_until_us(now_us, held);
		/* A switchover waits for the sessions that it ends: this commit must come before the end of its WAL. */
		if (now_us >= deadline_us || (current.irrevocable && ProcDiePending) ||
			!(deadline_us == HA_US_NEVER ? ha_gate_park : ha_gate_sleep)(LEASE_POLL_MS))
		{
			if (current.irrevocable)
				return false;
			if (open && !held)
				ha_refusal_for_lag();
			ha_refusal_for_lease(view);
		}
		if (!current.irrevocable)
			CHECK_FOR_INTERRUPTS();
		if (deadline_us == HA_US_NEVER && ConfigReloadPending) /* a higher limit is the operator's way out */
		{
			ConfigReloadPending = false;
			current.reloaded = true;
			ProcessConfigFile(PGC_SIGHUP);
		}
	}
}

static void
admit(void)
{
	HaGateView view;

	if (current.admitted)
		return;
	current.wrote = XactLastRecEnd != InvalidXLogRecPtr;
	current.remote = has_client();
	if (current.remote)
		ha_acknowledge_withhold();

	/* The end of a prepared transaction has no number by which it could be marked as relaxed. */
	ha_gate_relaxes = !keeps_records && !current.is_two_phase && ha_relaxed_is_asked();
	if (!enter(&view))
	{
		ha_gate_relaxes = false;

		/* It commits all the same, and is acknowledged only when the lease and the standbys are there then. */
		ForceSyncCommit(); /* R35, whatever the mode will be */
		return;
	}
	current.admitted = true;
	current.is_relaxed = view.is_relaxed;
	current.permit = ha_gate_permit(&view);
	if (!keeps_records)
		harden(&view.gate);
}

/* Asks without entering, for what is done before the commit: raises the error while nothing was done yet. */
static void
ask_first(void)
{
	HaGateView view;

	if (enter(&view))
		ha_gate_leave();
}

/*
 * A subscription's worker confirms to its publisher what it has applied. COMMIT PREPARED is done here already, without
 * a statement and without a transaction number of its own. And the first thing that a worker says is that all is
 * flushed that its predecessor applied: so its first transaction waits like one that wrote all of the WAL.
 */
static void
before_commit_of_applier(void)
{
	static bool begun = false;

	ha_publisher_confirm_under_lease(admit);
	if (!begun)
		ha_writes_rely(HA_RELIES_ON_WAL);
	else if (!XLogRecPtrIsInvalid(XactLastRecEnd) && !TransactionIdIsValid(GetTopTransactionIdIfAny()))
	{
		ha_writes_rely(HA_RELIES_ON_WAL);
		current.irrevocable = true;
	}
	begun = true;
}

/* Recovery can end during a transaction, and never begins again: only at the end is it known that all was refused. */
static bool
writes(void)
{
	return (ha_writes_reliance != HA_RELIES_NOT && !keeps_records && !RecoveryInProgress()) ||
		TransactionIdIsValid(GetTopTransactionIdIfAny());
}

/* Automatic ANALYZE and the records that pg_haops keeps are nobody's data. */
static bool
is_internal(void)
{
	static int backup_server = -1;

	if (backup_server < 0)
		backup_server = ha_process_has_connection() && strcmp(MyProcPort->user_name, HA_LOGIN_BACKUP) == 0;
	return keeps_records || backup_server || MyBackendType == B_AUTOVAC_WORKER;
}

/* So that a rejoin does not report this commit as lost data (rejoin/lost.h). */
static void
mark_internal_commit(void)
{
	ha_wal_format_begin(HA_WAL_INTERNAL_TEXT);
	(void) ha_wal_format_insert();
}

static void
before_commit(void)
{
	/* It removes its temporary tables. Nobody learns of that, and nothing could end a wait for standbys any more. */
	if (proc_exit_inprogress)
	{
		keeps_records = true;
		set_synchronous_commit(SYNCHRONOUS_COMMIT_LOCAL_FLUSH);
	}
	current.last_commit_end = XactLastCommitEnd;
	if (MyBgworkerEntry != NULL && IsLogicalWorker())
		before_commit_of_applier();
	if (writes())
		admit();
	if (is_internal() && TransactionIdIsValid(GetTopTransactionIdIfAny()))
		mark_internal_commit();
	else if (current.is_relaxed && current.wrote && TransactionIdIsValid(GetTopTransactionIdIfAny()))
		ha_relaxed_mark_commit();
}

/* ---- After the record is flushed: nothing may be thrown from here on ---- */

/* The end of the WAL that the synchronous rule must hold for; 0 = the transaction has none. */
static HaLsn
end_of_wal(bool prepared, bool moved)
{
	HaLsn lsn;

	if (keeps_records)
		return 0;
	if (prepared)
		return GetFlushRecPtr(NULL);
	/* A commit record comes after all that the transaction relies on. */
	if (moved && (current.finishes || (current.wrote && TransactionIdIsValid(GetTopTransactionIdIfAny()))))
		return XactLastCommitEnd;
	if (ha_writes_reliance < HA_RELIES_ON_COMMITS)
		return 0;
	/* For a synchronous rule the flushed WAL is too little: a commit that was admitted before it is not hardened. */
	if (ha_writes_reliance == HA_RELIES_ON_COMMITS && !current.synchronous)
		return GetFlushRecPtr(NULL);
	lsn = ha_gate_wal_end();
	if (current.synchronous)
		XLogFlush(lsn); /* the WAL writer would take up to wal_writer_delay */
	return lsn;
}

/* R45 protects these. A commit of temporary tables alone has no WAL that a standby needs. */
static bool
is_users_commit(void)
{
	return !is_internal() &&
		(current.finishes || current.irrevocable ||
		 (current.wrote && TransactionIdIsValid(GetTopTransactionIdIfAny())));
}

/* PostgreSQL has forgotten where the record ends. A flush ends with a record, unless it ends with a page. */
static HaLsn
end_of_prepare(void)
{
	HaLsn flushed = GetFlushRecPtr(NULL);

	return flushed % XLOG_BLCKSZ != 0 ? flushed : ha_gate_wal_end();
}

static void
after_commit(bool prepared)
{
	bool client = current.remote || has_client();
	bool moved = prepared || XactLastCommitEnd != current.last_commit_end;
	bool acknowledge;

	if (!current.admitted && !current.irrevocable && !(moved && TransactionIdIsValid(GetTopTransactionIdIfAny())))
		return;
	if (!current.admitted)
	{
		current.permit.term = pg_atomic_read_u64(&ha_fence_shmem->lease_term);
		current.wrote = true;		/* perhaps in another extension's callback, after ours */
		current.synchronous = true; /* it was not hardened */
		XLogFlush(XactLastCommitEnd);
	}
	acknowledge = ha_acknowledge_judge(&current.permit, end_of_wal(prepared, moved));
	if (acknowledge && moved && is_users_commit())
		ha_gate_record_commit(prepared ? end_of_prepare() : XactLastCommitEnd);

	/* PostgreSQL's own wait was cut by a SIGTERM: it has told the client, but would still let the answer out. */
	if (client && whereToSendOutput == DestNone)
		ha_acknowledge_refuse(true, client);
	else if (!acknowledge)
		ha_acknowledge_refuse(false, client);
	else if (client)
	{
		ha_acknowledge_hold(&current.permit);
		return;
	}
	ha_gate_leave();
}

static void
forget(void)
{
	soften();
	ha_gate_unpark();
	if (current.reloaded)
		ConfigReloadPending = true;
	ha_writes_reliance = HA_RELIES_NOT;
	ha_gate_relaxes = false;
	memset(&current, 0, sizeof(current));
}

static void
on_transaction(XactEvent event, void *arg)
{
	if (ha_fence_shmem == NULL)
		return;
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
		case XACT_EVENT_PRE_PREPARE:
			current.is_two_phase |= event == XACT_EVENT_PRE_PREPARE;
			before_commit();
			break;
		case XACT_EVENT_COMMIT:
		case XACT_EVENT_PREPARE:
			after_commit(event == XACT_EVENT_PREPARE);
			if (current.changes_defaults)
				ha_relaxed_note_changed_defaults();
			forget();
			break;
		case XACT_EVENT_ABORT:
			if (current.admitted)
				ha_gate_leave();
			ha_acknowledge_abort();
			forget();
			break;
		case XACT_EVENT_PARALLEL_PRE_COMMIT:
		case XACT_EVENT_PARALLEL_COMMIT:
		case XACT_EVENT_PARALLEL_ABORT:
			break;
	}
}

/* ---- What is done before any commit callback runs ---- */

static bool
is_kind(const Node *statement, TransactionStmtKind kind)
{
	return IsA(statement, TransactionStmt) && ((const TransactionStmt *) statement)->kind == kind;
}

static void
before_statement(Node *statement)
{
	ha_writes_look_at(statement);
	current.changes_defaults |= ha_relaxed_may_change_defaults(statement);
	/* There PostgreSQL refuses what can't be rolled back, and the transaction could go on after the error. */
	if (IsTransactionBlock() || IsSubTransaction())
		return;
	if (is_kind(statement, TRANS_STMT_COMMIT_PREPARED) || is_kind(statement, TRANS_STMT_ROLLBACK_PREPARED))
	{
		/* PostgreSQL asks later, and recovery may have ended by then. */
		PreventCommandDuringRecovery(CreateCommandName(statement));
		current.is_two_phase = true;
		admit();
		current.finishes = true;
	}
	else if (ha_writes_at_once(statement) && !XactReadOnly)
	{
		ask_first();
		current.irrevocable = true;
	}
}

static void
process_utility(PlannedStmt *pstmt, const char *query, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo params, QueryEnvironment *environment, DestReceiver *dest, QueryCompletion *completion)
{
	bool ends = is_kind(pstmt->utilityStmt, TRANS_STMT_COMMIT);
	bool frequent = ends || is_kind(pstmt->utilityStmt, TRANS_STMT_BEGIN);
	bool commits = ends && ha_fence_shmem != NULL && !IsAbortedTransactionBlockState();
	ProcessUtility_hook_type next = frequent ? others_process_utility : prev_process_utility_hook;

	if (!frequent && ha_fence_shmem != NULL)
		before_statement(pstmt->utilityStmt);
	if (next)
		next(pstmt, query, read_only_tree, context, params, environment, dest, completion);
	else
		standard_ProcessUtility(pstmt, query, read_only_tree, context, params, environment, dest, completion);

	/*
	 * Extensions such as postgres_fdw commit on other servers before our own callback is called. By now the block is
	 * marked to end, so that an error ends it, as drivers expect of a COMMIT that fails.
	 */
	if (commits && writes())
		ask_first();
}

void
ha_fence_install(ProcessUtility_hook_type others)
{
	RegisterXactCallback(on_transaction, NULL);
	others_process_utility = others;
	HA_HOOK_INSTALL(ProcessUtility_hook, process_utility, prev_process_utility_hook);
	ha_writes_install();
}

void
ha_fence_keeps_records(void)
{
	SetConfigOption("synchronous_commit", "local", PGC_SUSET, PGC_S_SESSION);
	keeps_records = true;
}
