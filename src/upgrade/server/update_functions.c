/*
 * update_functions.c: the functions with which the update script works on the user's objects.
 *
 * Parsing a user's text can already run his code, such as the check of a domain. So each function acts as the role
 * that it is given, and what that role defines is not recorded as a part of the extension.
 */
#include "runtime/server/compat.h"

#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "commands/view.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "parser/analyze.h"
#include "runtime/server/sql_function.h"
#include "tcop/tcopprot.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"

HA_SQL_FUNCTION(ha_api_update_run_as);
HA_SQL_FUNCTION(ha_api_update_bind_view);
HA_SQL_FUNCTION(ha_api_update_result_columns);

/* The first two arguments of each function are the role and the text. */
typedef Datum (*Work)(const char *text, FunctionCallInfo fcinfo);

static Datum
as_role(Work work, FunctionCallInfo fcinfo)
{
	Datum result;
	Oid user;
	int context;
	int guc_level;

	if (!creating_extension || !superuser())
		elog(ERROR, "only the update script of pg_haops can call this function");
	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(PG_GETARG_OID(0), context | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	guc_level = NewGUCNestLevel();
	creating_extension = false;
	PG_TRY();
	{
		result = work(text_to_cstring(PG_GETARG_TEXT_PP(1)), fcinfo);
	}
	PG_FINALLY();
	{
		creating_extension = true;
	}
	PG_END_TRY();
	AtEOXact_GUC(false, guc_level);
	SetUserIdAndSecContext(user, context);
	return result;
}

static Query *
analyze_query(const char *text)
{
	List *statements = pg_parse_query(text);

	if (list_length(statements) != 1 || !IsA(linitial_node(RawStmt, statements)->stmt, SelectStmt))
		ereport(ERROR, errcode(ERRCODE_SYNTAX_ERROR), errmsg("the text is not a single query"));
	return parse_analyze_fixedparams(linitial_node(RawStmt, statements), text, NULL, 0, NULL);
}

static Datum
run_statement(const char *text, FunctionCallInfo fcinfo)
{
	SPI_connect();
	if (SPI_execute(text, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", text);
	SPI_finish();
	PG_RETURN_VOID();
}

/* Unlike CREATE OR REPLACE VIEW, this works for a materialized view too, and needs no CREATE on the schema. */
static Datum
bind_view(const char *text, FunctionCallInfo fcinfo)
{
	StoreViewQuery(PG_GETARG_OID(2), analyze_query(text), true);
	PG_RETURN_VOID();
}

static Datum
list_result_columns(const char *text, FunctionCallInfo fcinfo)
{
	List *columns = analyze_query(text)->targetList;
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	ListCell *cell;

	foreach (cell, columns)
	{
		const TargetEntry *column = lfirst_node(TargetEntry, cell);

		if (!column->resjunk)
			accumArrayResult(names, CStringGetTextDatum(column->resname), false, TEXTOID, CurrentMemoryContext);
	}
	return makeArrayResult(names, CurrentMemoryContext);
}

/* haops_update.run_as(role, statement) runs a statement of the DBA's. */
Datum
ha_api_update_run_as(PG_FUNCTION_ARGS)
{
	return as_role(run_statement, fcinfo);
}

/* haops_update.bind_view(owner, query, view) has the view use the objects that its query names now. */
Datum
ha_api_update_bind_view(PG_FUNCTION_ARGS)
{
	return as_role(bind_view, fcinfo);
}

/* haops_update.result_columns(role, query) neither plans nor runs the query. */
Datum
ha_api_update_result_columns(PG_FUNCTION_ARGS)
{
	return as_role(list_result_columns, fcinfo);
}
