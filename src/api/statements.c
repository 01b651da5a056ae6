/*
 * statements.c: SQL functions that read pg_stat_statements, and make texts of other databases readable.
 */
#include "server/compat.h"

#include "api/extension.h"
#include "api/row.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(ha_api_readable);
PG_FUNCTION_INFO_V1(ha_api_statement_rows);

/* Each byte that is not valid in this database's encoding becomes a question mark. */
Datum
ha_api_readable(PG_FUNCTION_ARGS)
{
	char *all = TextDatumGetCString(PG_GETARG_DATUM(0));
	int length = (int) strlen(all);

	for (int at = 0; (at += pg_encoding_verifymbstr(GetDatabaseEncoding(), all + at, length - at)) < length;)
		all[at] = '?';
	return CStringGetTextDatum(all);
}

static void
put_json(TupleTableSlot *slot, void *fcinfo)
{
	char *json = TextDatumGetCString(DirectFunctionCall1(row_to_json, ExecFetchSlotHeapTupleDatum(slot)));
	HaRow row = {0};

	ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(json)));
	ha_row_put(fcinfo, &row);
}

/* pg_stat_statements(texts), or without an argument pg_stat_statements_info(). */
Datum
ha_api_statement_rows(PG_FUNCTION_ARGS)
{
	Const *texts = PG_NARGS() > 0 ? (Const *) makeBoolConst(PG_GETARG_BOOL(0), false) : NULL;
	const char *name = texts != NULL ? "pg_stat_statements" : "pg_stat_statements_info";
	Oid function = ha_extension_function("pg_stat_statements", name, PG_NARGS());

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	if (OidIsValid(function))
		ha_extension_call(function, texts, put_json, fcinfo);
	return (Datum) 0;
}
