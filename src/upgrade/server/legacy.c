/*
 * legacy.c: see legacy.h.
 */
#include "runtime/server/compat.h"

#include "upgrade/server/legacy.h"

#include <poll.h>
#include <unistd.h>

#include "upgrade/legacy_files.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/process.h"
#include "runtime/server/workers.h"

#define RENEW_LIMIT_MS 50000
#define POLL_MS 10

void
ha_legacy_renew_files(char *const *postmaster_arguments, char *config_directory)
{
	char program[MAXPGPATH];
	char *const argv[] = {program, "upgrade", "--files", "--data", DataDir, "--config", config_directory, NULL};
	HaChild child = {0};

	if (!ha_legacy_files_are_old(config_directory))
		return;
	ha_workers_program(program);
	if (!ha_child_start(&child, argv, environ, RENEW_LIMIT_MS, ha_clock_now()))
		ereport(FATAL, errmsg("pg_haops: could not execute \"%s\": %m", program));
	while (!ha_child_serve(&child, ha_clock_now()))
		(void) poll(NULL, 0, POLL_MS);
	child.output[Min(child.output_bytes, sizeof(child.output) - 1)] = '\0';
	if (ha_legacy_files_are_old(config_directory))
		ereport(FATAL, errmsg("pg_haops: could not upgrade the files that pg_haops 1.0 wrote"),
				errdetail("%s", pchomp(child.output)),
				errhint("Fix the reported problem, run \"pg_haops upgrade --files --data %s\", and start the "
						"server again.",
						DataDir));
	ereport(LOG, errmsg("pg_haops: %s", pchomp(child.output)));
	ha_process_before_exec(true);
	execv(my_exec_path, postmaster_arguments);
	ereport(FATAL, errmsg("pg_haops: could not execute \"%s\": %m", my_exec_path));
}
