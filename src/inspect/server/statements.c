/*
 * statements.c: SQL functions that read pg_stat_statements, and make texts of other databases readable.
 */
#include "runtime/server/compat.h"

#include "runtime/server/extension.h"
#include "runtime/server/row.h"
#include "catalog/namespace.h"
#include "common/string.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(ha_api_readable);
PG_FUNCTION_INFO_V1(ha_api_from_utf8);
PG_FUNCTION_INFO_V1(ha_api_statement_rows);

/* Puts a question mark for each byte that is invalid, or has no equivalent in the other encoding. Returns that form. */
static char *
convert(char *all, int from, int to)
{
	int length = (int) strlen(all);
	int room = (int) Min((Size) length * MAX_CONVERSION_GROWTH + 1, MaxAllocSize);
	Oid proc = from == to || pg_is_ascii(all) ? InvalidOid : FindDefaultConversionProc(from, to);
	unsigned char *other = OidIsValid(proc) ? palloc(room) : NULL;

	for (int at = 0;; all[at] = '?')
	{
		CHECK_FOR_INTERRUPTS();
		at += other == NULL ?
			pg_encoding_verifymbstr(from, all + at, length - at) :
			pg_do_encoding_conversion_buf(proc, from, to, (unsigned char *) all + at, length - at, other, room, true);
		if (at == length)
			break;
	}
	return other == NULL ? all : (char *) pg_do_encoding_conversion((unsigned char *) all, length, from, to);
}

Datum
ha_api_readable(PG_FUNCTION_ARGS)
{
	char *all = TextDatumGetCString(PG_GETARG_DATUM(0));

	(void) convert(all, GetDatabaseEncoding(), PG_UTF8);
	return CStringGetTextDatum(all);
}

Datum
ha_api_from_utf8(PG_FUNCTION_ARGS)
{
	char *all = convert(TextDatumGetCString(PG_GETARG_DATUM(0)), PG_UTF8, GetDatabaseEncoding());

	pg_verifymbstr(all, (int) strlen(all), false);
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
