/*
 * other_database.c: runs a step of the report in another database, which needs no extension; see report_databases.sql.
 *
 * The step runs read only, with the rights of the caller, on the definitions that the library contains.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "jobs/server/visit.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/words.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h" /* get_database_name(), since 19 */
#include "utils/snapmgr.h"

#define LIMIT_MS 540000 /* the program waits for ten minutes */

static const struct
{
	const char *name;
	const char *query;
} steps[] = {
	{"part", "SELECT haops_internal.report_part($1)"},
	{"merge", "SELECT haops_internal.report_merge($1 -> 'parts', $1 -> 'previous', ($1 ->> 'zh')::boolean)"},
};

HA_SQL_FUNCTION(ha_api_report_in);
extern PGDLLEXPORT void ha_report_step_job(StringInfo request, StringInfo reply);

/* ---- In the other database ---- */

void
ha_report_step_job(StringInfo request, StringInfo reply)
{
	Oid user = pq_getmsgint(request, sizeof(Oid));
	const char *query = steps[pq_getmsgbyte(request)].query;
	Datum argument;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) set_config_option("TimeZone", ha_job_get_text(request), PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SET, true, 0,
							 false);
	argument = CStringGetTextDatum(ha_job_get_text(request));
	ha_embedded_begin();
	while (request->cursor < request->len)
	{
		const char *function = ha_job_get_text(request);

		ha_embedded_supply(function, ha_job_get_text(request));
	}
	XactReadOnly = true;
	SetUserIdAndSecContext(user, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	pgstat_report_activity(STATE_RUNNING, query);
	SPI_connect();
	if (SPI_execute_with_args(ha_embedded_expand(query), 1, &(Oid){JSONOID}, &argument, NULL, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not run a step of the report");
	ha_job_put_text(reply, SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1));
	SPI_finish();
	PopActiveSnapshot();
	AbortCurrentTransaction();
}

/* ---- In the caller's database ---- */

/* The caller must not choose these rows: a forged statement would be planned with the rights of its role. */
static void
put_supplies(StringInfo request, Datum database, Datum argument)
{
	SPI_connect();
	if (SPI_execute_with_args("SELECT * FROM haops_internal.report_supplies($1, $2)", 2, (Oid[]){OIDOID, JSONOID},
							  (Datum[]){database, argument}, NULL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read what the report needs in another database");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		ha_job_put_text(request, SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1));
		ha_job_put_text(request, SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 2));
	}
	SPI_finish();
}

/* haops_internal.report_in(database oid, step text, argument json) */
Datum
ha_api_report_in(PG_FUNCTION_ARGS)
{
	Oid database = PG_GETARG_OID(0);
	const char *name = get_database_name(database);
	StringInfo request = makeStringInfo();
	size_t step = 0;

	while (step < lengthof(steps) && strcmp(steps[step].name, text_to_cstring(PG_GETARG_TEXT_PP(1))) != 0)
		step++;
	if (step == lengthof(steps))
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("the report step must be \"part\" or \"merge\""));
	if (name == NULL)
		ereport(ERROR, errcode(ERRCODE_UNDEFINED_DATABASE), errmsg("database with OID %u does not exist", database));
	if (!DatumGetBool(
			DirectFunctionCall2(has_database_privilege_id, PG_GETARG_DATUM(0), CStringGetTextDatum("CONNECT"))))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_DATABASE, ha_words_cut(pstrdup(name), NAMEDATALEN));
	pq_sendint32(request, GetUserId());
	pq_sendbyte(request, (uint8) step);
	ha_job_put_text(request, GetConfigOption("TimeZone", false, false));
	ha_job_put_text(request, text_to_cstring(PG_GETARG_TEXT_PP(2)));
	put_supplies(request, PG_GETARG_DATUM(0), PG_GETARG_DATUM(2));
	return DirectFunctionCall1(json_in,
							   CStringGetDatum(
								   ha_job_get_text(ha_visit(database, "ha_report_step_job", request, LIMIT_MS))));
}
