/*
 * monitor_query.c: see monitor_query.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/monitor_query.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "pgtools/schema.h"
#include "pgstat.h"
#include "runtime/server/catalog_version.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#define VALUES_MAX 5

/* An abort does this by itself. */
static void
leave_role(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT)
		SetUserIdAndSecContext(GetOuterUserId(), 0);
}

void
ha_monitor_enter_schema(void)
{
	static bool registered = false;

	if (!registered)
		RegisterXactCallback(leave_role, NULL);
	registered = true;
	ha_catalog_require_supported();
	SetUserIdAndSecContext(get_role_oid("haops_worker", false),
						   SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	SPI_connect();
	if (SPI_execute(HA_SCHEMA_ENTER, false, 0) != SPI_OK_UTILITY)
		elog(ERROR, "the schema can't be looked at");
	SPI_finish();
}

char *
ha_monitor_query(const char *query, int count, const char *const *value, int32 limit_ms)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid type[VALUES_MAX];
	Datum datum[VALUES_MAX];
	char *text = NULL;

	Assert(count <= VALUES_MAX);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	enable_timeout_after(STATEMENT_TIMEOUT, limit_ms);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (ha_schema_is_used(query))
		ha_monitor_enter_schema();
	SPI_connect();
	for (int i = 0; i < count; i++)
	{
		type[i] = TEXTOID;
		datum[i] = CStringGetTextDatum(value[i]);
	}
	pgstat_report_activity(STATE_RUNNING, query);
	if (SPI_execute_with_args(query, count, type, datum, NULL, false, 1) != SPI_OK_SELECT)
		elog(ERROR, "\"%s\" is no query", query);
	if (SPI_processed > 0)
		text = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
	if (text != NULL)
		text = MemoryContextStrdup(caller, text);
	SPI_finish();
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	pgstat_report_stat(true);
	pgstat_report_activity(STATE_IDLE, NULL);
	return text;
}
