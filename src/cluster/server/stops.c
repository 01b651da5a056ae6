/*
 * stops.c: see stops.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/stops.h"

#include <signal.h>
#include <time.h>

#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/wait_event.h"

/*
 * At its end the server waits for its archiver, when the ha worker has left. An archive_command that hangs would keep
 * the member away for ever; what it was to archive is archived by the leader, too, or not wanted (R39).
 */
#define PATIENCE_S 15

static struct sigaction usual[NSIG]; /* PostgreSQL's own handlers */
static volatile sig_atomic_t asked = false;
static timer_t patience; /* gone when the postmaster becomes another program */
static bool has_patience = false;

/* See stops.h for SIGTERM. */
static void
stop(int number, siginfo_t *info, void *context)
{
	int how = number == SIGTERM ? SIGINT : number;

	asked = true;
	ha_call_handler(&usual[how], how, info, context);
}

static void
stop_to_rejoin(int number, siginfo_t *info, void *context)
{
	int how = info->si_value.sival_int;

	if ((info->si_code != SI_QUEUE && info->si_code != SI_TIMER) || (how != SIGINT && how != SIGQUIT))
		return;
	if (how == SIGINT && has_patience)
		timer_settime(patience, 0, &(struct itimerspec){.it_value.tv_sec = PATIENCE_S}, NULL);
	ha_call_handler(&usual[how], how, info, context);
}

/* With flags and mask of PostgreSQL's own: before 16 its handlers rely on it that no other signal interrupts them. */
void
ha_stops_install(void)
{
	const int stops[] = {SIGTERM, SIGINT, SIGQUIT};
	static bool installed = false;
	struct sigaction action;

	if (installed)
		return;
	installed = true;
	for (size_t i = 0; i < lengthof(stops); i++)
	{
		sigaction(stops[i], NULL, &usual[stops[i]]);
		action = usual[stops[i]];
		action.sa_sigaction = stop;
		action.sa_flags |= SA_SIGINFO;
		sigaction(stops[i], &action, NULL);
	}
	has_patience = timer_create(CLOCK_MONOTONIC,
								&(struct sigevent){.sigev_notify = SIGEV_SIGNAL,
												   .sigev_signo = SIGUSR2,
												   .sigev_value.sival_int = SIGQUIT},
								&patience) == 0;
	action.sa_sigaction = stop_to_rejoin;
	sigaction(SIGUSR2, &action, NULL);
}

bool
ha_stops_asked(void)
{
	return asked;
}

/*
 * A checkpointer that still waits for the archive_cleanup_command of its time as a standby ignores SIGQUIT (system(),
 * 15 to 19), and would write a checkpoint behind the switchover. 069_own_workers.pl watches it.
 */
static void
end_deaf_checkpointer(void)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		pid_t pid = proc->pid;

		if (pid != 0 && proc->wait_event_info == WAIT_EVENT_ARCHIVE_CLEANUP_COMMAND)
			kill(-pid, SIGKILL);
	}
}

void
ha_stops_to_rejoin(int how)
{
	if (how == SIGQUIT)
		end_deaf_checkpointer();
	sigqueue(PostmasterPid, SIGUSR2, (union sigval){.sival_int = how});
}
