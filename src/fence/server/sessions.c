/*
 * sessions.c: see sessions.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/sessions.h"

#include <signal.h>
#include <sys/socket.h>

#include "access/xact.h"
#include "consensus/pure/round.h"
#include "common/clock.h"
#include "fence/server/shmem.h"
#include "libpq/libpq-be.h"
#include "replication/logicalworker.h"
#include "fence/server/gate.h"
#include "replication/syncrep.h"
#include "runtime/server/hook.h"
#include "runtime/server/process_kind.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "catalog/pg_authid.h"
#include "pgtools/login.h"
#include "utils/acl.h"

#define END_WAITS_MS 5000 /* for a commit that is still flushing its record */

/* In an entry beside the pid: the client knows that the session can't write. */
#define TOLD 0x80000000u
/* The same: only a switchover ends it. */
#define SPARED 0x40000000u
/* This marks a session that may read data which no longer advances. */
#define ADMINISTERS 0x20000000u
#define MARKS (TOLD | SPARED | ADMINISTERS)

/* The others elect a fifth of an election timeout after the end of the lease, and need a moment for it. */
#define PATIENCE_US_MIN (1200 * HA_US_PER_MS)

/* A primary that takes no writes, and is not about to: its lease is out, or it leads no more. */
static bool
is_fenced(void)
{
	HaGateView view;
	HaVerdictOfGate verdict;

	if (ha_fence_shmem == NULL || RecoveryInProgress())
		return false;
	verdict = ha_gate_look(&view);
	return verdict == HA_GATE_NO_LEASE ||
		(verdict == HA_GATE_CLOSED &&
		 (uint64) ha_clock_boot_us() >= pg_atomic_read_u64(&ha_fence_shmem->majority_until_us));
}

/* ---- Of a backend ---- */

static pg_atomic_uint32 *
entry(void)
{
	return &ha_fence_shmem->in_flight[ha_my_proc_number()].session;
}

static void
leave(int code, Datum arg)
{
	ha_gate_leave(); /* an answer may never have left */
	pg_atomic_write_u32(entry(), 0);
}

static bool
is_silent(void)
{
	HaGateView view;

	return ha_fence_shmem != NULL && ha_gate_read(&view) && view.gate.silent;
}

/*
 * From now on this process can be ended from outside, until it has taken its number away: after its transaction was
 * rolled back, which writes WAL, too. False when a switchover may have counted the processes before this one came.
 */
static bool
enlist(uint32 marks)
{
	on_shmem_exit(leave, (Datum) 0);
	pg_atomic_write_u32(entry(), (uint32) MyProcPid | marks);
	pg_memory_barrier();
	return !is_silent();
}

static void
turn_away(void)
{
	ereport(FATAL,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("this server hands the leadership over to another member"),
			 errhint("Connect again.")));
}

static void see_transaction(XactEvent event, void *arg);

static bool
is_left_behind(void)
{
	static HaStatus status;

	return ha_shmem_status(&status) && ha_status_is_left_behind(&status);
}

static bool
administers(void)
{
	Oid role = get_role_oid(MyProcPort->user_name, true);

	return strcmp(MyProcPort->user_name, HA_LOGIN_BACKUP) == 0 ||
		(OidIsValid(role) &&
		 (has_privs_of_role(role, ROLE_PG_MONITOR) || has_privs_of_role(role, get_role_oid("haops_operator", true))));
}

/*
 * This runs at the end of the login. Before the database is chosen, PostgreSQL would cache the role's memberships
 * without pg_database_owner, for the whole session.
 */
static void
mark_administrator(XactEvent event, void *)
{
	if (event == XACT_EVENT_PRE_COMMIT && IsInitProcessingMode() && administers())
		pg_atomic_fetch_or_u32(entry(), ADMINISTERS);
}

/* libpq tries the next host only after an error that comes before the end of the authentication. */
static void
admit_administrator(void)
{
	if (!administers())
		ereport(FATAL, errcode(ERRCODE_CANNOT_CONNECT_NOW),
				errmsg("this server no longer receives the changes of its cluster"),
				errdetail("Only superusers and members of pg_monitor or haops_operator can connect."),
				errhint("Connect to another member."));
}

void
ha_sessions_begin(void)
{
	bool recovers = RecoveryInProgress();
	uint32 marks = 0;

	if (recovers || is_fenced())
		marks |= TOLD;
	if (recovers && is_left_behind())
	{
		admit_administrator();
		marks |= ADMINISTERS;
	}
	else if (recovers)
		RegisterXactCallback(mark_administrator, NULL);
	if (!enlist(marks) && !recovers)
		turn_away();
	if (recovers && (uint64) ha_clock_boot_us() < pg_atomic_read_u64(&ha_fence_shmem->no_readers_until_us))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("connections are refused until this server has replayed its WAL"), errhint("Connect again.")));
	UnregisterXactCallback(see_transaction, NULL); /* it has nothing to do here, and would cost each commit */
}

