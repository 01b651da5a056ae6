/*
 * walsender_drain.c: see walsender_drain.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/walsender_drain.h"

#include <signal.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "fence/server/shmem.h"
#include "libpq/libpq.h"
#include "replication/walsender_private.h"
#include "fence/server/gate.h"

/* The server cannot restart meanwhile. A standby that needs longer waits for the leader's recovery instead. */
#define DRAIN_US (1000 * HA_US_PER_MS)
#define BACKENDS_END_US (100 * HA_US_PER_MS) /* after a crash; the ha worker may be the process that crashed */
#define POLL_NS (2L * 1000 * 1000)

static struct sigaction quickdie_action; /* PostgreSQL's own handlers */
static struct sigaction death_action;
static int death_signal; /* the kernel sends it when the postmaster dies, and so does the timer */
static timer_t poll_timer;
static volatile sig_atomic_t crashed = false;
static HaUs deadline_us = 0;

/* Takes no lock: it runs in a signal handler, and the holder may be dead. */
static bool
has_commits_to_send(void)
{
	const volatile WalSnd *self = MyWalSnd;
	bool backends_ended = crashed && ha_clock_boot_us() >= deadline_us - DRAIN_US + BACKENDS_END_US;
	HaGateView view;

	if (self == NULL || self->state == WALSNDSTATE_STARTUP || !ha_gate_read(&view) ||
		(HaUs) pg_atomic_read_u64(&ha_fence_shmem->permits_until_us) < ha_clock_boot_us())
		return false;

	/* A standby has every commit already, unless some may be relaxed. */
	if (ha_gate_waits(&view.gate) && ha_sync_binds_all(&view.gate.rule[0]) &&
		ha_sync_binds_all(&view.gate.rule[view.gate.rule_count - 1]))
		return false;

	/* Until the ha worker has closed and drained the gate, more commits can be acknowledged. */
	if (!backends_ended && (view.gate.open || pg_atomic_read_u64(&ha_fence_shmem->permits_from) < view.generation))
		return true;
	return self->flush < ha_gate_commit_lsn();
}

/* Returning from here lets the sender's ordinary loop go on. */
static void
on_signal(int number, siginfo_t *info, void *context)
{
	const struct itimerspec poll = {.it_interval.tv_nsec = POLL_NS, .it_value.tv_nsec = POLL_NS};
	int saved = errno;

	if (number == SIGQUIT)
		crashed = true;
	else
		ha_call_handler(&death_action, number, info, context);
	if (deadline_us == 0 && (crashed || getppid() != PostmasterPid))
		deadline_us = ha_clock_boot_us() + (timer_settime(poll_timer, 0, &poll, NULL) == 0 ? DRAIN_US : 0);
	if (deadline_us != 0 && (ha_clock_boot_us() >= deadline_us || !has_commits_to_send()))
	{
		if (crashed)
			ha_call_handler(&quickdie_action, SIGQUIT, info, context);

		/* Orphaned backends still run, so this process must release its locks. */
		timer_settime(poll_timer, 0, &(struct itimerspec){0}, NULL);
		raise(SIGTERM);
	}
	errno = saved;
}

/* The sender exits when its wait set reports the postmaster's death (WalSndWait(), 15 to 19). */
static void
stop_watching_postmaster(void)
{
	WaitEventSet *set = ha_wait_set_create(2);

	StaticAssertStmt(FeBeWaitSetSocketPos == 0 && FeBeWaitSetLatchPos == 1, "the events keep their positions");
	AddWaitEventToSet(set, WL_SOCKET_WRITEABLE, MyProcPort->sock, NULL, NULL);
	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	FreeWaitEventSet(FeBeWaitSet);
	FeBeWaitSet = set;
}

void
ha_walsender_drain_install(void)
{
	struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL};

	if (prctl(PR_GET_PDEATHSIG, &death_signal) != 0 || death_signal == 0)
		return;
	event.sigev_signo = death_signal;
	if (timer_create(CLOCK_MONOTONIC, &event, &poll_timer) != 0)
		return;
	sigfillset(&action.sa_mask);
	sigaction(SIGQUIT, NULL, &quickdie_action);
	sigaction(death_signal, NULL, &death_action);
	sigaction(death_signal, &action, NULL);
	sigaction(SIGQUIT, &action, NULL);
	if (getppid() == PostmasterPid)
		stop_watching_postmaster();
}
