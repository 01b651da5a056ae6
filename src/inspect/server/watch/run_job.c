/*
 * run_job.c: see run_job.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/run_job.h"

#include <math.h>

#include "access/xact.h"
#include "executor/spi.h"
#include "inspect/server/explain/parts.h"
#include "inspect/server/history/identity.h"
#include "inspect/server/watch/run_index.h"
#include "inspect/server/watch/run_text.h"
#include "jobs/server/jobs.h"
#include "libpq/pqformat.h"
#include "runtime/server/encoding.h"
#include "utils/builtins.h"
#include "status/pure/repair_kind.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

static const char holder_query[] = {
#embed "build/embedded/inspect/scripts/oldest_holder.sql"
	, '\0'};

static void
write_reply(StringInfo message, const HaActivityRow *row, Oid user)
{
	pq_sendint64(message, row->id);
	pq_sendint32(message, user);
	for (int i = HA_RUN_TEXT; i <= HA_RUN_REPAIR; i++)
	{
		const char *label = "";

		if (row->label[i] != NULL)
			label = ha_encoding_to_utf8(row->label[i], MyDatabaseId);
		appendBinaryStringInfo(message, label, (int) strlen(label) + 1);
	}
	for (int i = 0; i <= HA_RUN_HOLDER_PID; i++)
		pq_sendint64(message, Max(row->value[i], 0));
}

HaActivityRow
ha_run_reply_read(StringInfo message, Oid *user)
{
	HaActivityRow row = {pq_getmsgint64(message)};

	*user = pq_getmsgint(message, sizeof(Oid));
	for (int i = HA_RUN_TEXT; i <= HA_RUN_REPAIR; i++)
		row.label[i] = pq_getmsgrawstring(message);
	for (int i = 0; i <= HA_RUN_HOLDER_PID; i++)
		row.value[i] = pq_getmsgint64(message);
	return row;
}

static int64
counter(PGFunction reader, Oid table)
{
	return DatumGetInt64(DirectFunctionCall1(reader, ObjectIdGetDatum(table)));
}

/* A standby counts no changes, so nothing is known there of dead rows and stale statistics. */
static void
complete(HaRunPlan *plan)
{
	ha_run_subtract_children(plan);
	for (HaStep *step = plan->step; step < plan->step + plan->count; step++)
	{
		if (!OidIsValid(step->relation))
			continue;
		step->live_rows = counter(pg_stat_get_live_tuples, step->relation);
		step->dead_rows = counter(pg_stat_get_dead_tuples, step->relation);
		step->changed_rows = counter(pg_stat_get_mod_since_analyze, step->relation);
	}
}

static void
find_holder(HaActivityRow *row)
{
	MemoryContext caller = CurrentMemoryContext;

	SPI_connect();
	if (SPI_execute(holder_query, true, 1) == SPI_OK_SELECT && SPI_processed > 0)
	{
		MemoryContextSwitchTo(caller);
		row->value[HA_RUN_HOLDER_KIND] = pg_strtoint32(SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1));
		row->value[HA_RUN_HOLDER_PID] = pg_strtoint32(SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 2));
		row->label[HA_RUN_HOLDER] = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 3);
		row->label[HA_RUN_REPAIR] = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 4);
	}
	SPI_finish();
}

static void
advise_upkeep(HaActivityRow *row, const HaStep *step, HaRepairKind kind, const char *command, int64 rows)
{
	row->label[HA_RUN_REMEDY] = psprintf("%s %s", command, ha_explain_name(step->relation));
	row->label[HA_RUN_REPAIR] = psprintf("%s %u %u " INT64_FORMAT, ha_repair_words(kind)->name, MyDatabaseId,
										 step->relation, rows);
}

static void
advise_index(HaRunFinding *finding, HaActivityRow *row)
{
	HaRunIndex index = ha_run_index(finding);
	const HaStep *step = finding->step;

	if (finding->kind == HA_FOUND_FILTER && index.exists && ha_run_is_stale(step, finding->rows / Max(step->loops, 1)))
	{
		finding->kind = HA_FOUND_STALE_CHOICE;
		advise_upkeep(row, step, HA_REPAIR_ANALYZE, "ANALYZE", step->changed_rows);
	}
	else if (index.is_passed_over)
		finding->kind = HA_FOUND_LATE_ROWS;
	else if (index.statement != NULL)
	{
		row->label[HA_RUN_REMEDY] = index.statement;
		row->label[HA_RUN_REPAIR] = psprintf("%s %u %u%s", ha_repair_words(HA_REPAIR_INDEX)->name, MyDatabaseId,
											 step->column_relation, index.keys);
	}
}

