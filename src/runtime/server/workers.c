/*
 * workers.c: see workers.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/guc.h"

bool ha_preflight_member = false;
HaWorkerCallbacks ha_workers_callbacks;

/* No conversion, as by default. What a client asks for counts more. */
void
ha_workers_keep_encoding(void)
{
	SetConfigOption("client_encoding", "SQL_ASCII", PGC_USERSET, PGC_S_DATABASE_USER);
}

void
ha_workers_connect_with(const char *database, Oid oid, uint32 flags)
{
	ha_workers_callbacks.connecting();
	ha_workers_keep_encoding();
	if (OidIsValid(oid))
		BackgroundWorkerInitializeConnectionByOid(oid, InvalidOid, flags);
	else
		BackgroundWorkerInitializeConnection(database, NULL, flags);
}

void
ha_workers_connect(const char *database, Oid oid)
{
	ha_workers_connect_with(database, oid, 0);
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
	ha_workers_callbacks.session_begun();
}

void
ha_workers_program(char path[MAXPGPATH])
{
	strlcpy(path, my_exec_path, MAXPGPATH);
	get_parent_directory(path);
	join_path_components(path, path, "pg_haops");
}
