/*
 * major_order.c: see major_order.h.
 */
#include "runtime/server/compat.h"

#include "upgrade/server/major_order.h"

#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/pure/text.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "utils/guc.h"

#define TURN_MS 20
#define WARNINGS_SIZE 8192

static HaChild child;
static int warnings_fd = -1;

static void
clean_up(int code, Datum unused)
{
	if (ha_child_runs(&child))
		ha_child_stop(&child, HA_CHILD_GRACE_US);
	if (warnings_fd >= 0)
		close(warnings_fd);
	warnings_fd = -1;
}

/* The child must not speak to the service manager in the server's name. */
static char **
child_environment(void)
{
	char **environment;
	int count = 0;

	while (environ[count] != NULL)
		count++;
	environment = palloc0((count + 1) * sizeof(char *));
	count = 0;
	for (int i = 0; environ[i] != NULL; i++)
	{
		if (strncmp(environ[i], "NOTIFY_SOCKET=", strlen("NOTIFY_SOCKET=")) != 0)
			environment[count++] = environ[i];
	}
	return environment;
}

static void
run_check(const char *programs)
{
	char program[MAXPGPATH];
	char *config = pstrdup(ConfigFileName);
	char *const argv[] = {program, "check-major", (char *) programs, "--data", DataDir, "--config", config, NULL};
	HaChildOptions options = {.argv = argv,
							  .environment = child_environment(),
							  .input = HA_CHILD_DEFAULT_FD,
							  .output = HA_CHILD_DEFAULT_FD,
							  .directory = "/",
							  .limit_us = HA_MAJOR_CHECK_LIMIT_US,
							  .grace_us = HA_CHILD_GRACE_US,
							  .parent_death_signal = SIGTERM};

	ha_workers_program(program);
	get_parent_directory(config);
	options.errors = warnings_fd = memfd_create("warnings", MFD_CLOEXEC);
	if (warnings_fd < 0 || !ha_child_spawn(&child, &options, ha_clock_now()))
		ereport(ERROR, errmsg("could not run \"%s\": %m", program));
	while (!ha_child_serve(&child, ha_clock_now()))
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/* This function returns the lines, each made valid UTF-8, or sends them to the client. */
static char *
clean_lines(char *rest, bool as_notices)
{
	StringInfoData lines;

	initStringInfo(&lines);
	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		ha_text_clean(line);
		if (as_notices && line[0] != '\0')
			ereport(INFO, errmsg_internal("%s", line));
		appendStringInfo(&lines, "%s\n", line);
	}
	return lines.data;
}

static void
answer(void)
{
	char *warnings = palloc0(WARNINGS_SIZE);
	const char *refusal = "";

	if (pread(warnings_fd, warnings, WARNINGS_SIZE - 1, 0) > 0)
		(void) clean_lines(warnings, true);
	if (child.exit_code != 0 && child.output_bytes == 0)
		ereport(ERROR, errmsg("pg_haops check-major ended without an answer"));
	if (child.exit_code != 0)
		refusal = clean_lines(pnstrdup(child.output, child.output_bytes), false);
	SetConfigOption(HA_MAJOR_CHECK_ANSWER, refusal, PGC_USERSET, PGC_S_SESSION);
}

void
ha_major_order_carry_out(const char *programs)
{
	if (!is_absolute_path(programs))
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("the directory of the programs must be an absolute path"));
	PG_ENSURE_ERROR_CLEANUP(clean_up, 0);
	{
		run_check(programs);
		answer();
	}
	PG_END_ENSURE_ERROR_CLEANUP(clean_up, 0);
	clean_up(0, 0);
}