/* VACUUM and ANALYZE are for the partition itself. */
static void
find_remedy(HaRunFinding *finding, HaActivityRow *row)
{
	const HaStep *step = finding->step;

	if (get_rel_name(step->relation) == NULL)
		return;
	if (finding->kind == HA_FOUND_FILTER || finding->kind == HA_FOUND_JOIN || finding->kind == HA_FOUND_ORDER)
		advise_index(finding, row);
	else if (finding->kind == HA_FOUND_ESTIMATE && ha_run_is_stale(step, finding->rows))
		advise_upkeep(row, step, HA_REPAIR_ANALYZE, "ANALYZE", step->changed_rows);
	else if (finding->kind == HA_FOUND_DEAD_ROWS)
	{
		find_holder(row);
		if (row->value[HA_RUN_HOLDER_KIND] == HA_HOLDER_NONE)
			advise_upkeep(row, step, HA_REPAIR_VACUUM, "VACUUM (VERBOSE)", step->dead_rows);
		else
			row->label[HA_RUN_REMEDY] = "TABLE haops_brief.horizon";
	}
}

static HaRunContext
context_of(const HaWatchedRun *run, const HaRunFinding *finding)
{
	if (finding->trigger != NULL && finding->trigger->kind == HA_STEP_FOREIGN_KEY)
		return HA_WITHIN_FOREIGN_KEY;
	if (finding->trigger != NULL)
		return HA_WITHIN_TRIGGER;
	if (finding->plan == &run->nested)
		return HA_WITHIN_FUNCTION;
	return HA_WITHIN_NOTHING;
}

/* DDL on a table of these can have brought the finding about. A trigger belongs to the table of the top step. */
static List *
tables_of(const HaWatchedRun *run, const HaRunFinding *finding)
{
	List *tables = NIL;

	if (OidIsValid(finding->step->relation) && finding->trigger != NULL)
		return list_make2_oid(finding->step->relation, run->plan.step[0].relation);
	if (OidIsValid(finding->step->relation))
		return list_make1_oid(finding->step->relation);
	for (const HaStep *step = finding->plan->step; step < finding->plan->step + finding->plan->count; step++)
	{
		if (OidIsValid(step->relation))
			tables = lappend_oid(tables, step->relation);
	}
	return tables;
}

static int64
spilled_blocks_of(const HaRunFinding *finding)
{
	int64 blocks = 0;

	if (finding->kind == HA_FOUND_SPILL)
		return finding->step->spilled_blocks;
	for (const HaStep *step = finding->plan->step; step < finding->plan->step + finding->plan->count; step++)
		blocks += step->spilled_blocks;
	return blocks;
}

static HaActivityRow
describe(HaRunRequest *request)
{
	HaWatchedRun *run = &request->run;
	HaActivityRow row = {request->id};
	HaRunFinding finding;

	complete(&run->plan);
	complete(&run->nested);
	finding = ha_run_judge(run);
	find_remedy(&finding, &row);
	row.label[HA_RUN_TEXT] = ha_run_text(run);
	row.label[HA_RUN_STEP] = ha_run_text_of_step(finding.step);
	row.label[HA_RUN_TABLE] = ha_run_text_of_table(finding.step->relation);
	row.label[HA_RUN_TABLE_OIDS] = ha_identity_of_tables(tables_of(run, &finding));
	row.label[HA_RUN_COLUMNS] = ha_run_text_of_columns(finding.step, ha_run_column_use(finding.kind));
	row.label[HA_RUN_COMPUTED] = ha_run_text_of_columns(finding.step, HA_COLUMN_COMPUTED);
	if (finding.trigger != NULL)
		row.label[HA_RUN_TRIGGER] = ha_run_text_of_trigger(finding.trigger);
	row.value[HA_RUN_AT_MS] = run->at_ms;
	row.value[HA_RUN_TOTAL_US] = run->plan.total_ns / 1000;
	row.value[HA_RUN_CANCELED] = !run->is_complete;
	row.value[HA_RUN_FINDING] = finding.kind;
	row.value[HA_RUN_CONTEXT] = context_of(run, &finding);
	row.value[HA_RUN_PERCENT] = finding.percent;
	row.value[HA_RUN_ROWS] = llround(finding.rows);
	row.value[HA_RUN_OTHER_ROWS] = llround(finding.other_rows);
	row.value[HA_RUN_BLOCKS] = finding.step->blocks;
	row.value[HA_RUN_SPILLED_BYTES] = spilled_blocks_of(&finding) * BLCKSZ;
	row.value[HA_RUN_DEAD_ROWS] = finding.step->dead_rows;
	row.value[HA_RUN_CHANGED_ROWS] = finding.step->changed_rows;
	return row;
}

static void
answer(HaRunRequest *request, StringInfo reply)
{
	HaActivityRow row;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	row = describe(request);
	write_reply(reply, &row, request->run.user);
	PopActiveSnapshot();
	AbortCurrentTransaction();
}

/* A table that is locked or was dropped just now costs only its own run. */
void
ha_run_job(StringInfo request, StringInfo reply)
{
	MemoryContext caller = CurrentMemoryContext;
	HaRunRequest *one = palloc(sizeof(HaRunRequest));

	while (request->cursor < request->len)
	{
		int whole_bytes = reply->len;

		pq_copymsgbytes(request, (char *) one, sizeof(HaRunRequest));
		PG_TRY();
		{
			answer(one, reply);
		}
		PG_CATCH();
		{
			(void) ha_job_catch_error(caller);
			reply->len = whole_bytes;
		}
		PG_END_TRY();
	}
}
