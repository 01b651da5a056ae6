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
#include "runtime/server/embedded/embedded.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "nodes/makefuncs.h"
#include "utils/syscache.h"

#define VALUES_MAX 5
#define PLANS_MAX 32

/* An abort does this by itself. */
static void
leave_role(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT)
		SetUserIdAndSecContext(GetOuterUserId(), 0);
}

static bool
owns_schema(Form_pg_extension extension, const char *name)
{
	HeapTuple tuple = SearchSysCacheCopy1(NAMESPACENAME, CStringGetDatum(name));
	Form_pg_namespace schema = HeapTupleIsValid(tuple) ? (Form_pg_namespace) GETSTRUCT(tuple) : NULL;

	return schema != NULL && schema->nspowner == extension->extowner &&
		getExtensionOfObject(NamespaceRelationId, schema->oid) == extension->oid;
}

/* As HA_SCHEMA_ENTER, which would be compiled and planned each time. */
static void
lock_schemas(void)
{
	Form_pg_extension extension;
	HeapTuple tuple;

	(void) RangeVarGetRelid(makeRangeVar("haops_internal", "statement_run", -1), AccessShareLock, false);
	InvalidateCatalogSnapshot();
	tuple = ha_catalog_extension();
	extension = tuple != NULL ? (Form_pg_extension) GETSTRUCT(tuple) : NULL;
	if (extension == NULL || !superuser_arg(extension->extowner) || !owns_schema(extension, "haops") ||
		!owns_schema(extension, "haops_internal"))
		elog(ERROR, "schema haops does not belong to the extension pg_haops");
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
	if (!ha_catalog_is_embedded)
		lock_schemas();
}

SPIPlanPtr
ha_monitor_plan(const char *query, int count, Oid type)
{
	static struct
	{
		const char *query;
		SPIPlanPtr plan;
	} kept[PLANS_MAX];
	Oid types[VALUES_MAX] = {type, type, type, type, type};
	int at = 0;

	while (kept[at].query != NULL && kept[at].query != query)
		if (++at == PLANS_MAX)
			elog(ERROR, "too many cached plans");
	if (kept[at].query == NULL)
	{
		kept[at].plan = SPI_prepare_cursor(query, count, types, CURSOR_OPT_GENERIC_PLAN);
		SPI_keepplan(kept[at].plan);
		kept[at].query = query;
	}
	return kept[at].plan;
}

static char *
run(const char *query, int count, const char *const *value, int32 limit_ms, bool keeps_plan)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid type[VALUES_MAX];
	Datum datum[VALUES_MAX];
	char *text = NULL;

	Assert(count <= VALUES_MAX);
	ha_monitor_begin();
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
	if ((keeps_plan ?
			 SPI_execute_plan(ha_monitor_plan(query, count, TEXTOID), datum, NULL, false, 1) :
			 SPI_execute_with_args(ha_embedded_expand(query), count, type, datum, NULL, false, 1)) != SPI_OK_SELECT)
		elog(ERROR, "\"%s\" is not a query", query);
	if (SPI_processed > 0)
		text = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
	if (text != NULL)
		text = MemoryContextStrdup(caller, text);
	SPI_finish();
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	return text;
}

char *
ha_monitor_read(const char *query, int count, const char *const *value, int32 limit_ms)
{
	return run(query, count, value, limit_ms, true);
}

char *
ha_monitor_query(const char *query, int count, const char *const *value, int32 limit_ms)
{
	char *text;

	ha_monitor_commit();
	text = run(query, count, value, limit_ms, false);
	ha_monitor_commit();
	pgstat_report_stat(true);
	return text;
}
