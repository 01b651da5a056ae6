/*
 * silence.c: silences an alert for the program.
 *
 * The role of the members is not allowed to write, so a visit stores the silence. That also waits for no standby.
 */
#include "runtime/server/compat.h"

#include "access/xact.h"
#include "catalog/pg_type_d.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "jobs/server/visit.h"
#include "libpq/pqformat.h"
#include "repair/server/operator.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#define LIMIT_MS 20000
#define RESULT_COLUMNS 3

extern PGDLLEXPORT void ha_silence_job(StringInfo request, StringInfo reply);
HA_SQL_FUNCTION(ha_api_silence_alert);

static const char store_query[] = "SELECT * FROM haops_internal.store_silence($1, $2, nullif($3, ''), $4)";

/* The request has the arguments of the query, and the reply its columns. */
void
ha_silence_job(StringInfo request, StringInfo reply)
{
	Oid types[] = {INT8OID, INT4OID, TEXTOID, TEXTOID};
	Datum values[lengthof(types)];

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	values[0] = Int64GetDatum(pq_getmsgint64(request));
	values[1] = Int32GetDatum((int32) pq_getmsgint(request, sizeof(int32)));
	values[2] = CStringGetTextDatum(ha_job_get_text(request));
	values[3] = CStringGetTextDatum(ha_job_get_text(request));
	SPI_connect();
	if (SPI_execute_with_args(store_query, lengthof(types), types, values, NULL, false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not store the silence");
	for (int column = 1; column <= RESULT_COLUMNS; column++)
		ha_job_put_text(reply, SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, column));
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

/* haops_internal.silence_alert(number, seconds, reason, actor) */
Datum
ha_api_silence_alert(PG_FUNCTION_ARGS)
{
	const char *actor = ha_operator_require(&fcinfo->args[3]);
	StringInfo request = makeStringInfo();
	const char *reason = "";
	const char *until;
	HaRow row = {0};
	StringInfo reply;

	InitMaterializedSRF(fcinfo, 0);
	if (PG_ARGISNULL(0) || PG_ARGISNULL(1))
		ereport(ERROR, errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("a silence needs an alert and a length"));
	if (!PG_ARGISNULL(2))
		reason = TextDatumGetCString(PG_GETARG_DATUM(2));
	pq_sendint64(request, PG_GETARG_INT64(0));
	pq_sendint32(request, PG_GETARG_INT32(1));
	ha_job_put_text(request, reason);
	ha_job_put_text(request, actor);
	reply = ha_visit(MyDatabaseId, "ha_silence_job", request, LIMIT_MS);
	ha_row_add_int8(&row, strtoi64(ha_job_get_text(reply), NULL, 10));
	until = ha_job_get_text(reply);
	ha_row_add_text(&row, until);
	(void) ha_shmem_say(HA_EVENT(HA_EV_SILENCED, HA_ARG_INT(PG_GETARG_INT64(0)), ha_job_get_text(reply), until, actor));
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}
