/*
 * register.c: see register.h.
 */
#include "runtime/server/compat.h"

#include "extension/server/register.h"

#include "postmaster/bgworker.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"

#define RESTART_S 1
#define ALONE_WORKERS 6 /* without a cluster: four, the rules worker and a job of the monitor */

/*
 * Any role may set max_parallel_workers, and take all places with one query. Beyond what the server was started with
 * it gets only those that we do not need.
 */
static int parallel_max;

static bool
limit_parallel_workers(int *value, void **extra, GucSource source)
{
	if (source > PGC_S_ARGV)
		*value = Min(*value, parallel_max);
	return true;
}

static void
register_one(const char *name, const char *function, BgWorkerStartTime start)
{
	BackgroundWorker worker = {0};

	snprintf(worker.bgw_name, BGW_MAXLEN, "pg_haops %s", name);
	snprintf(worker.bgw_type, BGW_MAXLEN, "pg_haops %s", name);
	strlcpy(worker.bgw_library_name, "pg_haops", sizeof(worker.bgw_library_name));
	strlcpy(worker.bgw_function_name, function, sizeof(worker.bgw_function_name));
	worker.bgw_flags = BGWORKER_SHMEM_ACCESS;
	if (start != BgWorkerStart_PostmasterStart)
		worker.bgw_flags |= BGWORKER_BACKEND_DATABASE_CONNECTION;
	worker.bgw_start_time = start;
	worker.bgw_restart_time = RESTART_S;
	RegisterBackgroundWorker(&worker);
}

void
ha_workers_register(bool member)
{
	if (!member && max_worker_processes < ALONE_WORKERS + max_parallel_workers)
		ereport(
			LOG,
			(errmsg("pg_haops: up to %d workers are needed for alerts and samples, and lacking for parallel queries",
					ALONE_WORKERS),
			 errhint("Set max_worker_processes to %d.", ALONE_WORKERS + max_parallel_workers)));
	if (member)
	{
		parallel_max = Max(max_parallel_workers, max_worker_processes - HA_WORKERS_KEPT);
		*ha_int_check_hook("max_parallel_workers") = limit_parallel_workers;
		register_one("ha", "ha_worker_ha_main", BgWorkerStart_PostmasterStart);
		register_one("maintenance", "ha_worker_maintenance_main", BgWorkerStart_PostmasterStart);
		register_one("volumes", "ha_worker_volumes_main", BgWorkerStart_PostmasterStart);
	}
	register_one("sender", "ha_worker_sender_main", BgWorkerStart_PostmasterStart);
	register_one("alerts", "ha_worker_alerts_main", BgWorkerStart_ConsistentState);
	register_one("sampler", "ha_worker_sampler_main", BgWorkerStart_ConsistentState);
	register_one("monitor", "ha_worker_monitor_main", BgWorkerStart_ConsistentState);
}
