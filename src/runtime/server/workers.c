/*
 * workers.c: see workers.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "fence/server/sessions.h"
#include "fence/server/fence.h"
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

/* No conversion, as by default. What a client asks for counts more. */
void
ha_workers_keep_encoding(void)
{
	SetConfigOption("client_encoding", "SQL_ASCII", PGC_USERSET, PGC_S_DATABASE_USER);
}

void
ha_workers_connect(const char *database, Oid oid)
{
	ha_sessions_enlist_worker();
	ha_workers_keep_encoding();
	if (OidIsValid(oid))
		BackgroundWorkerInitializeConnectionByOid(oid, InvalidOid, 0);
	else
		BackgroundWorkerInitializeConnection(database, NULL, 0);
}

static const char *const setting[][2] = {
	{"role", "none"},
	{"search_path", "pg_catalog, pg_temp"},
	{"default_transaction_read_only", "off"},
	{"default_transaction_isolation", "read committed"},
	{"default_transaction_deferrable", "off"},
	{"statement_timeout", "0"},
	{"transaction_timeout", "0"},
	{"exit_on_error", "off"},
	{"lock_timeout", "200ms"},
	{"row_security", "on"},
	{"DateStyle", "ISO"},
	{"IntervalStyle", "postgres"},
	{"standard_conforming_strings", "on"},
	{"array_nulls", "on"},
	{"transform_null_equals", "off"},
	{"plpgsql.extra_errors", "none"},
	{"event_triggers", "off"},
	{"extra_float_digits", "1"},
	{"geqo_pool_size", "0"},
	{"geqo_generations", "0"},
	{"jit", "off"},
	{"debug_print_parse", "off"},
	{"debug_print_rewritten", "off"},
	{"debug_print_plan", "off"},
	{"max_parallel_workers_per_gather", "0"},
	{"pg_stat_statements.track", "none"},
};

const char *
ha_workers_own_setting(const char *query)
{
	for (size_t i = 0; i < lengthof(setting); i++)
	{
		if (strcasestr(query, psprintf("'%s'", setting[i][0])) != NULL)
			return setting[i][0];
	}
	return strcasestr(query, "synchronous_commit") != NULL ? "synchronous_commit" : NULL;
}

void
ha_workers_begin_session(const char *name)
{
	SetSessionAuthorization(GetAuthenticatedUserId(), true);
	for (size_t i = 0; i < lengthof(setting); i++)
	{
		if (GetConfigOption(setting[i][0], true, false) != NULL)
			SetConfigOption(setting[i][0], setting[i][1], PGC_SUSET, PGC_S_SESSION);
	}
	SetConfigOption("application_name", name, PGC_SUSET, PGC_S_SESSION);
	ha_fence_keeps_records();
}

void
ha_workers_program(char path[MAXPGPATH])
{
	strlcpy(path, my_exec_path, MAXPGPATH);
	get_parent_directory(path);
	join_path_components(path, path, "pg_haops");
}
