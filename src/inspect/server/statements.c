/*
 * statements.c: SQL functions that read pg_stat_statements.
 */
#include "runtime/server/compat.h"

#include "runtime/server/extension.h"
#include "runtime/server/row.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"

HA_SQL_FUNCTION(ha_api_statement_rows);

static void
put_json(TupleTableSlot *slot, void *fcinfo)
{
	char *json = TextDatumGetCString(DirectFunctionCall1(row_to_json, ExecFetchSlotHeapTupleDatum(slot)));
	HaRow row = {0};

	ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(json)));
	ha_row_put(fcinfo, &row);
}

/* The rows of pg_stat_statements(texts). */
Datum
ha_api_statement_rows(PG_FUNCTION_ARGS)
{
	Const *texts = (Const *) makeBoolConst(PG_GETARG_BOOL(0), false);
	Oid function = ha_extension_function("pg_stat_statements", "pg_stat_statements", 1);

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	if (OidIsValid(function))
		ha_extension_call(function, texts, put_json, fcinfo);
	return (Datum) 0;
}
