/*
 * fix.c: the SQL functions that show and begin the repair of an alert. The program and the page call them too.
 *
 * The caller gives only the alert's number. What is to be done comes from the column that the alerts worker has
 * written, which it fills only for the queries of default rules. A standby's copy of that table can be old, because
 * the session that is to be ended may hold up replay. So the program, and nobody else, brings the leader's row along.
 */
#include "runtime/server/compat.h"

#include "access/xlog.h"
#include "alerts/server/part.h"
#include "catalog/pg_type_d.h"
#include "commands/dbcommands.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "jobs/server/visit.h"
#include "repair/server/operator.h"
#include "repair/server/plan.h"
#include "runtime/server/encoding.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#define PLAN_LIMIT_MS 20000
#define POLL_MS 10

/* Most repairs are done by then. A new index would wait for the caller's own snapshot for as long as it waited. */
#define PATIENCE_MS 500

HA_SQL_FUNCTION(ha_api_repair_plan);
HA_SQL_FUNCTION(ha_api_repair_begin);
HA_SQL_FUNCTION(ha_api_repairs);

static const char stored_query[] = "SELECT alert_id, repair, labels ->> 'node' FROM haops_internal.present_alert($1)";
static const char brought_query[] = "SELECT coalesce($1 ->> 'alert_id', ''), $1 ->> 'repair', $1 ->> 'node'";

/* An alert with the label "node" is about that member's sessions or slots. Any other is about the leader. */
static void
require_place(int64 number, const char *node)
{
	HaStatus *status = palloc0(sizeof(HaStatus));

	(void) ha_alert_part(status);
	if (ha_preflight_member && node != NULL && strcmp(node, ha_alert_node(status)) != 0)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("alert " INT64_FORMAT " must be repaired on member %s", number, node),
				errhint("Connect to that member, or run pg_haops fix on any."));
	if (RecoveryInProgress() && (node == NULL || !ha_preflight_member))
		ereport(ERROR, errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
				errmsg("alert " INT64_FORMAT " must be repaired on the primary", number));
}

static void
read_alert(int64 number, const NullableDatum *brought)
{
	const char *query = stored_query;
	Datum value = Int64GetDatum(number);
	Oid type = INT8OID;

	if (!brought->isnull && RecoveryInProgress() && ha_operator_is_program())
	{
		query = brought_query;
		value = brought->value;
		type = JSONBOID;
	}
	if (SPI_execute_with_args(query, 1, &type, &value, NULL, true, 1) != SPI_OK_SELECT || SPI_processed == 0)
		elog(ERROR, "could not read the alert");
}

static HaRepair
repair_of_alert(int64 number, const NullableDatum *brought)
{
	HaRepair repair = {.state = HA_REPAIR_RUNNING, .number = number, .started_at = GetCurrentTimestamp()};
	const char *label;

	SPI_connect();
	read_alert(number, brought);
	label = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 2);
	if (label == NULL || ha_repair_kind(label) == HA_REPAIR_NONE)
		ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("alert %lld has no repair; its description says what to do", (long long) number));
	require_place(number, SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 3));
	strlcpy(repair.alert_id, SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1), sizeof(repair.alert_id));
	strlcpy(repair.label, label, sizeof(repair.label));
	SPI_finish();
	repair.database = ha_repair_database(repair.label);
	if (!OidIsValid(repair.database))
		repair.database = MyDatabaseId;
	if (get_database_name(repair.database) == NULL)
		ha_repair_raise_obsolete();
	return repair;
}

