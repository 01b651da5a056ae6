/*
 * test_helper.c: a helper of a server process: its messages, its ends, its new starts (io/helper).
 */
#include <limits.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/clock.h"
#include "common/helper.h"
#include "common/process.h"
#include "test/unit/support/folder.h"

/* What the helpers of this test do by their command; `cat` sends back each message as it came. */
static const char script[] = "#!/bin/sh\n"
							 "case $1 in\n"
							 "echo) exec cat >&0 ;;\n"
							 "fails) echo 'it can not work' >&2; exit 3 ;;\n"
							 "open) ls /proc/self/fd | wc -l; grep SigIgn /proc/self/status; exit 1 ;;\n"
							 "esac\n";

static Folder folder;
static HaHelper helper;
static char message[HA_HELPER_MESSAGE_MAX];

static void
begin(const char *command)
{
	static char program[FOLDER_PATH_MAX + 16];

	snprintf(program, sizeof(program), "%s", folder_file(&folder, "helper"));
	assert_true(ha_helper_init(&helper, program, command));
	assert_int_equal(ha_helper_wait_ms(&helper, ha_clock_now()), 0);
}

/* The next message, ten seconds at the most. */
static size_t
await_message(void)
{
	HaUs until_us = ha_clock_now().mono_us + 10 * 1000 * HA_US_PER_MS;
	size_t size;

	while ((size = ha_helper_receive(&helper, message, sizeof(message))) == 0)
	{
		struct pollfd wait = {ha_helper_fd(&helper), POLLIN, 0};

		assert_true(ha_clock_now().mono_us < until_us);
		poll(&wait, 1, 10);
	}
	return size;
}

/* Serves it until it has ended. */
static void
await_end(void)
{
	HaUs until_us = ha_clock_now().mono_us + 10 * 1000 * HA_US_PER_MS;

	while (!ha_helper_serve(&helper, ha_clock_now()))
	{
		assert_true(ha_clock_now().mono_us < until_us);
		poll(NULL, 0, 1);
	}
	assert_false(ha_helper_takes(&helper));
	assert_false(ha_helper_send(&helper, "x", 1));
	assert_int_equal(ha_helper_receive(&helper, message, sizeof(message)), 0);
}

static void
test_messages_keep_their_boundaries(void **state)
{
	(void) state;
	begin("echo");
	assert_false(ha_helper_takes(&helper));
	assert_false(ha_helper_serve(&helper, ha_clock_now()));
	assert_true(ha_helper_takes(&helper));
	memset(message, 'x', sizeof(message));
	assert_true(ha_helper_send(&helper, "one", 3));
	assert_true(ha_helper_send(&helper, "two and", 7));
	assert_int_equal(await_message(), 3);
	assert_memory_equal(message, "one", 3);
	assert_int_equal(await_message(), 7);
	assert_memory_equal(message, "two and", 7);
	ha_helper_stop(&helper);
}

/* Whatever ends it, it comes again, each time after a longer pause. */
static void
test_starts_again(void **state)
{
	HaNow now;
	int last_ms = 0;

	(void) state;
	begin("echo");
	for (int i = 0; i < 4; i++)
	{
		now = ha_clock_now();
		now.mono_us += 3600 * 1000 * HA_US_PER_MS; /* its pause is over */
		assert_false(ha_helper_serve(&helper, now));
		assert_true(ha_helper_takes(&helper));
		if (i % 2 == 0)
			kill(helper.child.pid, SIGSTOP);
		ha_helper_kill(&helper);
		await_end();
		assert_string_equal(helper.error, "pg_haops echo was terminated by signal 9");
		now = ha_clock_now();
		assert_true(ha_helper_wait_ms(&helper, now) > last_ms);
		last_ms = ha_helper_wait_ms(&helper, now) + 50;
	}
	ha_helper_stop(&helper);
}

static void
test_says_why_it_ended(void **state)
{
	(void) state;
	begin("fails");
	await_end();
	assert_string_equal(helper.error, "pg_haops fails exited with code 3: it can not work");
	ha_helper_stop(&helper);
	assert_true(ha_helper_init(&helper, "/nonexistent/pg_haops", "send"));
	await_end();
	assert_string_equal(helper.error,
						"pg_haops send exited with code 127: the program or its interpreter does not exist");
	ha_helper_stop(&helper);
}

/* Its three descriptors and that of `ls`; SIGHUP, the first bit, is ignored. */
static void
test_inherits_nothing(void **state)
{
	int fd = dup(STDOUT_FILENO);

	(void) state;
	begin("open");
	await_end();
	close(fd);
	assert_non_null(strstr(helper.error, "code 1: 4\\nSigIgn:\\t0000000"));
	assert_int_equal(helper.error[strlen(helper.error) - 1], '1');
	ha_helper_stop(&helper);
}

/* Does the program run already, and no longer the copy of this test that becomes it? */
static bool
has_begun(pid_t pid)
{
	char path[64], here[PATH_MAX] = "", there[PATH_MAX] = "";

	snprintf(path, sizeof(path), "/proc/%d/exe", (int) pid);
	return readlink("/proc/self/exe", here, sizeof(here) - 1) > 0 && readlink(path, there, sizeof(there) - 1) > 0 &&
		strcmp(here, there) != 0;
}

/* Who started it is killed: so is the helper, though it has a group of its own and waits for nothing. */
static void
test_ends_with_its_parent(void **state)
{
	int ends[2];
	pid_t parent, pid = 0;

	(void) state;
	assert_int_equal(pipe(ends), 0);
	parent = fork();
	if (parent == 0)
	{
		begin("echo");
		(void) ha_helper_serve(&helper, ha_clock_now());
		while (!has_begun(helper.child.pid))
			poll(NULL, 0, 1);
		kill(helper.child.pid, SIGSTOP);
		(void) !write(ends[1], &helper.child.pid, sizeof(pid));
		pause();
		_exit(0);
	}
	assert_int_equal(read(ends[0], &pid, sizeof(pid)), sizeof(pid));
	assert_true(ha_process_alive(pid));
	kill(parent, SIGKILL);
	waitpid(parent, NULL, 0);
	for (int i = 0; i < 1000 && ha_process_alive(pid); i++)
		poll(NULL, 0, 10);
	assert_false(ha_process_alive(pid));
	close(ends[0]);
	close(ends[1]);
}

static int
set_up(void **state)
{
	(void) state;
	folder_make(&folder);
	folder_write(folder_file(&folder, "helper"), script, sizeof(script) - 1, 0700);
	return 0;
}

static int
tear_down(void **state)
{
	(void) state;
	folder_remove(&folder);
	return 0;
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_messages_keep_their_boundaries),
		cmocka_unit_test(test_starts_again),
		cmocka_unit_test(test_says_why_it_ended),
		cmocka_unit_test(test_inherits_nothing),
		cmocka_unit_test(test_ends_with_its_parent),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
