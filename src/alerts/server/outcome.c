/*
 * outcome.c: see outcome.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/outcome.h"

#include "access/xlog.h"
#include "alerts/server/book.h"
#include "catalog/pg_type_d.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/workers.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

static const char rows_query[] =
	"SELECT o ->> 'rule', (o ->> 'known')::boolean, o ->> 'why',"
	" ($1 ->> 'now_us')::bigint - (o ->> 'at_us')::bigint,"
	" r.row ->> 'value', ARRAY(SELECT l.key FROM jsonb_each_text(r.row -> 'labels') l ORDER BY l.key),"
	" ARRAY(SELECT coalesce(l.value, '') FROM jsonb_each_text(r.row -> 'labels') l ORDER BY l.key), r.row IS NOT NULL,"
	" (o ->> 'at_us')::bigint, (o ->> 'partial')::boolean, (r.row ->> 'key')::bigint, (r.row ->> 'level')::bigint,"
	" (r.row ->> 'since_us')::bigint, o ->> 'definition'"
	" FROM jsonb_array_elements($1 -> 'results') o"
	" LEFT JOIN LATERAL jsonb_array_elements(o -> 'rows') AS r (row) ON true"
	" ORDER BY 9 DESC, 1 LIMIT 20000";

/* ---- Writing ---- */

/* The labels of a row that is no alert are nobody's business, except for own_disks.h, which has no stored alerts. */
static void
add_row(StringInfo json, const HaFinding *finding)
{
	bool labelled = finding->level >= HA_LEVEL_LINGERS || (!ha_preflight_member && RecoveryInProgress());

	appendStringInfoString(json, json->data[json->len - 1] == '[' ? "{" : ",{");
	ha_book_json(json, "value", finding->value);
	appendStringInfo(json, ",\"key\":" INT64_FORMAT ",\"level\":%d,\"since_us\":" INT64_FORMAT ",\"labels\":{",
					 (int64) finding->key, (int) finding->level, finding->since_us);
	for (uint32 i = 0; labelled && i < finding->label_count; i++)
		ha_book_json(json, finding->label[i].name, finding->label[i].value);
	appendStringInfoString(json, "}}");
}

void
ha_outcome_write(StringInfo json, const HaOutcome *outcome, const char *definition)
{
	appendStringInfoString(json, ",\"rows\":[");
	for (uint32 i = 0; i < outcome->count; i++)
		add_row(json, &outcome->finding[i]);
	appendStringInfo(json, "],\"known\":%s,\"partial\":%s", outcome->known ? "true" : "false",
					 outcome->partial ? "true" : "false");
	ha_book_json(json, "why", outcome->why);
	ha_book_json(json, "definition", definition);
}

/* ---- Reading ---- */

static int64
number_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool null;

	return DatumGetInt64(SPI_getbinval(tuple, form, column, &null));
}

static bool
truth_of(HeapTuple tuple, TupleDesc form, int column)
{
	bool null;
	Datum value = SPI_getbinval(tuple, form, column, &null);

	return !null && DatumGetBool(value);
}

static void
add_finding(HaOutcome *outcome, HeapTuple tuple, TupleDesc form)
{
	HaFinding *finding;

	if (outcome->count == HA_RULE_FINDINGS_MAX)
		return;
	if (outcome->finding == NULL)
		outcome->finding = palloc(sizeof(HaFinding) * HA_RULE_FINDINGS_MAX);
	finding = &outcome->finding[outcome->count++];
	*finding = (HaFinding){.value = SPI_getvalue(tuple, form, 5)};
	finding->label_count = ha_words_labels(tuple, form, 6, 7, finding->label, HA_LABELS_MAX - 1);
	finding->key = (uint64) number_of(tuple, form, 11);
	finding->level = (HaLevel) number_of(tuple, form, 12);
	finding->since_us = number_of(tuple, form, 13);
}

/* A row is an alert, or a rule without alerts. Those of one rule follow one another. */
static List *
add_reported(List *all, HeapTuple tuple, TupleDesc form)
{
	const char *rule = SPI_getvalue(tuple, form, 1);

	if (rule == NULL)
		return all;
	if (all == NIL || strcmp(((HaReported *) llast(all))->rule, rule) != 0)
	{
		HaReported *reported = palloc(sizeof(HaReported));

		*reported = (HaReported){.rule = rule,
								 .definition = SPI_getvalue(tuple, form, 14),
								 .at_us = number_of(tuple, form, 9),
								 .age_us = number_of(tuple, form, 4),
								 .outcome = {.known = truth_of(tuple, form, 2),
											 .partial = truth_of(tuple, form, 10),
											 .why = SPI_getvalue(tuple, form, 3)}};
		all = lappend(all, reported);
	}
	if (truth_of(tuple, form, 8))
		add_finding(&((HaReported *) llast(all))->outcome, tuple, form);
	return all;
}

List *
ha_outcome_read(const char *answer)
{
	MemoryContext caller = CurrentMemoryContext;
	List *all = NIL;
	Datum value;

	ha_monitor_begin();
	PushActiveSnapshot(GetTransactionSnapshot());
	value = DirectFunctionCall1(jsonb_in, CStringGetDatum(answer));
	SPI_connect();
	if (SPI_execute_plan(ha_monitor_plan(rows_query, 1, JSONBOID), &value, NULL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the rule results that a member sent");
	MemoryContextSwitchTo(caller);
	for (uint64 i = 0; i < SPI_processed; i++)
		all = add_reported(all, SPI_tuptable->vals[i], SPI_tuptable->tupdesc);
	SPI_finish();
	PopActiveSnapshot();
	MemoryContextSwitchTo(caller);
	return all;
}

bool
ha_outcome_is_of(const HaReported *reported, const HaRule *rule)
{
	return strcmp(reported->rule, rule->name) == 0 &&
		(reported->definition == NULL || strcmp(reported->definition, rule->definition) == 0);
}
