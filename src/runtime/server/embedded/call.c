/*
 * call.c: see call.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/embedded/call.h"

#include "access/htup_details.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "runtime/server/embedded/embedded.h"
#include "parser/parser.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/tuplestore.h"

/* What a call has returned so far. */
typedef struct Output
{
	const HaScriptFunction *function;
	MemoryContext memory;
	ArrayBuildState *rows; /* NULL: the caller wants a scalar */
	NullableDatum scalar;
} Output;

static void
add_row(Output *output, Datum *values, bool *nulls)
{
	HeapTuple row = heap_form_tuple(output->function->columns, values, nulls);

	accumArrayResult(output->rows, HeapTupleGetDatum(row), false, RECORDOID, output->memory);
	heap_freetuple(row);
}

/* ---- Functions in C ---- */

/*
 * The function sees a call of its own. PostgreSQL's helpers look its result type up by fn_oid, and take the columns
 * from the caller if that is a function that returns any record.
 */
static FmgrInfo *
describe_call(HaScriptFunction *function, FmgrInfo *carrier, int count)
{
	MemoryContext caller = MemoryContextSwitchTo(carrier->fn_mcxt);
	FuncExpr *call = (FuncExpr *) copyObject(carrier->fn_expr);
	FmgrInfo *info = palloc(sizeof(FmgrInfo));

	if (function->address == NULL)
		function->address = (PGFunction) load_external_function("pg_haops", function->symbol, true, NULL);
	call->args = list_truncate(call->args, count);
	*info = (FmgrInfo){.fn_addr = function->address,
					   .fn_oid = F_JSON_TO_RECORD,
					   .fn_nargs = (short) count,
					   .fn_mcxt = carrier->fn_mcxt,
					   .fn_expr = (Node *) call};
	MemoryContextSwitchTo(caller);
	return info;
}

static void
add_stored_rows(Output *output, const ReturnSetInfo *set)
{
	TupleTableSlot *slot = MakeSingleTupleTableSlot(set->setDesc, &TTSOpsMinimalTuple);

	while (tuplestore_gettupleslot(set->setResult, true, false, slot))
	{
		CHECK_FOR_INTERRUPTS();
		slot_getallattrs(slot);
		add_row(output, slot->tts_values, slot->tts_isnull);
	}
	ExecDropSingleTupleTableSlot(slot);
	tuplestore_end(set->setResult);
}

static void
call_c(HaScriptFunction *function, FunctionCallInfo carrier, int count, Output *output)
{
	LOCAL_FCINFO(call, FUNC_MAX_ARGS);
	ExprContext context = {.type = T_ExprContext,
						   .ecxt_per_query_memory = CurrentMemoryContext,
						   .ecxt_per_tuple_memory = CurrentMemoryContext};
	ReturnSetInfo set = {.type = T_ReturnSetInfo,
						 .econtext = &context,
						 .expectedDesc = function->columns,
						 .allowedModes = SFRM_Materialize};
	Datum result;

	if (carrier->flinfo->fn_extra == NULL)
		carrier->flinfo->fn_extra = describe_call(function, carrier->flinfo, count);
	InitFunctionCallInfoData(*call, carrier->flinfo->fn_extra, (short) count, carrier->fncollation, NULL,
							 (Node *) &set);
	memcpy(call->args, carrier->args, sizeof(NullableDatum) * count);
	result = FunctionCallInvoke(call);
	if (output->rows == NULL)
		output->scalar = (NullableDatum){result, call->isnull};
	else if (set.setResult != NULL)
		add_stored_rows(output, &set);
	else if (!function->returns_set && function->columns->natts == 1)
		add_row(output, &result, &call->isnull);
	else if (!function->returns_set && !call->isnull)
		accumArrayResult(output->rows, result, false, RECORDOID, output->memory);
}

/* ---- Functions in SQL ---- */

/* The casts do what PostgreSQL does to the result of a function in SQL. */
static SPIPlanPtr
prepare(HaScriptFunction *function)
{
	const List *statements = raw_parser(function->query, RAW_PARSE_DEFAULT);
	const RawStmt *statement = linitial(statements);
	StringInfo columns = makeStringInfo();
	StringInfo casts = makeStringInfo();
	const char *query;
	SPIPlanPtr plan;

	if (list_length(statements) != 1 || !IsA(statement->stmt, SelectStmt))
		ha_script_refuse(function->schema, function->name);
	for (int i = 0; i < function->columns->natts; i++)
	{
		appendStringInfo(columns, "%sc%d", i > 0 ? ", " : "", i);
		appendStringInfo(casts, "%sbody.c%d::%s", i > 0 ? ", " : "", i,
						 format_type_be(TupleDescAttr(function->columns, i)->atttypid));
	}
	query = statement->stmt_len > 0 ? pnstrdup(function->query, statement->stmt_location + statement->stmt_len) :
									  function->query;
	plan = SPI_prepare_params(psprintf("SELECT %s FROM (%s\n) AS body (%s)", casts->data, ha_embedded_expand(query),
									   columns->data),
							  (ParserSetupHook) sql_fn_parser_setup, &function->inputs, CURSOR_OPT_GENERIC_PLAN);
	SPI_keepplan(plan);
	return plan;
}

