/*
 * process.c: see process.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fault.h"
#include "common/process.h"

#define GRACE_US (2000 * HA_US_PER_MS)
#define ASK_AGAIN_US (2000 * HA_US_PER_MS)

/* How soon an end is noticed: while there may be output, and after it was closed. */
#define TURN_MS 50
#define TURN_CLOSED_MS 2
#define ENVIRONMENT_MAX 512

extern char **environ;

/* ---- Output, line by line ---- */

typedef struct Lines
{
	int fd; /* -1 = closed */
	void (*hear)(void *self, const char *line);
	void *self;
	HaProcessEnd *end;
	size_t used;
	char line[HA_PROCESS_LINE_MAX];
} Lines;

/* Keeps the last lines: what does not fit pushes out what was there. */
static void
keep_tail(HaProcessEnd *end, const char *line)
{
	size_t have = strlen(end->tail);
	int more = (int) strnlen(line, sizeof(end->tail) / 2);

	if (have + (size_t) more + 3 > sizeof(end->tail))
		have = 0;
	snprintf(end->tail + have, sizeof(end->tail) - have, "%s%.*s", have > 0 ? "; " : "", more, line);
	ha_fault_clean(end->tail);
}

static void
end_line(Lines *lines)
{
	if (lines->used == 0)
		return;
	lines->line[lines->used] = '\0';
	lines->used = 0;
	keep_tail(lines->end, lines->line);
	if (lines->hear != NULL)
		lines->hear(lines->self, lines->line);
}

