/*
 * worker_monitor.c: the monitor's worker: runs the scheduler of jobs, posts the duties, and maintains the history.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "cluster/server/shmem.h"
#include "fence/server/relaxed.h"
#include "inspect/server/history/recorder.h"
#include "jobs/server/scheduler.h"
#include "prewarm/server/prewarm.h"
#include "replication/server/archive.h"
#include "replication/server/lagring.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_ask.h"
#include "settings/server/copy_watch.h"
#include "settings/server/logins.h"
#include "settings/server/rejections.h"

#define TURN_MS 1000

/* The name of one with a usable extension, our own if possible; or NULL. */
static const char *
database_with_history(void)
{
	const HaDatabaseList *list = ha_job_databases();
	const char *name = NULL;

	for (const HaDatabase *database = list->database; database < list->database + list->count; database++)
	{
		if (database->state == HA_DATABASE_INSTALLED &&
			(name == NULL || strcmp(NameStr(database->name), ha_guc_database) == 0))
			name = NameStr(database->name);
	}
	return name;
}

/* These can wait for other members, so they do not run while a job may have to give way. */
static void
look_after_server(void)
{
	const char *database = database_with_history();

	ha_logins_look();
	ha_rejections_look();
	ha_relaxed_look_at_defaults();
	ha_copy_watch();
	ha_archive_look();
	if (ha_guc_monitor)
		ha_prewarm_turn();
	/* A session in any other database would be in the way when that one is dropped. */
	ha_monitor_keep_sessions(!RecoveryInProgress() && database != NULL && strcmp(database, ha_guc_database) == 0);
	ha_recorder_maintain(database);
}

static int
turn(void)
{
	ha_lagring_take();
	if (!ha_scheduler_poll())
		return HA_SCHEDULER_POLL_MS;
	look_after_server();
	if (ha_scheduler_may_run())
	{
		ha_duties_poll();
		pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, ha_scheduler_turn());
	}
	else if (!ha_guc_monitor)
	{
		ha_scheduler_rest();
		pg_atomic_write_u32(&ha_cluster_shmem->outdated_databases, 0);
	}
	return ha_scheduler_has_job() ? HA_SCHEDULER_POLL_MS : TURN_MS;
}

static void
close_sessions(void)
{
	ha_monitor_keep_sessions(false);
}

HaTurns
ha_monitor_turns(void)
{
	ha_shmem_attach(&ha_shmem->monitor_proc);
	return (HaTurns){.name = "monitor", .trouble = HA_EV_NO_SAMPLE, .turn = turn, .failed = close_sessions};
}
