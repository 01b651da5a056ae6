/*
 * update_functions.c: the functions with which the update script works on the user's objects.
 *
 * What they define is not recorded as a part of the extension. Parsing a text can already run code: a constant of a
 * domain is checked as the domain's owner likes, and he need not be the owner of the text. So a user's text is parsed
 * in the sandbox of the rules, where only immutable functions of superusers run.
 */
#include "runtime/server/compat.h"

#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "commands/view.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "parser/analyze.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/sql_function.h"
#include "tcop/tcopprot.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"

HA_SQL_FUNCTION(ha_api_update_run_as);
HA_SQL_FUNCTION(ha_api_update_redefine);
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

/* Unlike CREATE OR REPLACE VIEW, this works for a materialized view too, and keeps the options. */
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

static Datum
in_sandbox(Work work, FunctionCallInfo fcinfo)
{
	volatile Datum result = 0;

	ha_rights_begin(InvalidOid, text_to_cstring(PG_GETARG_TEXT_PP(1)));
	PG_TRY();
	{
		result = as_role(work, fcinfo);
	}
	PG_FINALLY();
	{
		ha_rights_end();
	}
	PG_END_TRY();
	return result;
}

/* The sandbox would refuse the DBA's event triggers, and they have seen this definition before. */
static Datum
redefine(const char *text, FunctionCallInfo fcinfo)
{
	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	return run_statement(text, fcinfo);
}

/* haops_update.run_as(role, statement) runs a statement that has nothing of a user's but names, such as a GRANT. */
Datum
ha_api_update_run_as(PG_FUNCTION_ARGS)
{
	return as_role(run_statement, fcinfo);
}

/* haops_update.redefine(role, statement) runs a CREATE OR REPLACE for a user's object, which keeps its owner. */
Datum
ha_api_update_redefine(PG_FUNCTION_ARGS)
{
	return in_sandbox(redefine, fcinfo);
}

/* haops_update.bind_view(role, query, view) has the view use the objects that its query names now. */
Datum
ha_api_update_bind_view(PG_FUNCTION_ARGS)
{
	return in_sandbox(bind_view, fcinfo);
}

/* haops_update.result_columns(role, query) neither plans nor runs the query. */
Datum
ha_api_update_result_columns(PG_FUNCTION_ARGS)
{
	return in_sandbox(list_result_columns, fcinfo);
}
