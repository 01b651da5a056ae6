/*
 * workers.c: see workers.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "miscadmin.h"
#include "utils/guc.h"

bool ha_preflight_member = false;

/* Without preloading there is no fence to tell. */
static void
do_nothing(void)
{
}

HaWorkerCallbacks ha_workers_callbacks = {do_nothing, do_nothing};

#define RESTART_S 1

/* ---- Starting ---- */

static const struct
{
	const char *name;
	const char *function;
	bool permanent;
	bool connects;	  /* so it starts only when the data is consistent */
	bool only_member; /* a server without a cluster has none, or gives its work to the monitor */
	bool unreserved;  /* it takes a place that another one leaves free, and can fail for want of one */
} kinds[HA_WORKER_KINDS] = {
	[HA_WORKER_HA] = {"ha", "ha_worker_ha_main", .permanent = true, .only_member = true},
	[HA_WORKER_MAINTENANCE] = {"maintenance", "ha_worker_maintenance_main", .permanent = true, .only_member = true},
	[HA_WORKER_VOLUMES] = {"volumes", "ha_worker_volumes_main", .permanent = true, .only_member = true},
	[HA_WORKER_SENDER] = {"sender", "ha_worker_sender_main", .permanent = true},
	[HA_WORKER_ALERTS] = {"alerts", "ha_worker_alerts_main", .permanent = true, .connects = true, .only_member = true},
	[HA_WORKER_SAMPLER] = {"sampler", "ha_worker_sampler_main", .permanent = true, .connects = true,
						   .only_member = true},
	[HA_WORKER_MONITOR] = {"monitor", "ha_worker_monitor_main", .permanent = true, .connects = true},
	[HA_WORKER_RULES] = {"rules", "ha_worker_rules_main", .connects = true},
	[HA_WORKER_LOGIN] = {"login", "ha_worker_login_main", .connects = true, .only_member = true},
	[HA_WORKER_JOB] = {"monitor job", "ha_worker_job_main", .connects = true},
	[HA_WORKER_VISIT] = {"visit", "ha_worker_visit_main", .connects = true, .unreserved = true},
	[HA_WORKER_UPGRADE] = {"upgrade", "ha_extension_update_main", .connects = true, .unreserved = true},
	[HA_WORKER_PROBE] = {"probe", "ha_worker_probe_main", .connects = true, .unreserved = true},
	[HA_WORKER_REPAIR] = {"repair", "ha_worker_repair_main", .connects = true, .unreserved = true},
};

static BackgroundWorker
describe(HaWorkerKind kind)
{
	BackgroundWorker worker = {
		.bgw_library_name = "pg_haops",
		.bgw_flags = BGWORKER_SHMEM_ACCESS | (kinds[kind].connects ? BGWORKER_BACKEND_DATABASE_CONNECTION : 0),
		.bgw_start_time = kinds[kind].connects ? BgWorkerStart_ConsistentState : BgWorkerStart_PostmasterStart,
		.bgw_restart_time = kinds[kind].permanent ? RESTART_S : BGW_NEVER_RESTART,
	};

	snprintf(worker.bgw_name, BGW_MAXLEN, "pg_haops %s", kinds[kind].name);
	strlcpy(worker.bgw_type, worker.bgw_name, BGW_MAXLEN);
	strlcpy(worker.bgw_function_name, kinds[kind].function, sizeof(worker.bgw_function_name));
	return worker;
}

void
ha_workers_register_permanent(bool member)
{
	for (HaWorkerKind kind = 0; kind < HA_WORKER_KINDS; kind++)
	{
		BackgroundWorker worker = describe(kind);

		if (kinds[kind].permanent && (member || !kinds[kind].only_member))
			RegisterBackgroundWorker(&worker);
	}
}

BackgroundWorkerHandle *
ha_workers_start(HaWorkerKind kind, Datum argument)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	BackgroundWorker worker = describe(kind);
	BackgroundWorkerHandle *handle;

	worker.bgw_main_arg = argument;
	worker.bgw_notify_pid = MyProcPid;
	if (!RegisterDynamicBackgroundWorker(&worker, &handle))
		handle = NULL;
	MemoryContextSwitchTo(caller);
	return handle;
}

