/*
 * plan.c: see plan.h.
 */
#include "runtime/server/compat.h"

#include "repair/server/plan.h"

#include <inttypes.h>

#include "access/xact.h"
#include "catalog/pg_collation_d.h"
#include "catalog/pg_type_d.h"
#include "common/hashfn.h"
#include "executor/spi.h"
#include "jobs/server/jobs.h"
#include "repair/server/owners_code.h"
#include "runtime/server/embedded/embedded.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

/* A table with many partitions has a statement for each, and nobody reads them all. */
#define SHOWN_STEPS_MAX 12

static const char session_script[] = {
#embed "build/embedded/repair/scripts/session.sql"
	, '\0'};
static const char prepared_script[] = {
#embed "build/embedded/repair/scripts/prepared.sql"
	, '\0'};
static const char connections_script[] = {
#embed "build/embedded/repair/scripts/connections.sql"
	, '\0'};
static const char slot_script[] = {
#embed "build/embedded/repair/scripts/slot.sql"
	, '\0'};
static const char invalid_index_script[] = {
#embed "build/embedded/repair/scripts/invalid_index.sql"
	, '\0'};
static const char index_script[] = {
#embed "build/embedded/repair/scripts/index.sql"
	, '\0'};
static const char upkeep_script[] = {
#embed "build/embedded/repair/scripts/upkeep.sql"
	, '\0'};
static const char bloat_script[] = {
#embed "build/embedded/repair/scripts/bloat.sql"
	, '\0'};

static const char *const scripts[HA_REPAIR_KIND_COUNT] = {
	[HA_REPAIR_BLOCKER] = session_script,
	[HA_REPAIR_WAITER] = session_script,
	[HA_REPAIR_IDLE] = session_script,
	[HA_REPAIR_SNAPSHOT] = session_script,
	[HA_REPAIR_PREPARED] = prepared_script,
	[HA_REPAIR_CONNECTIONS] = connections_script,
	[HA_REPAIR_SLOT] = slot_script,
	[HA_REPAIR_REINDEX] = invalid_index_script,
	[HA_REPAIR_DROP_INDEX] = invalid_index_script,
	[HA_REPAIR_INDEX] = index_script,
	[HA_REPAIR_ANALYZE] = upkeep_script,
	[HA_REPAIR_VACUUM] = upkeep_script,
	[HA_REPAIR_BLOAT] = bloat_script,
};

static const char query_format[] =
	"SELECT statement, relation, haops_internal.format_message(subject, false),"
	" haops_internal.format_message(subject, true), haops_internal.format_message(note, false),"
	" haops_internal.format_message(note, true) FROM (%s\n) AS step (statement, relation, subject, note)";

typedef enum Column
{
	STATEMENT = 1,
	RELATION,
	SUBJECT,
	NOTE = SUBJECT + HA_LANGUAGE_COUNT
} Column;

Oid
ha_repair_database(const char *label)
{
	return atooid(label + strcspn(label, " "));
}

void
ha_repair_raise_obsolete(void)
{
	ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("the reason for this repair no longer holds, so nothing was done"));
}

static char *
text_at(uint64 row, int column)
{
	return SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, column);
}

static HaRepairPlan
read_plan(const char *label)
{
	HaRepairPlan plan = {.count = (int) SPI_processed, .step = palloc(sizeof(HaRepairStep) * SPI_processed)};
	uint64 hash = hash_bytes_extended((const unsigned char *) label, (int) strlen(label), 0);

	if (plan.count == 0)
		ha_repair_raise_obsolete();
	for (int i = 0; i < plan.count; i++)
	{
		char *statement = text_at(i, STATEMENT);

		if (statement == NULL)
			ereport(ERROR, errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("%s", text_at(i, NOTE)));
		plan.step[i] = (HaRepairStep){statement, atooid(text_at(i, RELATION))};
		hash = hash_bytes_extended((const unsigned char *) statement, (int) strlen(statement), hash);
	}
	for (int language = 0; language < HA_LANGUAGE_COUNT; language++)
	{
		plan.subject[language] = text_at(0, SUBJECT + language);
		plan.note[language] = text_at(0, NOTE + language);
	}
	snprintf(plan.id, sizeof(plan.id), "%016" PRIx64, hash);
	return plan;
}

/* The library's own definitions are used, because the database's owner may have made a schema of our name. */
HaRepairPlan
ha_repair_plan(const char *label)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid type = TEXTARRAYOID;
	HaRepairPlan plan;
	const char *query;
	Datum words;

	ha_owners_code_refuse();
	ha_embedded_begin();
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	words = DirectFunctionCall2Coll(text_to_array, C_COLLATION_OID, CStringGetTextDatum(label),
									CStringGetTextDatum(" "));
	query = ha_embedded_expand(psprintf(query_format, scripts[ha_repair_kind(label)]));
	SPI_connect();
	if (SPI_execute_with_args(query, 1, &type, &words, NULL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not plan the repair");
	MemoryContextSwitchTo(caller);
	plan = read_plan(label);
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	return plan;
}

static char *
script_of(const HaRepairPlan *plan)
{
	StringInfo script = makeStringInfo();
	int left_out = plan->count - SHOWN_STEPS_MAX;

	for (int i = 0; i < plan->count - 1 && i < SHOWN_STEPS_MAX - 1; i++)
		appendStringInfo(script, "%s\n", plan->step[i].statement);
	if (left_out > 0)
		appendStringInfo(script, "... (%d)\n", left_out);
	appendStringInfoString(script, plan->step[plan->count - 1].statement);
	return script->data;
}

void
ha_repair_plan_job(StringInfo request, StringInfo reply)
{
	HaRepairPlan plan = ha_repair_plan(request->data);

	StartTransactionCommand();
	ha_job_put_text(reply, plan.id);
	for (int language = 0; language < HA_LANGUAGE_COUNT; language++)
	{
		ha_job_put_text(reply, plan.subject[language]);
		ha_job_put_text(reply, plan.note[language]);
	}
	ha_job_put_text(reply, script_of(&plan));
	CommitTransactionCommand();
}