/* What is there now; closed at its end. */
static void
read_lines(Lines *lines)
{
	char bytes[4096];
	ssize_t count = -1;

	if (lines->fd < 0)
		return;
	while ((count = read(lines->fd, bytes, sizeof(bytes))) > 0)
	{
		for (ssize_t i = 0; i < count; i++)
		{
			if (bytes[i] == '\n' || bytes[i] == '\r')
				end_line(lines);
			else if (lines->used < sizeof(lines->line) - 1)
				lines->line[lines->used++] = bytes[i] == '\0' ? '?' : bytes[i];
		}
	}
	if (count < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	close(lines->fd);
	lines->fd = -1;
}

/* The last of it: what a process that was left behind writes later is nobody's. */
static void
finish_lines(Lines *lines)
{
	read_lines(lines);
	end_line(lines);
	if (lines->fd >= 0)
		close(lines->fd);
	lines->fd = -1;
}

/* ---- In the parent ---- */

/* Does the job set this variable itself? */
static bool
is_set_by(const HaProcessJob *job, const char *variable)
{
	size_t length = strcspn(variable, "=") + 1;

	for (size_t i = 0; job->environment != NULL && job->environment[i] != NULL; i++)
	{
		if (strncmp(job->environment[i], variable, length) == 0)
			return true;
	}
	return false;
}

/* Ours, mostly without PG... and with LC_ALL=C, and what the job adds. */
static void
make_environment(const HaProcessJob *job, char *environment[ENVIRONMENT_MAX])
{
	static char locale[] = "LC_ALL=C";
	size_t count = 0;

	for (size_t i = 0; environ[i] != NULL && count < ENVIRONMENT_MAX / 2; i++)
	{
		if (job->keep_environment ? !is_set_by(job, environ[i]) :
									strncmp(environ[i], "PG", 2) != 0 && strncmp(environ[i], "LC_ALL=", 7) != 0 &&
					strncmp(environ[i], "LANGUAGE=", 9) != 0)
			environment[count++] = environ[i];
	}
	if (!job->keep_environment)
		environment[count++] = locale;
	for (size_t i = 0; job->environment != NULL && job->environment[i] != NULL && count < ENVIRONMENT_MAX - 1; i++)
		environment[count++] = (char *) job->environment[i];
	environment[count] = NULL;
}

/* A memory file takes any text without a second process. */
static int
open_input(const char *text)
{
	size_t length;
	int fd;

	if (text == NULL)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	length = strlen(text);
	fd = memfd_create("input", MFD_CLOEXEC);
	if (fd >= 0 && (write(fd, text, length) != (ssize_t) length || lseek(fd, 0, SEEK_SET) != 0))
	{
		close(fd);
		fd = -1;
	}
	return fd;
}

/* A pipe: the end to be read does not block. */
static bool
open_pipe(int ends[2])
{
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	fcntl(ends[0], F_SETFL, O_NONBLOCK);
	return true;
}

bool
ha_process_spawn(const HaProcessJob *job, int output, int errors, HaChild *child)
{
	char *environment[ENVIRONMENT_MAX];
	const HaChildOptions options = {.argv = (char *const *) job->argv,
									.environment = environment,
									.input = job->lifeline > 0 ? dup(job->lifeline) : open_input(job->input),
									.output = output,
									.errors = errors,
									.directory = job->directory,
									.cell = job->cell,
									.limit_us = job->limit_us,
									.grace_us = GRACE_US,
									.ends_group = job->limit_us == 0,
									.input_is_lifeline = job->lifeline > 0,
									.parent_death_signal = SIGTERM};
	bool started;

	if (options.input < 0)
		return false;
	make_environment(job, environment);
	started = ha_child_spawn(child, &options, ha_clock_now());
	close(options.input);
	return started;
}

static bool
start(const HaProcessJob *job, Lines *output, Lines *errors, HaChild *child)
{
	int out[2] = {-1, -1};
	int err[2] = {-1, HA_CHILD_DEFAULT_FD};
	bool started = open_pipe(out) && (!job->errors_apart || open_pipe(err)) &&
		ha_process_spawn(job, out[1], err[1], child);

	if (out[1] >= 0)
		close(out[1]);
	if (err[1] >= 0)
		close(err[1]);
	output->fd = out[0];
	errors->fd = err[0];
	return started;
}

/* Reads and waits until it has ended. To give it up, its deadline is moved to now. */
static void
await_end(const HaProcessJob *job, HaChild *child, Lines *output, Lines *errors, HaProcessEnd *end)
{
	HaUs ask_us = child->began_us + ASK_AGAIN_US;

	while (!ha_child_serve(child, ha_clock_now()))
	{
		struct pollfd wait[3] = {{output->fd, POLLIN, 0},
								 {errors->fd, POLLIN, 0},
								 {child->terminated ? -1 : ha_signals_fd(), POLLIN, 0}};

		if (!child->terminated && job->go_on != NULL && ha_clock_now().mono_us >= ask_us)
		{
			end->given_up = !job->go_on(job->self);
			ask_us = ha_clock_now().mono_us + ASK_AGAIN_US;
		}
		end->interrupted |= !child->terminated && ha_process_interrupted();
		if (!child->terminated && (end->given_up || end->interrupted))
			child->deadline_us = 0;
		else
			poll(wait, 3, output->fd >= 0 || errors->fd >= 0 ? TURN_MS : TURN_CLOSED_MS);
		read_lines(output);
		read_lines(errors);
	}
	end->timed_out = child->terminated && !end->given_up && !end->interrupted;
	end->exit_code = child->exit_code;
	end->signal = child->signal;
}

bool
ha_process_run(const HaProcessJob *job, HaProcessEnd *end)
{
	Lines output = {.fd = -1, .hear = job->line, .self = job->self, .end = end};
	Lines errors = {.fd = -1, .end = end};
	HaChild child;

	assert(job->argv[0][0] == '/' && job->limit_us > 0);
	*end = (HaProcessEnd){.exit_code = -1};
	if (start(job, &output, &errors, &child))
		await_end(job, &child, &output, &errors, end);
	else
		snprintf(end->tail, sizeof(end->tail), "%s", strerror(errno));
	finish_lines(&output);
	finish_lines(&errors);
	return end->exit_code == 0 && !end->timed_out && !end->given_up && !end->interrupted;
}

HaPath
ha_process_end_text(const HaProcessEnd *end)
{
	const char *colon = end->tail[0] != '\0' ? ": " : "";

	if (end->interrupted)
		return ha_path("was interrupted");
	if (end->given_up)
		return ha_path("was canceled%s%s", colon, end->tail);
	if (end->timed_out)
		return ha_path("timed out and was terminated%s%s", colon, end->tail);
	if (end->signal != 0)
		return ha_path("was terminated by signal %d%s%s", end->signal, colon, end->tail);
	return ha_path("exited with code %d%s%s", end->exit_code, colon, end->tail);
}

/* ---- Other processes ---- */

bool
ha_process_alive(pid_t pid)
{
	char path[64];
	char bytes[512];
	const char *after;
	ssize_t count;
	int fd;

	if (pid <= 0 || (kill(pid, 0) != 0 && errno != EPERM))
		return false;
	snprintf(path, sizeof(path), "/proc/%d/stat", (int) pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno != ENOENT;
	count = read(fd, bytes, sizeof(bytes) - 1);
	close(fd);
	if (count <= 0)
		return false;
	bytes[count] = '\0';
	after = strrchr(bytes, ')'); /* the state comes after the name, which may hold anything */
	return after == NULL || after[1] == '\0' || (after[2] != 'Z' && after[2] != 'X');
}

bool
ha_process_run_group(HaProcessJob job, HaProcessEnd *end)
{
	int lifeline[2];
	bool ok;

	if (pipe2(lifeline, O_CLOEXEC) != 0)
		return false;
	job.lifeline = lifeline[0];
	ok = ha_process_run(&job, end);
	close(lifeline[0]);
	close(lifeline[1]);
	return ok;
}