static void
call_sql(HaScriptFunction *function, FunctionCallInfo carrier, Output *output)
{
	ParamListInfo parameters = makeParamList(function->inputs.nargs);
	Datum *values = palloc(sizeof(Datum) * function->columns->natts);
	bool *nulls = palloc(sizeof(bool) * function->columns->natts);

	for (int i = 0; i < function->inputs.nargs; i++)
		parameters->params[i] = (ParamExternData){.value = carrier->args[i].value,
												  .isnull = carrier->args[i].isnull,
												  .ptype = function->inputs.argtypes[i]};
	SPI_connect();
	if (function->plan == NULL)
		function->plan = prepare(function);
	if (SPI_execute_plan_with_paramlist(function->plan, parameters, !function->is_volatile,
										function->returns_set ? 0 : 1) != SPI_OK_SELECT)
		elog(ERROR, "the body of %s is not a query", function->name);
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		Form_pg_attribute first = TupleDescAttr(function->columns, 0);

		heap_deform_tuple(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, values, nulls);
		if (output->rows != NULL)
			add_row(output, values, nulls);
		else if (!nulls[0])
			output->scalar = (NullableDatum){SPI_datumTransfer(values[0], first->attbyval, first->attlen), false};
	}
	SPI_finish();
}

void
ha_embedded_supply(const char *name, const char *rows)
{
	HaScriptFunction *function = ha_script_function("haops_internal", name, -1);
	StringInfo columns = makeStringInfo();

	for (int i = 0; i < function->columns->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(function->columns, i);

		appendStringInfo(columns, "%s%s %s", i > 0 ? ", " : "", quote_identifier(NameStr(column->attname)),
						 format_type_be(column->atttypid));
	}
	function->symbol = NULL;
	function->query = MemoryContextStrdup(TopMemoryContext,
										  psprintf("SELECT * FROM pg_catalog.jsonb_to_recordset(%s) AS r (%s)",
												   quote_literal_cstr(rows), columns->data));
}

/* ---- Either ---- */

/* As for an installed function, an error undoes the settings when its transaction or subtransaction is aborted. */
static void
call_with_settings(HaScriptFunction *function, FunctionCallInfo carrier, int count, Output *output)
{
	int level = function->settings != NIL ? NewGUCNestLevel() : 0;
	ListCell *cell;

	foreach (cell, function->settings)
		(void) set_config_option(lfirst_node(VariableSetStmt, cell)->name, ExtractSetVariableArgs(lfirst(cell)),
								 PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	if (function->symbol != NULL)
		call_c(function, carrier, count, output);
	else if (function->query != NULL)
		call_sql(function, carrier, output);
	else
		ha_script_refuse(function->schema, function->name);
	if (function->settings != NIL)
		AtEOXact_GUC(true, level);
}

Datum
ha_embedded_call(HaScriptFunction *function, FunctionCallInfo carrier, int count)
{
	Output output = {function, CurrentMemoryContext, .scalar.isnull = true};
	bool skipped = false;

	check_stack_depth();
	if (get_fn_expr_rettype(carrier->flinfo) == RECORDARRAYOID)
		output.rows = initArrayResult(RECORDOID, CurrentMemoryContext, false);
	for (int i = 0; i < count; i++)
		skipped |= function->is_strict && carrier->args[i].isnull;
	if (!skipped)
		call_with_settings(function, carrier, count, &output);
	if (output.rows == NULL)
	{
		carrier->isnull = output.scalar.isnull;
		return output.scalar.value;
	}
	if (!function->returns_set && output.rows->nelems == 0)
		accumArrayResult(output.rows, (Datum) 0, true, RECORDOID, output.memory);
	return makeArrayResult(output.rows, CurrentMemoryContext);
}

Datum
ha_embedded_value(const char *name)
{
	HaScriptFunction *function = ha_script_function("haops_internal", name, 0);
	Output output = {function, CurrentMemoryContext};
	LOCAL_FCINFO(no_arguments, 1);

	memset(no_arguments, 0, SizeForFunctionCallInfo(1));
	call_with_settings(function, no_arguments, 0, &output);
	return output.scalar.value;
}
