/*
 * signals.c: see signals.h.
 */
#include "common/signals.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/clock.h"

static int signals_fd = -1;
static bool signalled;

int
ha_signals_fd(void)
{
	return signals_fd;
}

static void
fill_caught(sigset_t *set)
{
	sigemptyset(set);
	sigaddset(set, SIGINT);
	sigaddset(set, SIGTERM);
	sigaddset(set, SIGQUIT);
	sigaddset(set, SIGHUP);
	sigaddset(set, SIGUSR1); /* pg_ctl logrotate, when this process was a postmaster */
}

bool
ha_process_hold_signals(void)
{
	sigset_t set;

	fill_caught(&set);
	signal(SIGPIPE, SIG_IGN);
	return sigprocmask(SIG_BLOCK, &set, NULL) == 0;
}

bool
ha_process_catch_signals(void)
{
	sigset_t set;

	if (!ha_process_hold_signals())
		return false;
	fill_caught(&set);
	signals_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	return signals_fd >= 0;
}

bool
ha_process_interrupted(void)
{
	struct signalfd_siginfo info;

	while (signals_fd >= 0 && read(signals_fd, &info, sizeof(info)) == (ssize_t) sizeof(info))
	{
		if (info.ssi_signo != SIGHUP && info.ssi_signo != SIGUSR1)
			signalled = true;
	}
	return signalled;
}

void
ha_process_clear_interrupt(void)
{
	signalled = false;
}

bool
ha_process_pause(HaUs us)
{
	HaUs until_us = ha_clock_now().mono_us + us;

	for (;;)
	{
		struct pollfd wait = {signals_fd, POLLIN, 0};
		HaUs left_us = until_us - ha_clock_now().mono_us;

		if (ha_process_interrupted())
			return false;
		if (left_us <= 0)
			return true;
		poll(&wait, 1, (int) ((left_us + 999) / 1000 > 1000 ? 1000 : (left_us + 999) / 1000));
	}
}

/* ---- In the child, between fork and exec ---- */

void
ha_process_close_from(int first)
{
	long last = sysconf(_SC_OPEN_MAX);

#ifdef SYS_close_range
	if (syscall(SYS_close_range, (unsigned) first, ~0U, 0) == 0)
		return;
#endif
	for (int fd = first; fd < last && fd < 65536; fd++)
		close(fd);
}

void
ha_process_before_exec(bool hold)
{
	struct sigaction normal = {.sa_handler = SIG_DFL};
	struct sigaction ignored = {.sa_handler = SIG_IGN};
	sigset_t held;

	sigemptyset(&held);
	if (hold)
		fill_caught(&held);
	sigprocmask(SIG_BLOCK, &held, NULL);
	for (int number = 1; number < NSIG; number++)
	{
		/* One that waits is forgotten, or it would end the process below. */
		if (!sigismember(&held, number))
			sigaction(number, &ignored, NULL);
		sigaction(number, &normal, NULL);
	}
	sigprocmask(SIG_SETMASK, &held, NULL);
	ha_process_close_from(STDERR_FILENO + 1);
	signals_fd = -1;
}