/* haops_internal.repair_plan(number, brought) */
Datum
ha_api_repair_plan(PG_FUNCTION_ARGS)
{
	const int texts = 2 + 2 * HA_LANGUAGE_COUNT;
	StringInfo request = makeStringInfo();
	const HaRepairWords *words;
	HaRow row = {0};
	StringInfo reply;
	HaRepair repair;

	(void) ha_operator_require(NULL);
	InitMaterializedSRF(fcinfo, 0);
	if (PG_ARGISNULL(0))
		return (Datum) 0;
	repair = repair_of_alert(PG_GETARG_INT64(0), &fcinfo->args[1]);
	words = ha_repair_words(ha_repair_kind(repair.label));
	appendStringInfoString(request, repair.label);
	reply = ha_visit(repair.database, "ha_repair_plan_job", request, PLAN_LIMIT_MS);
	ha_row_add_text(&row, words->name);
	ha_row_add_text(&row, words->why[HA_LANGUAGE_EN]);
	ha_row_add_text(&row, words->risk[HA_LANGUAGE_EN]);
	for (int i = 0; i < texts; i++)
		ha_row_add_text(&row, ha_job_get_text(reply));
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}

static void
await_end(int place)
{
	for (int waited_ms = 0; waited_ms < PATIENCE_MS && ha_repairs_read(place).state == HA_REPAIR_RUNNING;
		 waited_ms += POLL_MS)
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/* haops_internal.repair_begin(number, plan_id, actor, brought) */
Datum
ha_api_repair_begin(PG_FUNCTION_ARGS)
{
	const char *actor = ha_operator_require(&fcinfo->args[2]);
	BackgroundWorkerHandle *handle;
	HaRepair repair;
	int place;

	if (PG_ARGISNULL(0) || PG_ARGISNULL(1))
		ereport(ERROR, errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("a repair needs an alert and a plan"));
	repair = repair_of_alert(PG_GETARG_INT64(0), &fcinfo->args[3]);
	text_to_cstring_buffer(PG_GETARG_TEXT_PP(1), repair.plan_id, sizeof(repair.plan_id));
	text_to_cstring_buffer(cstring_to_text(actor), repair.actor, sizeof(repair.actor));
	place = ha_repairs_claim(&repair);
	handle = ha_workers_start(HA_WORKER_REPAIR, Int32GetDatum(place));
	if (handle == NULL)
	{
		ha_repairs_write(place, &(HaRepair){0});
		ereport(ERROR, errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				errmsg("no background worker slot is free; try again, or raise max_worker_processes"));
	}
	pfree(handle);
	await_end(place);
	PG_RETURN_TIMESTAMPTZ(repair.started_at);
}

static void
put_repair(FunctionCallInfo fcinfo, const HaRepair *repair)
{
	static const char *const states[] = {[HA_REPAIR_RUNNING] = "running",
										 [HA_REPAIR_DONE] = "done",
										 [HA_REPAIR_FAILED] = "failed"};
	HaRow row = {0};

	ha_row_add_int8(&row, repair->number);
	ha_row_add_text(&row, ha_repair_words(ha_repair_kind(repair->label))->name);
	ha_row_add_text(&row, ha_encoding_convert(repair->actor, GetDatabaseEncoding(), GetDatabaseEncoding()));
	ha_row_add_text(&row, states[repair->state]);
	ha_row_add(&row, TimestampTzGetDatum(repair->started_at));
	ha_row_add(&row, TimestampTzGetDatum(repair->ended_at));
	ha_row_add(&row, Int32GetDatum(repair->pid));
	ha_row_add(&row, Int32GetDatum(repair->step));
	ha_row_add(&row, Int32GetDatum(repair->steps));
	ha_row_add_text(&row, ha_encoding_from_utf8(repair->error));
	ha_row_put(fcinfo, &row);
}

/* haops_internal.repairs() */
Datum
ha_api_repairs(PG_FUNCTION_ARGS)
{
	InitMaterializedSRF(fcinfo, 0);
	for (int place = 0; ha_shmem != NULL && place < HA_REPAIRS_MAX; place++)
	{
		HaRepair repair = ha_repairs_read(place);

		if (repair.state != HA_REPAIR_UNUSED)
			put_repair(fcinfo, &repair);
	}
	return (Datum) 0;
}
