/*
 * extension.c: see extension.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/extension.h"

#include "catalog/dependency.h"
#include "catalog/pg_proc.h"
#include "commands/extension.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "nodes/makefuncs.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/tuplestore.h"

Oid
ha_extension_function(const char *extension, const char *name, int arguments)
{
	Oid owner = get_extension_oid(extension, true);
	CatCList *all = SearchSysCacheList1(PROCNAMEARGSNSP, CStringGetDatum(name));
	Oid found = InvalidOid;

	for (int i = 0; OidIsValid(owner) && i < all->n_members; i++)
	{
		Form_pg_proc function = (Form_pg_proc) GETSTRUCT(&all->members[i]->tuple);

		if (superuser_arg(function->proowner) && function->pronargs == arguments &&
			getExtensionOfObject(ProcedureRelationId, function->oid) == owner)
			found = function->oid;
	}
	ReleaseSysCacheList(all);
	return found;
}

void
ha_extension_call(Oid function, Const *argument, void (*each)(TupleTableSlot *row, void *arg), void *arg)
{
	EState *state = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(state->es_query_cxt);
	MemoryContext of_row = AllocSetContextCreate(state->es_query_cxt, "pg_haops row", ALLOCSET_DEFAULT_SIZES);
	ExprContext *context = CreateExprContext(state);
	FuncExpr *call = makeFuncExpr(function, get_func_rettype(function), argument != NULL ? list_make1(argument) : NIL,
								  InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL);
	TupleDesc form = get_expr_result_tupdesc((Node *) call, false);
	TupleTableSlot *row = MakeSingleTupleTableSlot(BlessTupleDesc(form), &TTSOpsMinimalTuple);
	Tuplestorestate *rows;

	call->funcretset = get_func_retset(function);
	rows = ExecMakeTableFunctionResult(ExecInitTableFunctionResult((Expr *) call, context, NULL), context, of_row, form,
									   false);
	while (tuplestore_gettupleslot(rows, true, false, row))
	{
		CHECK_FOR_INTERRUPTS();
		MemoryContextSwitchTo(of_row);
		each(row, arg);
		MemoryContextSwitchTo(state->es_query_cxt);
		MemoryContextReset(of_row);
	}
	ExecDropSingleTupleTableSlot(row);
	tuplestore_end(rows);
	MemoryContextSwitchTo(caller);
	FreeExecutorState(state);
}
