/*
 * sheet_query.c: see sheet_query.h.
 */
#include "runtime/server/compat.h"

#include "web/server/sheet_query.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_type_d.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "common/string.h"
#include "mb/pg_wchar.h"
#include "pgtools/schema.h"
#include "replication/server/lagring.h"
#include "runtime/server/encoding.h"
#include "runtime/server/monitor_query.h"
#include "utils/lsyscache.h" /* get_database_name(), since 19 */
#include "utils/plancache.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#define LIMIT_MS 30000 /* of a query */
#define ROWS_MAX 10000

/* The name of a database has the encoding of whoever created it, and all other names have that of their database. */
static const char *
to_utf8(const char *cell)
{
	if (cell == NULL || pg_is_ascii(cell) || GetDatabaseEncoding() == PG_UTF8 || GetDatabaseEncoding() == PG_SQL_ASCII)
		return cell;
	return strcmp(cell, get_database_name(MyDatabaseId)) == 0 ? ha_encoding_name_to_utf8(cell, MyDatabaseId) :
																ha_encoding_to_utf8(cell, MyDatabaseId);
}

static const char *
text_of(SPIPlanPtr plan)
{
	return ((const CachedPlanSource *) linitial(SPI_plan_get_plan_sources(plan)))->query_string;
}

static void
read_rows(const char *query, bool names_objects, int top, SPIPlanPtr *kept, HaSheet *sheet)
{
	Oid type[] = {INT4OID, FLOAT8OID};
	double lag_s = strstr(query, "$2") != NULL ? (double) ha_lagring_own_lag_us() / 1e6 : 0;
	Datum value[] = {Int32GetDatum(top), Float8GetDatum(lag_s)};

	SPI_connect();
	if (*kept != NULL && strcmp(text_of(*kept), query) != 0) /* The extension was updated. */
	{
		SPI_freeplan(*kept);
		*kept = NULL;
	}
	if (*kept == NULL)
	{
		SPIPlanPtr plan = SPI_prepare_cursor(query, lengthof(type), type, CURSOR_OPT_GENERIC_PLAN);

		SPI_keepplan(plan);
		*kept = plan;
	}
	if (SPI_execute_plan(*kept, value, NULL, false, ROWS_MAX) != SPI_OK_SELECT)
		elog(ERROR, "could not execute sample query \"%s\"", query);
	ha_sheet_begin(sheet, SPI_tuptable->tupdesc->natts);
	for (uint64 row = 0; row < SPI_processed; row++)
	{
		const char *cell[HA_SHEET_COLUMNS_MAX];

		for (uint32 i = 0; i < sheet->columns; i++)
			cell[i] = SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, (int) i + 1);
		for (uint32 i = 0; names_objects && i < sheet->columns; i++)
			cell[i] = to_utf8(cell[i]);
		ha_sheet_add(sheet, cell);
	}
	SPI_finish();
}

void
ha_sheet_query(HaSampleId id, int top, SPIPlanPtr *plan, HaSheet *sheet)
{
	HaText query = ha_text(palloc(HA_SAMPLING_QUERY_SIZE), HA_SAMPLING_QUERY_SIZE);
	bool ours;

	ha_monitor_begin();
	enable_timeout_after(STATEMENT_TIMEOUT, LIMIT_MS);
	PushActiveSnapshot(GetTransactionSnapshot());
	ha_sampling_query(&ha_sampling[id], PG_MAJORVERSION_NUM, &query);
	ours = ha_schema_is_used(query.bytes);
	if (ours && !OidIsValid(get_extension_oid("pg_haops", true)))
		ha_sheet_begin(sheet, 1);
	else
	{
		if (ours)
			ha_monitor_enter_schema();
		else
			SetUserIdAndSecContext(ROLE_PG_MONITOR, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
		read_rows(query.bytes, id >= HA_SAMPLE_FIRST_PER_DATABASE, top, plan, sheet);
		SetUserIdAndSecContext(GetOuterUserId(), 0);
	}
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	ha_monitor_commit_if_old();
}
