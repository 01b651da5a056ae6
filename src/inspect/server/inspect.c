/*
 * inspect.c: runs the checks of haops.inspect().
 *
 * Each check has a time limit, and so has the whole inspection. If a check fails or reaches its limit, it returns one
 * row with the reason, and the next check runs. No check writes anything. Each check shows a limited number of findings
 * of each severity, and how many more there are (RT1, RT3, RT5). Only a cancel, the statement_timeout or the end of the
 * session stops the inspection.
 *
 * A check is a query with the columns that inspect_checks.sql describes. It runs with the rights of the caller, in a
 * read-only subtransaction.
 */
#include "runtime/server/compat.h"

#include "runtime/server/limit.h"
#include "inspect/server/message.h"
#include "runtime/server/row.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "common/clock.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/embedded/embedded.h"
#include "runtime/server/shmem.h"
#include "runtime/server/sql_function.h"
#include "runtime/server/words.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#define NOT_CHECKED "not checked"
#define CHECKS \
	"SELECT number, \"check\", only_on, why, query FROM haops_internal.inspect_checks()" \
	" WHERE cardinality($1) = 0 OR \"check\" = ANY ($1) ORDER BY number"

/*
 * What a check found, the worst of each severity first, and how many there are of each. Texts are cut, statements
 * never: one that is too long is not given at all. So a row is some 2,000 characters at the most, and psql pads no
 * more. An object has room for a schema and a table with the longest names.
 */
#define FINDINGS \
	"SELECT severity, pg_catalog.left(object, 131)," \
	" pg_catalog.left(finding, CASE WHEN undo IS NULL THEN 900 ELSE 350 END)," \
	" CASE WHEN pg_catalog.length(fix) <= 600 AND (undo IS NULL OR pg_catalog.length(undo) <= 600" \
	" AND haops_internal.printable(undo) IS NOT NULL) THEN haops_internal.printable(fix) END," \
	" CASE WHEN pg_catalog.length(undo) <= 600 AND (pg_catalog.length(fix) > 600) IS NOT true" \
	" THEN haops_internal.printable(undo) END, place, total, messages" \
	" FROM (SELECT severity, haops_internal.format_message(to_jsonb(object)) AS object," \
	" haops_internal.format_message(to_jsonb(finding)) AS finding, fix, undo, place, total, to_jsonb(f) AS messages" \
	" FROM (SELECT f.*," \
	" pg_catalog.row_number() OVER (PARTITION BY severity ORDER BY weight DESC NULLS LAST, object) AS place," \
	" pg_catalog.count(*) OVER (PARTITION BY severity) AS total FROM (%s) AS f) AS f WHERE place <= %d) AS f" \
	" ORDER BY pg_catalog.array_position(ARRAY['critical', 'warning', 'info'], severity), place"

/* Of haops_internal.inspect_rows(); inspect_messages() has one more. */
#define TEXT_COLUMNS 9

typedef struct Check
{
	int32 number;
	char *name;
	char *only_on; /* primary, standby, or NULL */
	char *why;
	char *query;
} Check;

HA_SQL_FUNCTION(ha_api_inspect_rows);
HA_SQL_FUNCTION(ha_api_inspect_messages);

/* ---- Rows ---- */

static void
put_row(FunctionCallInfo fcinfo, const Check *check, const char *severity, const char *object, const char *finding,
		const char *fix, const char *undo, int64 findings, const char *messages)
{
	HaRow row = {0};

	ha_row_add(&row, Int32GetDatum(check->number));
	ha_row_add_text(&row, check->name);
	ha_row_add_text(&row, severity);
	ha_row_add_text(&row, object);
	ha_row_add_text(&row, finding);
	ha_row_add_text(&row, check->why);
	ha_row_add_text(&row, fix);
	ha_row_add_text(&row, undo);
	ha_row_add_int8(&row, findings);
	if (((ReturnSetInfo *) fcinfo->resultinfo)->setDesc->natts > TEXT_COLUMNS)
		ha_row_add(&row, DirectFunctionCall1(jsonb_in, CStringGetDatum(messages)));
	ha_row_put(fcinfo, &row);
}

