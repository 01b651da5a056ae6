/*
 * slowdowns.c: SQL functions for activity/slowdown.h. They return nothing to a role that may not see statements.
 */
#include "runtime/server/compat.h"

#include "activity/slowdown.h"
#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "inspect/server/history/writer.h"
#include "runtime/server/encoding.h"
#include "runtime/server/row.h"
#include "runtime/server/sql_function.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

HA_SQL_FUNCTION(ha_api_slowdowns);
HA_SQL_FUNCTION(ha_api_all_slowdowns);
HA_SQL_FUNCTION(ha_api_statement_cause);
HA_SQL_FUNCTION(ha_api_cause_and_repair);
HA_SQL_FUNCTION(ha_api_likeliest_ddl);

static bool
is_cancelled(void)
{
	return QueryCancelPending || ProcDiePending;
}

/* The first two arguments of each function are the period. */
static bool
begin(FunctionCallInfo fcinfo, HaActivityQuery *period)
{
	InitMaterializedSRF(fcinfo, 0);
	*period = (HaActivityQuery){.directory = HA_ACTIVITY_DIRECTORY,
								.from_ms = Max(ha_unix_ms(PG_GETARG_TIMESTAMPTZ(0)), 0),
								.to_ms = ha_unix_ms(Min(PG_GETARG_TIMESTAMPTZ(1), GetCurrentTimestamp())),
								.cancelled = is_cancelled};
	return has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS) && period->from_ms < period->to_ms;
}

static void
check(bool ok, const HaFault *fault)
{
	CHECK_FOR_INTERRUPTS();
	if (!ok)
		ereport(ERROR, errcode(ERRCODE_SYSTEM_ERROR), errmsg("%s", fault->text));
}

static const char *
utf8_argument(FunctionCallInfo fcinfo, int number)
{
	return ha_encoding_to_utf8(TextDatumGetCString(PG_GETARG_DATUM(number)), MyDatabaseId);
}

static void
add_utf8(HaRow *row, const char *text)
{
	ha_row_add_text(row, text[0] != '\0' ? ha_encoding_from_utf8(text) : NULL);
}

static void
add_cause(HaRow *row, const HaCause *cause)
{
	add_utf8(row, cause->words[HA_LANGUAGE_EN]);
	add_utf8(row, cause->words[HA_LANGUAGE_ZH]);
	add_utf8(row, cause->remedy);
}

static void
put_slowdowns(FunctionCallInfo fcinfo, bool wants_all)
{
	HaSlowdowns *found = palloc0(sizeof(HaSlowdowns));
	TimestampTz well_at = PG_GETARG_TIMESTAMPTZ(2);
	HaActivityQuery period;
	HaFault fault;

	if (begin(fcinfo, &period))
		check(TIMESTAMP_NOT_FINITE(well_at) ? ha_slowdowns_of_period(&period, found, &fault) :
											  ha_slowdowns_now(&period, ha_unix_ms(well_at), found, &fault),
			  &fault);
	for (const HaSlowdown *one = found->slowdown; one < found->slowdown + found->count; one++)
	{
		const double figure[] = {one->added_s, one->now.ms, one->now.blocks, one->usual.ms, one->usual.blocks};
		HaRow row = {0};

		if (!wants_all && !one->may_begin)
			continue;
		ha_row_add(&row, BoolGetDatum(one->kind == HA_SLOWDOWN_REGRESSION));
		add_utf8(&row, one->database);
		ha_row_add_int8(&row, one->id);
		add_utf8(&row, one->members);
		add_utf8(&row, one->application);
		ha_row_add(&row, TimestampTzGetDatum(ha_timestamp_of_ms(one->since_ms)));
		for (size_t i = 0; i < lengthof(figure); i++)
			ha_row_add(&row, Float8GetDatum(figure[i]));
		add_utf8(&row, one->what[HA_LANGUAGE_EN]);
		add_utf8(&row, one->what[HA_LANGUAGE_ZH]);
		add_cause(&row, &one->cause);
		if (wants_all)
		{
			add_utf8(&row, one->subject);
			ha_row_add(&row, BoolGetDatum(one->may_begin));
			add_utf8(&row, one->cause.repair);
		}
		ha_row_put(fcinfo, &row);
	}
}

/* haops_internal.slowdowns("from", "to", well_at) */
Datum
ha_api_slowdowns(PG_FUNCTION_ARGS)
{
	put_slowdowns(fcinfo, false);
	return (Datum) 0;
}

/* haops_internal.all_slowdowns("from", "to", well_at) */
Datum
ha_api_all_slowdowns(PG_FUNCTION_ARGS)
{
	put_slowdowns(fcinfo, true);
	return (Datum) 0;
}

static void
put_cause(FunctionCallInfo fcinfo, bool wants_repair)
{
	HaActivityQuery period;
	HaRow row = {0};
	HaCause cause;
	HaFault fault;

	if (!begin(fcinfo, &period))
		return;
	check(ha_statement_cause(&period, utf8_argument(fcinfo, 2), PG_GETARG_INT64(3), PG_GETARG_BOOL(4), &cause, &fault),
		  &fault);
	add_cause(&row, &cause);
	add_utf8(&row, cause.old_steps);
	add_utf8(&row, cause.new_steps);
	ha_row_add_int8(&row, cause.ddl_id);
	if (wants_repair)
		add_utf8(&row, cause.repair);
	ha_row_put(fcinfo, &row);
}

/* haops_internal.statement_cause("from", "to", database, id, has_slowed) */
Datum
ha_api_cause_and_repair(PG_FUNCTION_ARGS)
{
	put_cause(fcinfo, true);
	return (Datum) 0;
}

/* The catalog of release 1.3 calls this one, until it is updated. */
Datum
ha_api_statement_cause(PG_FUNCTION_ARGS)
{
	put_cause(fcinfo, false);
	return (Datum) 0;
}

/* haops_internal.likeliest_ddl("from", "to", database, tables) */
Datum
ha_api_likeliest_ddl(PG_FUNCTION_ARGS)
{
	HaActivityQuery period;
	HaRow row = {0};
	HaFault fault;
	HaDdl ddl = {0};

	if (begin(fcinfo, &period))
		check(ha_likeliest_ddl(&period, utf8_argument(fcinfo, 2), utf8_argument(fcinfo, 3), &ddl, &fault), &fault);
	if (ddl.id == 0)
		return (Datum) 0;
	ha_row_add_int8(&row, ddl.id);
	add_utf8(&row, ddl.text);
	ha_row_add(&row, BoolGetDatum(ddl.is_of_table));
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}