void
ha_sessions_begin_sender(void)
{
	if (!enlist(SPARED))
		turn_away();
}

void
ha_sessions_enlist_worker(void)
{
	if (!enlist(SPARED))
		proc_exit(1);
}

void
ha_sessions_see_drop(void)
{
	if (proc_exit_inprogress && is_silent())
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN), errmsg("this server hands the leadership over to another member"),
				 errdetail("The session's temporary objects are left to the next leader's autovacuum.")));
}

static void
on_terminate(SIGNAL_ARGS)
{
	int saved = errno;

	if (MyProc != NULL && MyProc->wait_event_info == WAIT_EVENT_CLIENT_WRITE)
		shutdown(MyProcPort->sock, SHUT_RDWR);
	errno = saved;
	die(HA_SIGNAL_ARGUMENTS);
}

/* A library that the session loads later may wrap this handler, which is safe only if both use pqsignal(). */
void
ha_sessions_make_endable(void)
{
	pqsignal(SIGTERM, on_terminate);
}

/*
 * No hook is called when an autovacuum worker begins. Its first transaction ends before it looks for tables. The same
 * for a subscription's worker, which would confirm changes to its publisher: before it connects.
 */
static void
see_transaction(XactEvent event, void *arg)
{
	static bool seen = false;

	if (seen)
		return;
	seen = true;
	if ((MyBackendType != B_AUTOVAC_WORKER && !IsLogicalWorker()) || ha_fence_shmem == NULL)
		return;
	if (!enlist(0) && event == XACT_EVENT_PRE_COMMIT)
		turn_away();
}

static emit_log_hook_type prev_emit_log_hook = NULL;

/*
 * A session that a switchover ends is told where to go. The client is sent the error as this hook leaves it
 * (EmitErrorReport(), 15 to 19); 069_own_workers.pl watches it.
 */
static void
name_the_next_leader(ErrorData *error)
{
	static HaStatus status;
	const HaMember *next = NULL;

	if (error->elevel == FATAL && error->sqlerrcode == ERRCODE_ADMIN_SHUTDOWN && error->detail == NULL &&
		ha_process_has_connection() && is_silent() && ha_shmem_status(&status))
		next = ha_config_member(&status.config, status.target);
	if (next != NULL)
		error->detail = psprintf("This server hands the leadership over to member \"%s\" at %s, port %u.", next->name,
								 next->sql_host, next->sql_port);
	if (prev_emit_log_hook != NULL)
		prev_emit_log_hook(error);
}

static const char *
show_read_only(void)
{
	return XactReadOnly || (ha_process_has_connection() && is_fenced()) ? "on" : "off";
}

/* The greeting takes its value from here, too (ReportGUCOption(), 15 to 19; 068_clients_move.pl). */
static const char *
show_default_read_only(void)
{
	return DefaultXactReadOnly || (ha_process_has_connection() && is_fenced()) ? "on" : "off";
}

void
ha_sessions_install(void)
{
	*ha_bool_show_hook("transaction_read_only") = show_read_only;
	*ha_bool_show_hook("default_transaction_read_only") = show_default_read_only;
	RegisterXactCallback(see_transaction, NULL);
	HA_HOOK_INSTALL(emit_log_hook, name_the_next_leader, prev_emit_log_hook);
}

/* ---- Of the ha worker ---- */

void
ha_sessions_follow(const HaNode *node)
{
	pg_atomic_write_u64(&ha_fence_shmem->majority_until_us,
						ha_role_leads(node->role) ? (uint64) ha_round_lease(node) : 0);
}

/* Ends the processes that have enlisted, `all` or the clients' that were not told, with their children; how many. */
static int
end_sessions(bool all)
{
	int count = 0;

	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		uint32 session = pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session);

		if (session != 0 && (all || (session & (TOLD | SPARED)) == 0) &&
			kill(-(pid_t) (session & ~MARKS), SIGTERM) == 0)
			count++;
	}
	return count;
}

/*
 * Workers of extensions are not ended, because some would never start again. But their commits would be refused, so
 * what they are writing is cancelled, unless they already wait at the gate. Returns how many still write.
 */
static int
cancel_writers(void)
{
	int count = 0;

	for (int i = 0; i < MaxBackends; i++)
	{
		volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		pid_t pid = proc->pid;

		if (pid != 0 && TransactionIdIsValid(proc->xid) &&
			pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session) == 0 &&
			pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].parked) == 0 && kill(pid, SIGINT) == 0)
			count++;
	}
	return count;
}

bool
ha_sessions_end_all(void)
{
	return end_sessions(true) + cancel_writers() == 0;
}

void
ha_sessions_release_workers(void)
{
	pg_atomic_write_u32(&ha_fence_shmem->stopping, 1);
}

