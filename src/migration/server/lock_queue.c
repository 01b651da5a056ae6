/*
 * lock_queue.c: see lock_queue.h.
 */
#include "runtime/server/compat.h"

#include "migration/server/lock_queue.h"

#include <limits.h>
#include <signal.h>

#include "common/clock.h"
#include "migration/server/shmem.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* A client can wait so long twice, for two tables of one migration. That is still less than deadlock_timeout. */
#define PATIENCE_MS 400

/* The application gets at least this time between two attempts. */
#define YIELD_US (1000 * HA_US_PER_MS)

/* A migration has many statements, and only its first one is to wake the worker. */
#define LINGER_US (2000 * HA_US_PER_MS)

#define PASS_EVERY_MS 1
#define LOOK_EVERY_MS 20

/* The lock for which a process waits. Its partition of the lock table is held. */
typedef struct Queue
{
	LOCK *lock;
	LWLock *partition;
} Queue;

typedef struct Holder
{
	const PGPROC *proc;
	LocalTransactionId transaction;
} Holder;

typedef struct Yield
{
	TimestampTz wait_start;	   /* This tells one wait of a session from its next. */
	TimestampTz queued_since;  /* The application has waited behind this attempt since then, */
	TimestampTz blocked_since; /* and since then for a lock that the DDL's transaction holds. */
	HaUs since_us;			   /* 0 = the DDL is trying to get the lock. */
	Holder holder;			   /* This one has outlasted the last attempt. */
} Yield;

static Yield *yields;

/* ---- The lock table ---- */

/* The memory of a lock is never freed, so it can be read before it is known to be the right one. */
static bool
open_queue(const PGPROC *proc, Queue *queue)
{
	LOCKTAG tag;

	queue->lock = *(LOCK *const volatile *) &proc->waitLock;
	if (queue->lock == NULL)
		return false;
	tag = queue->lock->tag;
	queue->partition = LockHashPartitionLock(LockTagHashCode(&tag));
	if (!LWLockConditionalAcquire(queue->partition, LW_EXCLUSIVE))
		return false;
	if (proc->waitLock == queue->lock && memcmp(&tag, &queue->lock->tag, sizeof(tag)) == 0)
		return true;
	LWLockRelease(queue->partition);
	return false;
}

static LOCKMASK
conflicts_of(const Queue *queue, const PGPROC *waiter)
{
	return GetLocksMethodTable(queue->lock)->conflictTab[waiter->waitLockMode];
}

static TimestampTz
wait_start_of(PGPROC *proc)
{
	return (TimestampTz) pg_atomic_read_u64(&proc->waitStart);
}

static bool
is_past_patience(TimestampTz start)
{
	return start != 0 && TimestampDifferenceExceeds(start, GetCurrentTimestamp(), PATIENCE_MS);
}

/* The first wait is remembered, because clients with a short lock_timeout give up one after the other. */
static bool
loses_patience(PGPROC *waiter, TimestampTz *since)
{
	TimestampTz start = wait_start_of(waiter);

	if (start != 0 && (*since == 0 || start < *since))
		*since = start;
	return is_past_patience(*since);
}

static bool
has_pid_of(pg_atomic_uint32 *mark, const PGPROC *proc)
{
	uint32 pid = pg_atomic_read_u32(mark);

	return pid != 0 && pid == (uint32) proc->pid;
}

static bool
is_guarded(const PGPROC *proc)
{
	return has_pid_of(&ha_migration_session(proc)->pid, proc);
}

/* What is known of a wait is forgotten when the session's next one begins. */
static Yield *
yield_of(PGPROC *waiter)
{
	Yield *yield = &yields[waiter - ProcGlobal->allProcs];

	if (yield->wait_start != wait_start_of(waiter))
		*yield = (Yield){.wait_start = wait_start_of(waiter)};
	return yield;
}

/* Other DDL, vacuums and dumps keep their order. Whoever waits for a transaction wants one of its rows. */
static bool
reads_or_writes(const Queue *queue, const PGPROC *waiter)
{
	if (has_pid_of(&ha_migration_session(waiter)->dumping_pid, waiter))
		return false;
	return waiter->waitLockMode <= RowExclusiveLock || queue->lock->tag.locktag_type == LOCKTAG_TRANSACTION;
}

static bool
waits_for_table(const Queue *queue, const PGPROC *ddl)
{
	return queue->lock->tag.locktag_type == LOCKTAG_RELATION && !reads_or_writes(queue, ddl);
}