/* A row about the check itself. A server's message in it may hold a name of any length, or several lines. */
static void
put_message(FunctionCallInfo fcinfo, const Check *check, const char *severity, const char *message, int64 findings)
{
	put_row(fcinfo, check, severity, NULL, ha_words_cut(ha_msg_english(message), 300), NULL, NULL, findings,
			psprintf("{\"finding\": %s}", message));
}

static void
put_not_checked(FunctionCallInfo fcinfo, const Check *check, const char *message)
{
	put_message(fcinfo, check, NOT_CHECKED, message, 1);
}

static int64
count_of(uint64 row, int column)
{
	bool isnull;

	return DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, column, &isnull));
}

/* What SPI has of the FINDINGS. Where a severity has more than rows_limit, its last row says how many more. */
static void
put_findings(FunctionCallInfo fcinfo, const Check *check)
{
	TupleDesc tupdesc = SPI_tuptable->tupdesc;

	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple tuple = SPI_tuptable->vals[i];
		char *severity = SPI_getvalue(tuple, tupdesc, 1);
		int64 place = count_of(i, 6);
		int64 total = count_of(i, 7);
		bool last = i + 1 == SPI_processed || count_of(i + 1, 6) == 1;

		put_row(fcinfo, check, severity, SPI_getvalue(tuple, tupdesc, 2), SPI_getvalue(tuple, tupdesc, 3),
				SPI_getvalue(tuple, tupdesc, 4), SPI_getvalue(tuple, tupdesc, 5), 1, SPI_getvalue(tuple, tupdesc, 8));
		if (last && place < total)
			put_message(fcinfo, check, severity, ha_msg("check.more", psprintf(INT64_FORMAT, total - place), NULL),
						total - place);
	}
	if (SPI_processed == 0)
		put_row(fcinfo, check, "ok", NULL, NULL, NULL, NULL, 0, "{}");
}

/* ---- One check ---- */

/*
 * The error of a check becomes its row, and late what is to be said when it was ended by its limit. What is meant for
 * the whole statement is thrown again.
 */
static void
put_error(FunctionCallInfo fcinfo, const Check *check, ErrorData *error, const char *late)
{
	if (ha_limit_was(error))
		put_not_checked(fcinfo, check, late);
	else if (ha_shmem_was_missing(error) && !ha_catalog_needs_update())
		put_not_checked(fcinfo, check, ha_msg("check.not_preloaded", NULL, NULL));
	else
		put_not_checked(fcinfo, check,
						ha_msg("check.failed",
							   error->message != NULL ? ha_words_cut(error->message, 300) :
														unpack_sql_state(error->sqlerrcode),
							   NULL));
}

static void
run_check(FunctionCallInfo fcinfo, const Check *check, int32 limit_ms, const char *late, int32 rows_limit)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	int limits = ha_limit_depth();

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		XactReadOnly = true; /* until the subtransaction ends, which brings the old value back */
		ha_limit_begin(limit_ms);
		if (SPI_execute(ha_embedded_expand(psprintf(FINDINGS, check->query, rows_limit)), true, 0) != SPI_OK_SELECT)
			elog(ERROR, "the check is not a query");
		ha_limit_end(limits);
		if (ha_limit_passed())
			CHECK_FOR_INTERRUPTS();
		put_findings(fcinfo, check);
		SPI_freetuptable(SPI_tuptable);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		ha_limit_end(limits);
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	if (error != NULL)
		put_error(fcinfo, check, error, late);
}

/* ---- All of them ---- */