/* ---- Of the maintenance worker ---- */

/* As SyncRepWakeQueue() does it (15 to 19). The fence then finds the lease closed, and acknowledges nothing. */
static void
end_wait_for_standbys(PGPROC *proc)
{
	LWLockAcquire(SyncRepLock, LW_EXCLUSIVE);
	if (proc->syncRepState == SYNC_REP_WAITING)
	{
		ha_leave_sync_queue(proc);
		pg_write_barrier();
		proc->syncRepState = SYNC_REP_WAIT_COMPLETE;
		SetLatch(&proc->procLatch);
	}
	LWLockRelease(SyncRepLock);
}

void
ha_sessions_end_waits(void)
{
	bool commits = true;

	for (int waited_ms = 0; commits && waited_ms < END_WAITS_MS; waited_ms++)
	{
		commits = false;
		for (int i = 0; i < MaxBackends; i++)
		{
			if (ProcGlobal->allProcs[i].pid == 0 || pg_atomic_read_u64(&ha_fence_shmem->in_flight[i].word) == 0 ||
				pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session) != 0)
				continue;
			commits = true;
			if (pg_atomic_read_u32(&ha_fence_shmem->stopping) != 0)
				end_wait_for_standbys(&ProcGlobal->allProcs[i]);
		}
		if (commits)
			(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, 1, PG_WAIT_EXTENSION);
	}
}

/* Of the sessions that were told to be read-only, those that read at this moment, or the others; how many. */
static int
end_readers(bool reading)
{
	int count = 0;

	for (int i = 0; i < MaxBackends; i++)
	{
		volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		uint32 session = pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session);

		if ((session & (TOLD | SPARED)) == TOLD && TransactionIdIsValid(proc->xmin) == reading &&
			!TransactionIdIsValid(proc->xid) && kill(-(pid_t) (session & ~MARKS), SIGTERM) == 0)
			count++;
	}
	return count;
}

/* The readers of a standby stay over its promotion, and would keep the writers out. */
static void
make_room(void)
{
	int wanted = MaxConnections / 10;
	int count;

	if (ha_has_free_procs(ha_reserved_connections() + HA_SESSIONS_FOR_MEMBERS + wanted))
		return;
	count = end_readers(false);
	count += count < wanted ? end_readers(true) : 0;
	if (count > 0)
		ereport(LOG,
				errmsg("pg_haops: terminated %d sessions that began read-only, to free connections for writers", count),
				errdetail("This server now accepts writes, and 90%% of its connections were in use."));
}

/* A pool would keep its sessions for hours. */
static void
end_applications(void)
{
	int count = 0;

	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		uint32 session = pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session);

		if ((session & MARKS) == TOLD && kill(-(pid_t) (session & ~MARKS), SIGTERM) == 0)
			count++;
	}
	if (count > 0)
		ereport(LOG, errmsg("pg_haops: terminated %d sessions, because this server receives no more WAL", count));
}

/* What clients were told on a standby, or without the lease, is over once this server takes writes. */
static void
forget_told(void)
{
	for (uint32 i = 0; i < ha_fence_shmem->in_flight_count; i++)
	{
		uint32 session = pg_atomic_read_u32(&ha_fence_shmem->in_flight[i].session);

		if (session & TOLD)
			(void) pg_atomic_compare_exchange_u32(&ha_fence_shmem->in_flight[i].session, &session, session & ~TOLD);
	}
}

bool
ha_sessions_look(void)
{
	static HaUs since_us = 0;
	static bool ended = false;
	HaGateView view;
	HaUs now_us = ha_clock_boot_us();
	HaUs lease_us = (HaUs) pg_atomic_read_u64(&ha_fence_shmem->lease_until_us);
	HaUs timeout_us = pg_atomic_read_u32(&ha_fence_shmem->election_timeout_ms) * HA_US_PER_MS;
	int count;

	if (RecoveryInProgress() && is_left_behind())
		end_applications();
	if (!is_fenced())
	{
		if (ha_gate_look(&view) == HA_GATE_OPEN)
		{
			make_room();
			forget_told();
		}
		since_us = 0;
		ended = false;
		return false;
	}
	/* An ha worker that was restarted has closed the gate, and may open it again. */
	if (since_us == 0 && ha_gate_look(&view) == HA_GATE_CLOSED)
		since_us = now_us + timeout_us;
	if (since_us == 0)
		since_us = lease_us != 0 ? Min(lease_us, now_us) : now_us;
	if (!ended && now_us - since_us >= Max(timeout_us / 3, PATIENCE_US_MIN))
	{
		ended = true;
		count = end_sessions(false);
		if (count > 0)
			ereport(LOG, errmsg("pg_haops: terminated %d sessions, because another member may be the leader", count),
					errdetail("No majority has answered this server for more than an election timeout."));
	}
	return !ended;
}
