/*
 * worker_sender.c: the sender worker. It has notifications sent by its helper (notifier.h), runs the operator's
 * hooks, and keeps the web process (web.h) and the agent for the poolers (agent_process.h) running. It also looks after
 * the queues of guarded DDL (lock_queue.h).
 *
 * It holds no lock and no snapshot, has no database connection, and runs on standbys and during recovery, too. No lease
 * and no failover depends on it. It ends within five seconds, or after on_demote if the postmaster was killed.
 *
 * The loop: read what changed in shared memory, serve the hooks and the channels, then wait for a latch, a socket or
 * the time that one of them returned.
 */
#include "runtime/server/workers.h"

#include <signal.h>
#include <unistd.h>

#include "cluster/server/observe.h"
#include "common/clock.h"
#include "jobs/server/scheduler.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "cluster/server/hooks.h"
#include "migration/server/lock_queue.h"
#include "notify/server/sender.h"
#include "notify/server/standalone.h"
#include "pooler/server/agent_process.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/shmem.h"
#include "web/server/web.h"
#include "storage/ipc.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "runtime/server/server_name.h"

/* Longest time between two turns; changes set the latch. */
#define REST_MS 1000

/* How long hooks may still run when the server stops. */
#define STOP_MS 3500

/* Copies from shared memory; too large for the stack. */
static HaStatus status;
static HaEventList events;

static volatile sig_atomic_t crashed = false;

static void
child_ended(SIGNAL_ARGS)
{
	int save_errno = errno;

	SetLatch(MyLatch);
	errno = save_errno;
}

/* A crash or an immediate shutdown. The server may not come back, so on_demote can't wait for the next start. */
static void
on_sigquit(SIGNAL_ARGS)
{
	int save_errno = errno;

	if (!ha_hooks_need_stop())
		_exit(2);
	crashed = true;
	SetLatch(MyLatch);
	errno = save_errno;
}

/* ---- Turns ---- */

/* The name of the cluster for people; without one, that of the machine. */
static const char *
cluster_text(void)
{
	if (ha_preflight_member)
		return cluster_name;
	return ha_server_name();
}

/* One turn; returns the milliseconds until the next one at the latest. */
static int
turn(void)
{
	static uint64 changes_seen = 0;
	uint64 changes = pg_atomic_read_u64(&ha_shmem->changes);
	HaNow now = ha_clock_now();
	HaEventLog log;
	int wait_ms = REST_MS;
	int next_ms;

	ha_scheduler_report_lack();
	ha_tasks_report_unalerted();
	next_ms = ha_web_serve(now);
	if (next_ms >= 0)
		wait_ms = Min(wait_ms, next_ms);
	if (!ha_preflight_member)
	{
		next_ms = ha_standalone_turn(cluster_text(), now);
		return Min(wait_ms, next_ms);
	}
	if (!ha_shmem_status(&status))
		return wait_ms;
	if (changes != changes_seen && ha_shmem_events(&events))
		changes_seen = changes;
	log.count = events.count;
	log.record = events.record;
	log.channel = NULL;

	next_ms = ha_agent_process_serve(now);
	wait_ms = Min(wait_ms, next_ms);
	ha_hooks_look(&status, log, cluster_text());
	ha_hooks_serve(now);
	ha_observe_cluster(&status, log, now);
	ha_web_announce(&status, log, now);
	wait_ms = Min(wait_ms, ha_sender_serve(&status, log, cluster_text(), now));
	next_ms = ha_hooks_wait_ms();
	if (next_ms >= 0)
		wait_ms = Min(wait_ms, next_ms);
	return wait_ms;
}

static void
stop(void)
{
	if (!crashed)
		ha_sender_stop();
	ha_hooks_stop(STOP_MS);
	if (crashed)
		_exit(2);
	proc_exit(1);
}

/* The queues of locks may need a look every millisecond, which is too often for a whole turn. */
static void
rest(WaitEventSet *set, int wait_ms)
{
	HaUs until_us = ha_clock_boot_us() + wait_ms * HA_US_PER_MS;
	WaitEvent event;

	for (int queue_ms; (queue_ms = ha_lock_queue_serve()) < wait_ms;)
	{
		if (WaitEventSetWait(set, queue_ms, &event, 1, PG_WAIT_EXTENSION) > 0)
			return;
		wait_ms = (int) Max((until_us - ha_clock_boot_us()) / HA_US_PER_MS, 0);
	}
	(void) WaitEventSetWait(set, wait_ms, &event, 1, PG_WAIT_EXTENSION);
}

static void
loop(WaitEventSet *set)
{
	MemoryContext per_turn = AllocSetContextCreate(TopMemoryContext, "pg_haops sender turn", ALLOCSET_DEFAULT_SIZES);

	MemoryContextSwitchTo(per_turn);
	for (;;)
	{
		rest(set, turn());
		ResetLatch(MyLatch);
		if (crashed)
			stop();
		if (!PostmasterIsAlive())
		{
			if (ha_hooks_need_stop())
				ha_web_stop();
			ha_hooks_exit_orphaned();
		}
		if (ShutdownRequestPending)
			stop();
		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			ha_sender_reload();
		}
		MemoryContextReset(per_turn);
	}
}

void
ha_worker_sender_main(Datum arg)
{
	WaitEventSet *set;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	pqsignal(SIGQUIT, on_sigquit);
	pqsignal(SIGCHLD, child_ended);
	BackgroundWorkerUnblockSignals();

	ha_shmem_attach(&ha_shmem->sender_proc);
	ha_sender_start((uint64_t) MyProcPid ^ (uint64_t) ha_clock_wall_us());
	ha_hooks_start();

	set = ha_wait_set_create(3);
	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(set, WL_POSTMASTER_DEATH, PGINVALID_SOCKET, NULL, NULL);
	AddWaitEventToSet(set, WL_SOCKET_READABLE, ha_sender_fd(), NULL, NULL);
	loop(set);
}
