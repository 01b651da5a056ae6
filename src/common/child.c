/*
 * child.c: see child.h.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/signals.h"

#define STOP_TURN_MS 2

/* ---- In the child, between fork and exec: only what is safe there ---- */

static void
give_up(const char *why)
{
	(void) !write(STDERR_FILENO, why, strlen(why));
	_exit(127);
}

static void
become(const HaChildOptions *options, int output, pid_t parent)
{
	int input = options->input >= 0 ? options->input : open("/dev/null", O_RDONLY);

	setpgid(0, 0);
	if (input < 0 || dup2(input, STDIN_FILENO) < 0 || dup2(output, STDOUT_FILENO) < 0 ||
		dup2(options->errors >= 0 ? options->errors : output, STDERR_FILENO) < 0)
		_exit(127);
	if (options->input_is_lifeline &&
		(fcntl(STDIN_FILENO, F_SETOWN, -getpid()) != 0 || fcntl(STDIN_FILENO, F_SETSIG, SIGTERM) != 0 ||
		 fcntl(STDIN_FILENO, F_SETFL, O_ASYNC) != 0))
		_exit(127);
	ha_process_before_exec(false);
	if (options->parent_death_signal == 0)
		alarm((unsigned) ((options->limit_us + options->grace_us + HA_SECOND_US - 1) / HA_SECOND_US) + 1);
	else
	{
		signal(SIGHUP, SIG_IGN);
		prctl(PR_SET_PDEATHSIG, options->parent_death_signal);
		if (getppid() != parent)
			_exit(127);
	}
	if ((options->directory != NULL && chdir(options->directory) != 0) ||
		(options->cell != NULL && !ha_cell_enter(options->cell)))
		give_up(strerror(errno));
	execve(options->argv[0], options->argv, options->environment);
	give_up(errno == ENOENT		? "the program or its interpreter does not exist" :
				errno == EACCES ? "no permission to execute the program" :
								  strerror(errno));
}

/* ---- In the parent ---- */

bool
ha_child_spawn(HaChild *child, const HaChildOptions *options, HaNow now)
{
	sigset_t all, before;
	int output[2] = {-1, options->output};
	pid_t parent = getpid();
	pid_t pid;
	int saved;

	assert(options->limit_us > 0 || options->parent_death_signal != 0);
	*child = (HaChild){.output_fd = -1,
					   .began_us = now.mono_us,
					   .grace_us = options->grace_us,
					   .ends_group = options->ends_group};
	if (options->output < 0 && pipe2(output, O_CLOEXEC) != 0)
		return false;
	fflush(NULL);
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before); /* none of our handlers may run in the child */
	pid = fork();
	if (pid == 0)
		become(options, output[1], parent);
	saved = errno;
	sigprocmask(SIG_SETMASK, &before, NULL);
	if (output[0] >= 0)
	{
		close(output[1]);
		(void) (pid < 0 ? close(output[0]) : fcntl(output[0], F_SETFL, O_NONBLOCK));
	}
	errno = saved;
	if (pid < 0)
		return false;
	setpgid(pid, pid); /* as the child does: whoever comes first */
	child->pid = pid;
	child->output_fd = output[0];
	child->deadline_us = options->limit_us > 0 ? now.mono_us + options->limit_us : HA_US_NEVER;
	return true;
}

bool
ha_child_start(HaChild *child, char *const argv[], char *const environment[], uint32_t limit_ms, HaNow now)
{
	const HaChildOptions options = {argv,
									environment,
									HA_CHILD_DEFAULT_FD,
									HA_CHILD_DEFAULT_FD,
									HA_CHILD_DEFAULT_FD,
									.limit_us = (HaUs) limit_ms * HA_US_PER_MS,
									.grace_us = HA_CHILD_GRACE_US};

	return ha_child_spawn(child, &options, now);
}

bool
ha_child_keep(HaChild *child, char *const argv[], char *const environment[], int input, HaNow now)
{
	const HaChildOptions options =
		{argv, environment, input, HA_CHILD_DEFAULT_FD, HA_CHILD_DEFAULT_FD, .parent_death_signal = SIGKILL};

	return ha_child_spawn(child, &options, now);
}

static void
read_output(HaChild *child)
{
	char bytes[4096];
	ssize_t count;

	while (child->output_fd >= 0 && (count = read(child->output_fd, bytes, sizeof(bytes))) > 0)
	{
		size_t room = sizeof(child->output) - child->output_bytes;
		size_t kept = (size_t) count < room ? (size_t) count : room;

		memcpy(child->output + child->output_bytes, bytes, kept);
		child->output_bytes += kept;
	}
}

/* Signals the whole group, unless it is gone. */
static void
signal_group(const HaChild *child, int number)
{
	assert(child->pid > 1);
	if (kill(-child->pid, number) != 0)
		kill(child->pid, number);
}

/* The group is killed before its leader is reaped: until then its number can't be anybody else's. */
static bool
reap(HaChild *child, HaNow now)
{
	siginfo_t info = {0};
	bool found = waitid(P_PID, (id_t) child->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
	bool signalled = found && info.si_code != CLD_EXITED;

	if (found ? info.si_pid == 0 : errno != ECHILD)
		return false;
	if (child->terminated || child->ends_group)
		kill(-child->pid, SIGKILL);
	waitpid(child->pid, NULL, WNOHANG);
	read_output(child);
	if (child->output_fd >= 0)
		close(child->output_fd);
	child->output_fd = -1;
	child->exit_code = signalled ? -1 : info.si_status;
	child->signal = signalled ? info.si_status : 0;
	child->took_us = now.mono_us - child->began_us;
	child->pid = 0;
	return true;
}

bool
ha_child_serve(HaChild *child, HaNow now)
{
	if (child->pid == 0)
		return false;
	read_output(child);
	if (reap(child, now))
		return true;
	if (!child->killed && now.mono_us >= child->deadline_us)
	{
		signal_group(child, child->terminated ? SIGKILL : SIGTERM);
		child->killed = child->terminated;
		child->terminated = true;
		child->deadline_us = now.mono_us + child->grace_us;
	}
	return false;
}

static void
await_end(HaChild *child, HaUs grace_us)
{
	child->terminated = true;
	child->deadline_us = ha_clock_now().mono_us + grace_us;
	while (!ha_child_serve(child, ha_clock_now()))
		poll(&(struct pollfd){child->output_fd, POLLIN, 0}, 1, STOP_TURN_MS);
}

void
ha_child_stop(HaChild *child, HaUs grace_us)
{
	if (child->pid == 0)
		return;
	signal_group(child, SIGTERM);
	await_end(child, grace_us);
}

void
ha_child_shut_down(HaChild *child, int number, HaUs grace_us)
{
	if (child->pid == 0)
		return;
	kill(child->pid, number);
	await_end(child, grace_us);
}
