/*
 * helper.c: see helper.h.
 */
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/helper.h"
#include "common/pure/text.h"

#define PAUSE_FIRST_US (100 * HA_US_PER_MS)
#define PAUSE_MAX_US (60 * 1000 * HA_US_PER_MS)
#define READER_PAUSE_MAX_US (1000 * HA_US_PER_MS) /* a load balancer waits for it */

extern char **environ;

void
ha_helper_init_reader(HaHelper *helper, const char *program, const char *command, int input)
{
	*helper = (HaHelper){.program = program,
						 .command = command,
						 .input = input,
						 .socket = -1,
						 .ready = -1,
						 .pause_us = PAUSE_FIRST_US};
}

bool
ha_helper_init(HaHelper *helper, const char *program, const char *command)
{
	ha_helper_init_reader(helper, program, command, -1);
	helper->ready = epoll_create1(EPOLL_CLOEXEC);
	return helper->ready >= 0;
}

int
ha_helper_fd(const HaHelper *helper)
{
	return helper->ready;
}

/* ---- Its life ---- */

static bool
start(HaHelper *helper, HaNow now)
{
	char *plain[] = {(char *) helper->program, (char *) helper->command, NULL};
	char *const *argv = helper->argv != NULL ? helper->argv : plain;
	struct epoll_event event = {.events = EPOLLIN};
	int ends[2];
	bool started;

	if (helper->input >= 0)
		return ha_child_keep(&helper->child, argv, environ, helper->input, now);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return false;
	started = epoll_ctl(helper->ready, EPOLL_CTL_ADD, ends[0], &event) == 0 &&
		ha_child_keep(&helper->child, argv, environ, ends[1], now);
	close(ends[1]);
	if (started)
		helper->socket = ends[0];
	else
	{
		int saved = errno;

		close(ends[0]);
		errno = saved;
	}
	return started;
}

/* After an end, or a start that failed. */
static void
rest(HaHelper *helper, HaNow now)
{
	HaUs most_us = helper->input >= 0 ? READER_PAUSE_MAX_US : PAUSE_MAX_US;

	if (helper->socket >= 0)
		close(helper->socket);
	helper->socket = -1;
	if (helper->child.took_us >= PAUSE_MAX_US)
		helper->pause_us = PAUSE_FIRST_US;
	helper->start_us = now.mono_us + helper->pause_us;
	helper->pause_us = helper->pause_us * 2 < most_us ? helper->pause_us * 2 : most_us;
}

static void
say_end(HaHelper *helper)
{
	HaText text = ha_text(helper->error, sizeof(helper->error));
	const HaChild *child = &helper->child;
	size_t bytes = child->output_bytes;

	if (child->signal != 0)
		ha_text_format(&text, "pg_haops %s was terminated by signal %d", helper->command, child->signal);
	else
		ha_text_format(&text, "pg_haops %s exited with code %d", helper->command, child->exit_code);
	while (bytes > 0 && child->output[bytes - 1] == '\n')
		bytes--;
	if (bytes > 0)
		ha_text_add(&text, ": ");
	ha_text_add_foreign(&text, child->output, bytes);
}

bool
ha_helper_serve(HaHelper *helper, HaNow now)
{
	if (ha_child_runs(&helper->child))
	{
		if (!ha_child_serve(&helper->child, now))
			return false;
		say_end(helper);
		rest(helper, now);
		return true;
	}
	if (now.mono_us < helper->start_us || start(helper, now))
		return false;
	snprintf(helper->error, sizeof(helper->error), "could not start pg_haops %s: %s", helper->command, strerror(errno));
	rest(helper, now);
	return true;
}

int
ha_helper_wait_ms(const HaHelper *helper, HaNow now)
{
	HaUs left_us = helper->start_us - now.mono_us;

	if (ha_child_runs(&helper->child))
		return -1;
	return left_us <= 0 ? 0 : (int) ((left_us + HA_US_PER_MS - 1) / HA_US_PER_MS);
}

void
ha_helper_kill(HaHelper *helper)
{
	if (ha_child_runs(&helper->child) && kill(-helper->child.pid, SIGKILL) != 0)
		kill(helper->child.pid, SIGKILL);
}

void
ha_helper_stop(HaHelper *helper)
{
	ha_child_stop(&helper->child, 0);
	if (helper->socket >= 0)
		close(helper->socket);
	if (helper->ready >= 0)
		close(helper->ready);
	helper->socket = helper->ready = -1;
}

/* ---- Messages ---- */

bool
ha_helper_takes(const HaHelper *helper)
{
	struct pollfd socket = {helper->socket, POLLOUT, 0};

	return helper->socket >= 0 && poll(&socket, 1, 0) == 1 && (socket.revents & (POLLOUT | POLLHUP)) == POLLOUT;
}

bool
ha_helper_send(HaHelper *helper, const void *message, size_t size)
{
	assert(size > 0 && size <= HA_HELPER_MESSAGE_MAX);
	return helper->socket >= 0 && send(helper->socket, message, size, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t) size;
}

size_t
ha_helper_receive(HaHelper *helper, void *message, size_t size)
{
	ssize_t bytes;

	if (helper->socket < 0)
		return 0;
	bytes = recv(helper->socket, message, size, MSG_DONTWAIT);
	if (bytes > 0)
		return (size_t) bytes;
	if (bytes == 0 || (errno != EAGAIN && errno != EINTR))
	{
		/* It ends, or can't go on. A socket that stays readable would keep its caller busy until then. */
		close(helper->socket);
		helper->socket = -1;
		ha_helper_kill(helper);
	}
	return 0;
}
