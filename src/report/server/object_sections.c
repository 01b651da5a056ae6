/*
 * object_sections.c: runs the sections that each database gives of itself; see report_parts.sql.
 *
 * This is in C because PL/pgSQL, which could catch the error of a section, does not run without the extension.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/words.h"
#include "utils/resowner.h"

#define SECTIONS "SELECT number, query FROM haops_internal.report_object_queries($1)"
#define ROWS "SELECT coalesce(json_agg(r), '[]') FROM (SELECT * FROM (%s) q LIMIT 200) r"
#define ERROR_SIZE 300

HA_SQL_FUNCTION(ha_api_report_object_results);

/* These sections use only the last of the seven parameters. */
static const char *
read_rows(const char *query, Datum statements)
{
	Oid type[] = {TEXTOID, TEXTOID, TEXTOID, TEXTOID, TEXTOID, TEXTOID, JSONOID};
	Datum value[lengthof(type)] = {[lengthof(type) - 1] = statements};

	if (SPI_execute_with_args(ha_embedded_expand(psprintf(ROWS, query)), lengthof(type), type, value, "nnnnnn ", false,
							  1) != SPI_OK_SELECT)
		elog(ERROR, "the section is not a query");
	return SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
}

static void
put_section(FunctionCallInfo fcinfo, Datum number, const char *query)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	const char *volatile rows = NULL;
	HaRow row = {0};

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		rows = read_rows(query, PG_GETARG_DATUM(0));
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	ha_row_add(&row, number);
	ha_row_add_text(&row, rows);
	ha_row_add_text(&row, error != NULL ? ha_words_cut(error->message, ERROR_SIZE) : NULL);
	ha_row_put(fcinfo, &row);
}

/* haops_internal.report_object_results(statements json) */
Datum
ha_api_report_object_results(PG_FUNCTION_ARGS)
{
	SPITupleTable *sections;

	InitMaterializedSRF(fcinfo, 0);
	SPI_connect();
	if (SPI_execute_with_args(ha_embedded_expand(SECTIONS), 1, &(Oid){JSONOID}, &PG_GETARG_DATUM(0), NULL, true, 0) !=
		SPI_OK_SELECT)
		elog(ERROR, "could not read the sections of the report");
	sections = SPI_tuptable;
	for (uint64 i = 0; i < sections->numvals; i++)
	{
		bool is_null;

		put_section(fcinfo, SPI_getbinval(sections->vals[i], sections->tupdesc, 1, &is_null),
					SPI_getvalue(sections->vals[i], sections->tupdesc, 2));
	}
	SPI_finish();
	return (Datum) 0;
}
