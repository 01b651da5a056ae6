/*
 * errors.c: see errors.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/errors.h"

#include "common/clock.h"
#include "fmgr.h"
#include "inspect/server/history/error_hook.h"
#include "runtime/server/hook.h"
#include "runtime/server/sql_function.h"
#include "utils/guc.h"

#define PERIOD_US (600000 * HA_US_PER_MS)

HA_SQL_FUNCTION(ha_api_recent_errors);

static HaErrorCounts *counts;
static emit_log_hook_type prev_emit_log;

static void
count_error(ErrorData *error)
{
	if (error->elevel >= ERROR && MyBackendType == B_BACKEND && OidIsValid(MyDatabaseId))
	{
		uint64 period = ha_clock_boot_us() / PERIOD_US;
		pg_atomic_uint64 *count = &counts->count[MyDatabaseId % HA_ERROR_DATABASES][period % HA_ERROR_PERIODS];
		uint64 old = pg_atomic_read_u64(count);

		if (old >> 32 != period)
			(void) pg_atomic_compare_exchange_u64(count, &old, period << 32);
		pg_atomic_fetch_add_u64(count, 1);
	}
	if (error->elevel == ERROR || error->elevel == FATAL)
		ha_error_hook_report(error);
	if (prev_emit_log != NULL)
		prev_emit_log(error);
}

void
ha_errors_count_in(HaErrorCounts *shared)
{
	HA_HOOK_INSTALL(emit_log_hook, count_error, prev_emit_log);
	counts = shared;
}

Datum
ha_api_recent_errors(PG_FUNCTION_ARGS)
{
	uint64 period = ha_clock_boot_us() / PERIOD_US;
	const char *level = GetConfigOption("log_min_messages", false, false);
	int64 sum = 0;

	/* The hook sees only what is logged. */
	if (counts == NULL || strcmp(level, "log") == 0 || strcmp(level, "fatal") == 0 || strcmp(level, "panic") == 0)
		PG_RETURN_NULL();
	for (int i = 0; i < HA_ERROR_PERIODS; i++)
	{
		uint64 count = pg_atomic_read_u64(&counts->count[PG_GETARG_OID(0) % HA_ERROR_DATABASES][i]);

		sum += (count >> 32) + HA_ERROR_PERIODS > period ? (uint32) count : 0;
	}
	PG_RETURN_INT64(sum);
}