/* New holders are added at the end of the list. With `only`, no other process counts. */
static Holder
oldest_holder(const Queue *queue, const PGPROC *waiter, const PGPROC *only)
{
	for (PROCLOCK *held = NULL; (held = ha_lock_next_holder(queue->lock, held)) != NULL;)
	{
		const PGPROC *proc = held->tag.myProc;

		if (proc != waiter && (only == NULL || proc == only) && (held->holdMask & conflicts_of(queue, waiter)) != 0)
			return (Holder){proc, ha_local_transaction_of(proc)};
	}
	return (Holder){0};
}

/* ---- Yielding ---- */

static bool
holds_up_application(const Queue *queue, Yield *yield)
{
	for (PGPROC *waiter = NULL; (waiter = ha_lock_next_waiter(queue->lock, waiter)) != NULL;)
	{
		if (reads_or_writes(queue, waiter) && loses_patience(waiter, &yield->queued_since))
			return true;
	}
	return false;
}

/* This does what ProcLockWakeup() does, as if the guarded statements were last in the queue. */
static void
let_pass(const Queue *queue)
{
	LOCKMASK ahead = 0;
	PGPROC *next;

	for (PGPROC *waiter = ha_lock_next_waiter(queue->lock, NULL); waiter != NULL; waiter = next)
	{
		next = ha_lock_next_waiter(queue->lock, waiter);
		if (reads_or_writes(queue, waiter) && (conflicts_of(queue, waiter) & ahead) == 0 &&
			!LockCheckConflicts(GetLocksMethodTable(queue->lock), waiter->waitLockMode, queue->lock,
								waiter->waitProcLock))
		{
			GrantLock(queue->lock, waiter->waitProcLock, waiter->waitLockMode);
			ProcWakeup(waiter, PROC_WAIT_STATUS_OK);
		}
		else if (!is_guarded(waiter))
			ahead |= LOCKBIT_ON(waiter->waitLockMode);
	}
}

/* This function returns whether the statement is yielding. */
static bool
yield_or_try(const Queue *queue, PGPROC *ddl, Yield *yield)
{
	Holder holder = oldest_holder(queue, ddl, NULL);
	bool has_gone = holder.proc != yield->holder.proc || holder.transaction != yield->holder.transaction;
	HaUs now_us = ha_clock_boot_us();

	if (yield->since_us != 0 && has_gone && now_us - yield->since_us > YIELD_US)
	{
		yield->since_us = 0;
		yield->queued_since = 0;
	}
	if (yield->since_us == 0 && holds_up_application(queue, yield))
	{
		yield->since_us = now_us;
		yield->holder = holder;
	}
	if (yield->since_us != 0)
		let_pass(queue);
	return yield->since_us != 0;
}

/* ---- Canceling ---- */

/* This function returns the pid of a reader or writer that waits for what this transaction holds, or 0. */
static int
victim_of(const PGPROC *ddl, Yield *yield)
{
	for (PGPROC *proc = ProcGlobal->allProcs; proc < ProcGlobal->allProcs + ha_shmem_process_count(); proc++)
	{
		Queue queue;
		bool is_victim;

		if (proc->waitLock == NULL || is_guarded(proc) || !open_queue(proc, &queue))
			continue;
		is_victim = reads_or_writes(&queue, proc) && oldest_holder(&queue, proc, ddl).proc != NULL &&
			loses_patience(proc, &yield->blocked_since);
		LWLockRelease(queue.partition);
		if (is_victim)
			return proc->pid;
	}
	return 0;
}

/* PostgreSQL would cancel such a worker after deadlock_timeout, for which the DDL's victims cannot wait. */
static bool
cancels_autovacuum(const Queue *queue, const PGPROC *ddl)
{
	for (PROCLOCK *held = NULL; (held = ha_lock_next_holder(queue->lock, held)) != NULL;)
	{
		const PGPROC *proc = held->tag.myProc;
		uint8 flags = proc->statusFlags & (PROC_IS_AUTOVACUUM | PROC_VACUUM_FOR_WRAPAROUND);

		if (flags == PROC_IS_AUTOVACUUM && (held->holdMask & conflicts_of(queue, ddl)) != 0)
			return kill(proc->pid, SIGINT) == 0;
	}
	return false;
}