static Check *
read_checks(Datum only, uint64 *count)
{
	Check *checks;

	if (SPI_execute_with_args(ha_embedded_expand(CHECKS), 1, &(Oid){TEXTARRAYOID}, &only, NULL, true, 0) !=
		SPI_OK_SELECT)
		elog(ERROR, "could not read the list of checks");
	*count = SPI_processed;
	checks = palloc0(sizeof(Check) * (*count + 1));
	for (uint64 i = 0; i < *count; i++)
	{
		HeapTuple tuple = SPI_tuptable->vals[i];
		TupleDesc tupdesc = SPI_tuptable->tupdesc;
		bool isnull;

		checks[i].number = DatumGetInt32(SPI_getbinval(tuple, tupdesc, 1, &isnull));
		checks[i].name = SPI_getvalue(tuple, tupdesc, 2);
		checks[i].only_on = SPI_getvalue(tuple, tupdesc, 3);
		checks[i].why = SPI_getvalue(tuple, tupdesc, 4);
		checks[i].query = SPI_getvalue(tuple, tupdesc, 5);
	}
	SPI_freetuptable(SPI_tuptable);
	return checks;
}

static int32
limit_argument(FunctionCallInfo fcinfo, int argument, const char *name, int32 most)
{
	int32 value = PG_GETARG_INT32(argument);

	if (value < 1 || value > most)
		ereport(ERROR, errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("%s is out of range", name),
				errhint("Valid values are between 1 and %d.", most));
	return value;
}

/* Others get NULL for what sessions do and where settings come from, and the checks would believe it. */
static bool
sees_all(void)
{
	return has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS) &&
		has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_SETTINGS);
}

/* (check_limit_ms, total_limit_ms, rows_limit), all integer; inspect_messages() adds only_checks text[] */
Datum
ha_api_inspect_rows(PG_FUNCTION_ARGS)
{
	int32 check_limit_ms = limit_argument(fcinfo, 0, "check_limit (in milliseconds)", 3600 * 1000);
	int32 total_limit_ms = limit_argument(fcinfo, 1, "total_limit (in milliseconds)", 24 * 3600 * 1000);
	int32 rows_limit = limit_argument(fcinfo, 2, "rows_limit", 10000);
	int64 start_us = ha_clock_now().boot_us;
	char *late = ha_msg("check.timeout", psprintf("%g", check_limit_ms / 1000.0), NULL);
	char *over = ha_msg("check.total_timeout", psprintf("%g", total_limit_ms / 1000.0), NULL);
	bool standby = RecoveryInProgress();
	Check *checks;
	uint64 count;

	ha_catalog_require_supported();
	InitMaterializedSRF(fcinfo, 0);
	SPI_connect();
	checks = read_checks(PG_NARGS() > 3 ? PG_GETARG_DATUM(3) : PointerGetDatum(construct_empty_array(TEXTOID)), &count);
	for (uint64 i = 0; i < count; i++)
	{
		Check *check = &checks[i];
		int64 left_ms = total_limit_ms - (ha_clock_now().boot_us - start_us) / HA_US_PER_MS;

		CHECK_FOR_INTERRUPTS();
		if (!sees_all())
			put_not_checked(fcinfo, check, ha_msg("check.no_privilege", NULL, NULL));
		else if (check->only_on != NULL && strcmp(check->only_on, standby ? "standby" : "primary") != 0)
			put_not_checked(fcinfo, check, ha_msg(standby ? "check.primary_only" : "check.standby_only", NULL, NULL));
		else if (left_ms <= 0)
			put_not_checked(fcinfo, check, over);
		else if (left_ms < check_limit_ms)
			run_check(fcinfo, check, (int32) left_ms, over, rows_limit);
		else
			run_check(fcinfo, check, check_limit_ms, late, rows_limit);
	}
	SPI_finish();
	return (Datum) 0;
}

Datum
ha_api_inspect_messages(PG_FUNCTION_ARGS)
{
	return ha_api_inspect_rows(fcinfo);
}