int
ha_workers_reserved(bool member)
{
	int count = member ? 1 : 0;

	for (HaWorkerKind kind = 0; kind < HA_WORKER_KINDS; kind++)
		count += !kinds[kind].unreserved && (member || !kinds[kind].only_member);
	return count;
}

/* ---- Sessions ---- */

/* No conversion, as by default. What a client asks for counts more. */
void
ha_workers_keep_encoding(void)
{
	SetConfigOption("client_encoding", "SQL_ASCII", PGC_USERSET, PGC_S_DATABASE_USER);
}

void
ha_workers_connect(const char *database)
{
	ha_workers_callbacks.connecting();
	ha_workers_keep_encoding();
	BackgroundWorkerInitializeConnection(database, NULL, 0);
}

/* An owner sets these for his application. They can make our queries on the catalogs a hundred times slower. */
static const char *const planner_setting[] = {
	"enable_bitmapscan",   "enable_hashagg",	   "enable_hashjoin",	"enable_indexonlyscan",
	"enable_indexscan",	   "enable_material",	   "enable_memoize",	"enable_mergejoin",
	"enable_nestloop",	   "enable_seqscan",	   "enable_sort",		"work_mem",
	"hash_mem_multiplier", "effective_cache_size", "seq_page_cost",		"random_page_cost",
	"cpu_tuple_cost",	   "cpu_index_tuple_cost", "cpu_operator_cost", "from_collapse_limit",
	"join_collapse_limit", "geqo_threshold",	   "plan_cache_mode",	"recursive_worktable_factor",
};

static bool visits;

void
ha_workers_use_owners_planner(void)
{
	for (size_t i = 0; visits && i < lengthof(planner_setting); i++)
		(void) set_config_option(planner_setting[i], NULL, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
}

/* A value of the session outranks that of the database, which still becomes the value for RESET. */
void
ha_workers_visit(Oid database, const char *lock_timeout, uint32 flags)
{
	visits = true;
	for (size_t i = 0; i < lengthof(planner_setting); i++)
		SetConfigOption(planner_setting[i], pstrdup(GetConfigOption(planner_setting[i], false, false)), PGC_USERSET,
						PGC_S_SESSION);
	ha_workers_callbacks.connecting();
	ha_workers_keep_encoding();
	SetConfigOption("lock_timeout", lock_timeout, PGC_SUSET, PGC_S_SESSION);
	BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, flags);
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
	{"quote_all_identifiers", "off"},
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
	if (ha_workers_callbacks.session_begun != NULL)
		ha_workers_callbacks.session_begun();
}

/*
 * These settings keep other extensions from recording our own periodic statements. A user's rule gets the first two
 * back, because an auditor must see what users run.
 */
static const char *const quiet_setting[][2] = {
	{"pgaudit.log", "none"},
	{"pgaudit.role", ""},
	{"auto_explain.log_min_duration", "-1"},
	{"pg_qualstats.enabled", "off"},
	{"pg_stat_kcache.track", "none"},
	{"pg_stat_monitor.pgsm_track", "none"},
	{"pg_store_plans.track", "none"},
};
#define AUDIT_SETTINGS 2

static bool quiet;

void
ha_workers_be_quiet(void)
{
	quiet = true;
	for (size_t i = 0; i < lengthof(quiet_setting); i++)
	{
		if (GetConfigOption(quiet_setting[i][0], true, false) != NULL)
			(void) set_config_option(quiet_setting[i][0], quiet_setting[i][1], PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SET,
									 true, DEBUG1, false);
	}
}

void
ha_workers_be_audited(void)
{
	for (size_t i = 0; quiet && i < AUDIT_SETTINGS; i++)
	{
		if (GetConfigOption(quiet_setting[i][0], true, false) != NULL)
			(void) set_config_option(quiet_setting[i][0], NULL, PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
									 false);
	}
}

void
ha_workers_begin_monitoring(const char *name)
{
	ha_workers_begin_session(name);
	ha_workers_be_quiet();
}

void
ha_workers_program(char path[MAXPGPATH])
{
	strlcpy(path, my_exec_path, MAXPGPATH);
	get_parent_directory(path);
	join_path_components(path, path, "pg_haops");
}
