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
#include "runtime/server/guc.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#define RENEW_LIMIT_MS 50000
#define POLL_MS 10

/* Both names share one variable, so they act as two lines for the same setting. */
static void
define_alias(const char *name, const char *successor, int *variable, int boot, int min, int max)
{
	int configured = *variable;

	*variable = boot;
	DefineCustomIntVariable(name, MemoryContextStrdup(TopMemoryContext, psprintf("Deprecated name of %s.", successor)),
							NULL, variable, boot, min, max, PGC_SIGHUP, GUC_UNIT_MS | GUC_NOT_IN_SAMPLE, NULL, NULL,
							NULL);
	if (ha_setting(successor)->source != PGC_S_DEFAULT)
		*variable = configured;
}

void
ha_legacy_define_settings(void)
{
	define_alias("pg_haops.promise", "pg_haops.election_timeout", &ha_guc_election_timeout_ms,
				 HA_GUC_ELECTION_TIMEOUT_MS, HA_ELECTION_TIMEOUT_MS_MIN, HA_ELECTION_TIMEOUT_MS_MAX);
	define_alias("pg_haops.beat", "pg_haops.heartbeat_interval", &ha_guc_heartbeat_interval_ms,
				 HA_GUC_HEARTBEAT_INTERVAL_MS, 20, HA_ELECTION_TIMEOUT_MS_MAX / 3);
}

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
