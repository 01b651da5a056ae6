/*
 * planned_stop.c: see planned_stop.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/planned_stop.h"

#include <signal.h>

#include "common/files.h"
#include "libpq/libpq-be.h"
#include "member/local.h"
#include "runtime/server/guc.h"
#include "runtime/server/requests.h"
#include "runtime/server/shmem.h"
#include "storage/ipc.h"

#define RESUME_LIMIT_MS 1000

static void
stop_server(int code, Datum unused)
{
	kill(PostmasterPid, SIGINT);
}

/* The stop begins when this session ends, so that the program gets its answer first. */
void
ha_planned_stop_carry_out(const char *argument)
{
	char path[MAXPGPATH];

	if (strcmp(argument, "check") == 0)
		return;
	ha_guc_state_path(HA_LOCAL_RESUME, path);
	if (strcmp(argument, "stop and resume") == 0 && !ha_files_write(path, "", 0, 0600, HA_FAULT_IGNORED))
		ereport(ERROR, errcode_for_file_access(), errmsg("could not write \"%s\": %m", path));
	ereport(LOG, errmsg("pg_haops: the whole cluster is being stopped, by a command from %s", MyProcPort->remote_host));
	on_proc_exit(stop_server, 0);
}

/* The file is looked for only at the start, because the stop that has written it may still be under way. */
void
ha_planned_stop_look(void)
{
	static HaStatus status;
	static bool has_looked = false;
	static bool resumes = false;
	char path[MAXPGPATH];

	if (has_looked && !resumes)
		return;
	ha_guc_state_path(HA_LOCAL_RESUME, path);
	has_looked = true;
	resumes = ha_files_exists(path);
	if (!resumes || !ha_shmem_status(&status) || !status.has_config)
		return;
	if (!status.config.paused)
		ha_files_discard(path);
	else if (status.role == HA_ROLE_LEADER)
		(void) ha_request_ask(&(HaRequest){.kind = HA_REQUEST_RESUME, .asker = "the restart of the cluster"},
							  RESUME_LIMIT_MS, &(HaReply){0});
}
