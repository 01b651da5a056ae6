/*
 * statements_library.c: see statements_library.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/statements_library.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/tuplestore.h"

/* Types of the result of pg_stat_statements_1_9(), as make_descriptor() reads them. */
#define COLUMN_TYPES "oobitifffffifffffiiiiiiiiiiiffiin"

bool
ha_statements_are_counted(void)
{
	return GetConfigOption("pg_stat_statements.max", true, false) != NULL &&
		(GetConfigOptionFlags("pg_stat_statements.max", true) & GUC_CUSTOM_PLACEHOLDER) == 0;
}

static TupleDesc
make_descriptor(const char *types)
{
	static const char letter[] = "obitfn";
	static const Oid oid[] = {OIDOID, BOOLOID, INT8OID, TEXTOID, FLOAT8OID, NUMERICOID};
	List *names = NIL;
	List *oids = NIL;
	List *typmods = NIL;
	List *collations = NIL;

	for (; *types != '\0'; types++)
	{
		names = lappend(names, makeString("column"));
		oids = lappend_oid(oids, oid[strchr(letter, *types) - letter]);
		typmods = lappend_int(typmods, -1);
		collations = lappend_oid(collations, InvalidOid);
	}
	return BlessTupleDesc(BuildDescFromLists(names, oids, typmods, collations));
}

static Datum
call_library(const char *symbol, const char *types, bool texts, ReturnSetInfo *result)
{
	LOCAL_FCINFO(call, 1);
	int encoding = GetDatabaseEncoding();
	volatile Datum value = 0;
	FmgrInfo function;

	/* Under the OID of a function that returns "record", it takes its columns from the caller. */
	fmgr_info(F_JSON_TO_RECORD, &function);
	function.fn_addr = (PGFunction) load_external_function("pg_stat_statements", symbol, true, NULL);
	*result = (ReturnSetInfo){.type = T_ReturnSetInfo,
							  .econtext = CreateStandaloneExprContext(),
							  .expectedDesc = make_descriptor(types),
							  .allowedModes = SFRM_Materialize};
	InitFunctionCallInfoData(*call, &function, 1, InvalidOid, NULL, (Node *) result);
	call->args[0] = (NullableDatum){BoolGetDatum(texts), false};

	/* We convert the texts. It would fail on the first that this database's encoding cannot hold. */
	SetDatabaseEncoding(PG_SQL_ASCII);
	PG_TRY();
	{
		value = FunctionCallInvoke(call);
	}
	PG_FINALLY();
	{
		SetDatabaseEncoding(encoding);
	}
	PG_END_TRY();
	return value;
}

void
ha_statements_each(bool texts, void (*each)(const Datum *column, void *arg), void *arg)
{
	ReturnSetInfo result;
	TupleTableSlot *slot;

	(void) call_library("pg_stat_statements_1_9", COLUMN_TYPES, texts, &result);
	slot = MakeSingleTupleTableSlot(result.setDesc, &TTSOpsMinimalTuple);
	while (tuplestore_gettupleslot(result.setResult, true, false, slot))
	{
		const Datum *column = slot->tts_values;

		CHECK_FOR_INTERRUPTS();
		slot_getallattrs(slot);
		if (!slot->tts_isnull[HA_PGSS_QUERY_ID] && !(texts && slot->tts_isnull[HA_PGSS_QUERY]))
			each(column, arg);
	}
	ExecDropSingleTupleTableSlot(slot);
	tuplestore_end(result.setResult);
	FreeExprContext(result.econtext, true);
}

bool
ha_statements_info_changed(AttrNumber column, int64 *last)
{
	ReturnSetInfo result;
	Datum info = call_library("pg_stat_statements_info", "ii", false, &result);
	int64 before = *last;
	bool null;

	*last = DatumGetInt64(GetAttributeByNum(DatumGetHeapTupleHeader(info), column, &null));
	return *last != before;
}