/* The statement cannot go on while its queue is held, so the signal cannot hit a later one. */
static void
cancel(PGPROC *ddl, HaGuardedSession *session, int victim)
{
	const PGPROC *blocker;
	Queue queue;

	if (!open_queue(ddl, &queue))
		return;
	blocker = oldest_holder(&queue, ddl, NULL).proc;
	if (blocker == NULL)
		blocker = ha_lock_next_waiter(queue.lock, NULL);
	if (is_guarded(ddl) && is_past_patience(wait_start_of(ddl)) && !cancels_autovacuum(&queue, ddl))
	{
		pg_atomic_write_u32(&session->blocker_pid, blocker->pid);
		pg_atomic_write_u32(&session->victim_pid, victim);
		(void) kill(ddl->pid, SIGINT);
	}
	LWLockRelease(queue.partition);
}

/* ---- Repairs ---- */

/* Unguarded DDL is not ours to change, so the repair is what gives way, as an autovacuum does. */
static bool
must_give_way(const PGPROC *repairer, PGPROC *ddl)
{
	bool is_in_the_way;
	bool has_queue;
	Queue queue;

	if (ddl->waitLock == NULL || is_guarded(ddl) || ha_migration_is_repairing(ddl) || !open_queue(ddl, &queue))
		return false;
	is_in_the_way = waits_for_table(&queue, ddl) && is_past_patience(wait_start_of(ddl)) &&
		oldest_holder(&queue, ddl, repairer).proc != NULL;
	has_queue = is_in_the_way && holds_up_application(&queue, yield_of(ddl));
	LWLockRelease(queue.partition);
	return has_queue || (is_in_the_way && victim_of(ddl, yield_of(ddl)) != 0);
}

static void
cancel_repair(uint32 worker_pid, const PGPROC *ddl)
{
	for (PGPROC *proc = ProcGlobal->allProcs; proc < ProcGlobal->allProcs + ha_shmem_process_count(); proc++)
	{
		if ((uint32) proc->pid == worker_pid)
			ha_migration_cancel_repair(proc, ddl->pid);
	}
}

static void
serve_repairer(const PGPROC *repairer)
{
	for (PGPROC *ddl = ProcGlobal->allProcs; ddl < ProcGlobal->allProcs + ha_shmem_process_count(); ddl++)
	{
		if (must_give_way(repairer, ddl))
			cancel_repair(pg_atomic_read_u32(&ha_migration_session(repairer)->worker_pid), ddl);
	}
}

/* ---- All marked sessions ---- */

/* This function returns whether it is to be called again at once. */
static bool
serve_guarded(PGPROC *ddl)
{
	HaGuardedSession *session = ha_migration_session(ddl);
	bool is_yielding = false;
	bool wants_table;
	Queue queue;
	int victim;

	if (!open_queue(ddl, &queue))
		return ddl->waitLock != NULL;
	wants_table = waits_for_table(&queue, ddl);
	if (wants_table)
		is_yielding = yield_or_try(&queue, ddl, yield_of(ddl));
	LWLockRelease(queue.partition);
	if (!wants_table || !is_past_patience(wait_start_of(ddl)) || pg_atomic_read_u32(&session->victim_pid) != 0)
		return is_yielding;
	victim = victim_of(ddl, yield_of(ddl));
	if (victim != 0)
		cancel(ddl, session, victim);
	return is_yielding;
}

int
ha_lock_queue_serve(void)
{
	static HaUs watch_until_us;
	HaUs now_us = ha_clock_boot_us();
	bool is_urgent = false;

	/* The flag is cleared before the last look, so a session that this look misses will set the latch. */
	if (now_us > watch_until_us)
		(void) pg_atomic_exchange_u32(&ha_migration_shmem->is_watched, false);
	for (PGPROC *proc = ProcGlobal->allProcs; proc < ProcGlobal->allProcs + ha_shmem_process_count(); proc++)
	{
		if (!is_guarded(proc) && !ha_migration_is_repairing(proc))
			continue;
		if (yields == NULL)
			yields = MemoryContextAllocZero(TopMemoryContext, sizeof(Yield) * ha_shmem_process_count());
		watch_until_us = now_us + LINGER_US;
		if (is_guarded(proc))
			is_urgent |= serve_guarded(proc);
		if (ha_migration_is_repairing(proc))
			serve_repairer(proc);
	}
	if (now_us > watch_until_us)
		return INT_MAX;
	pg_atomic_write_u32(&ha_migration_shmem->is_watched, true);
	if (is_urgent)
		return PASS_EVERY_MS;
	return LOOK_EVERY_MS;
}
