/*
 * statements.c: SQL functions that read pg_stat_statements.
 */
#include "runtime/server/compat.h"

#include "runtime/server/extension.h"
#include "runtime/server/row.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(ha_api_statement_rows);

static void
put_json(TupleTableSlot *slot, void *fcinfo)
{
	char *json = TextDatumGetCString(DirectFunctionCall1(row_to_json, ExecFetchSlotHeapTupleDatum(slot)));
	HaRow row = {0};

	ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(json)));
	ha_row_put(fcinfo, &row);
}

/* pg_stat_statements(texts), or, for version 1.0, without an argument pg_stat_statements_info(). */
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
