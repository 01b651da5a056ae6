/*
 * library.c: reads a statement from the library pg_stat_statements, in a database that lacks its extension.
 *
 * DROP SCHEMA public CASCADE drops that extension, while the library goes on counting. The library itself hides the
 * statements of other roles from a caller without pg_read_all_stats.
 */
#include "runtime/server/compat.h"

#include "inspect/server/explain/parts.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/tuplestore.h"

/* These are the columns of version 1.9, which later libraries keep; see history/statements.c. */
#define COLUMN_TYPES "oobitifffffifffffiiiiiiiiiiiffiin"

enum
{
	USER_ID,
	DATABASE_ID,
	QUERY_ID = 3,
	QUERY,
	CALLS = 11,
	BLOCKS_HIT = 18,
	BLOCKS_READ,
	TEMP_WRITTEN = 27
};

bool
ha_explain_library_is_loaded(void)
{
	return GetConfigOption("pg_stat_statements.max", true, false) != NULL &&
		(GetConfigOptionFlags("pg_stat_statements.max", true) & GUC_CUSTOM_PLACEHOLDER) == 0;
}

static void
call_library(ReturnSetInfo *result)
{
	static const Oid types[] =
		{['o'] = OIDOID, ['b'] = BOOLOID, ['i'] = INT8OID, ['t'] = TEXTOID, ['f'] = FLOAT8OID, ['n'] = NUMERICOID};
	int encoding = GetDatabaseEncoding();
	FmgrInfo function;
	LOCAL_FCINFO(call, 1);

	result->expectedDesc = CreateTemplateTupleDesc((int) strlen(COLUMN_TYPES));
	for (int i = 0; COLUMN_TYPES[i] != '\0'; i++)
		TupleDescInitEntry(result->expectedDesc, (AttrNumber) (i + 1), NULL, types[(int) COLUMN_TYPES[i]], -1, 0);

	/* Under the OID of a function that returns "record", it takes its columns from the caller. */
	fmgr_info(F_JSON_TO_RECORD, &function);
	function.fn_addr = (PGFunction) load_external_function("pg_stat_statements", "pg_stat_statements_1_9", true, NULL);
	InitFunctionCallInfoData(*call, &function, 1, InvalidOid, NULL, (Node *) result);
	call->args[0] = (NullableDatum){BoolGetDatum(true), false};

	/* The texts of this database need no conversion, and that of the others could fail. */
	SetDatabaseEncoding(PG_SQL_ASCII);
	PG_TRY();
	{
		(void) FunctionCallInvoke(call);
	}
	PG_FINALLY();
	{
		SetDatabaseEncoding(encoding);
	}
	PG_END_TRY();
}

List *
ha_explain_library_read(int64 queryid)
{
	ReturnSetInfo result = {.type = T_ReturnSetInfo,
							.econtext = CreateStandaloneExprContext(),
							.allowedModes = SFRM_Materialize};
	List *entries = NIL;
	List *users = NIL;
	TupleTableSlot *slot;

	call_library(&result);
	slot = MakeSingleTupleTableSlot(result.setDesc, &TTSOpsMinimalTuple);
	while (tuplestore_gettupleslot(result.setResult, true, false, slot))
	{
		const Datum *column = slot->tts_values;
		HaStatement *entry;

		CHECK_FOR_INTERRUPTS();
		slot_getallattrs(slot);
		if (slot->tts_isnull[QUERY_ID] || slot->tts_isnull[QUERY] || DatumGetInt64(column[QUERY_ID]) != queryid ||
			DatumGetObjectId(column[DATABASE_ID]) != MyDatabaseId ||
			list_member_oid(users, DatumGetObjectId(column[USER_ID])))
			continue;
		entry = palloc0(sizeof(HaStatement));
		entry->userid = DatumGetObjectId(column[USER_ID]);
		entry->text = TextDatumGetCString(column[QUERY]);
		entry->blocks = (double) (DatumGetInt64(column[BLOCKS_HIT]) + DatumGetInt64(column[BLOCKS_READ])) /
			(double) Max(DatumGetInt64(column[CALLS]), 1);
		entry->spilled = DatumGetInt64(column[TEMP_WRITTEN]) > 0;
		entries = lappend(entries, entry);
		users = lappend_oid(users, entry->userid);
	}
	ExecDropSingleTupleTableSlot(slot);
	tuplestore_end(result.setResult);
	FreeExprContext(result.econtext, true);
	return entries;
}
