/*
 * run_text.c: see run_text.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/run_text.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_trigger.h"
#include "inspect/server/explain/parts.h"
#include "inspect/server/history/identity.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#define INDENT 2

static const char *
quoted(const char *name)
{
	if (name == NULL)
		return "?";
	return quote_identifier(name);
}

char *
ha_run_text_of_table(Oid relation)
{
	if (get_rel_name(relation) == NULL)
		return pstrdup("");
	return ha_explain_name(ha_identity_root(relation));
}

char *
ha_run_text_of_trigger(const HaStep *step)
{
	Relation triggers;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;
	char *name = NULL;

	if (step->kind == HA_STEP_FOREIGN_KEY)
		return pstrdup(quoted(get_constraint_name(step->object)));
	triggers = table_open(TriggerRelationId, AccessShareLock);
	ScanKeyInit(&key, Anum_pg_trigger_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(step->object));
	scan = systable_beginscan(triggers, TriggerOidIndexId, true, NULL, 1, &key);
	row = systable_getnext(scan);
	if (HeapTupleIsValid(row))
		name = pstrdup(NameStr(((Form_pg_trigger) GETSTRUCT(row))->tgname));
	systable_endscan(scan);
	table_close(triggers, AccessShareLock);
	return pstrdup(quoted(name));
}

char *
ha_run_text_of_step(const HaStep *step)
{
	StringInfo text = makeStringInfo();
	const char *table = ha_run_text_of_table(step->relation);

	appendStringInfoString(text, ha_step_name(step->kind));
	if (step->kind == HA_STEP_TRIGGER || step->kind == HA_STEP_FOREIGN_KEY)
		appendStringInfo(text, " %s", ha_run_text_of_trigger(step));
	else if (OidIsValid(step->object))
		appendStringInfo(text, " using %s", quoted(get_rel_name(ha_identity_root(step->object))));
	if (table[0] != '\0')
		appendStringInfo(text, " on %s", table);
	return text->data;
}

static bool
is_of_use(const HaCondition *condition, HaColumnUse use)
{
	if (use >= HA_COLUMN_COMPUTED)
		return condition->use == use;
	return condition->use < HA_COLUMN_JOINED && !condition->is_indexed;
}

char *
ha_run_text_of_columns(const HaStep *scan, HaColumnUse use)
{
	StringInfo text = makeStringInfo();
	Bitmapset *named = NULL;

	for (const HaCondition *one = scan->condition; one < scan->condition + scan->condition_count; one++)
	{
		if (!is_of_use(one, use) || bms_is_member(one->column, named))
			continue;
		if (named != NULL)
			appendStringInfoString(text, ", ");
		appendStringInfoString(text, quoted(get_attname(scan->column_relation, one->column, true)));
		named = bms_add_member(named, one->column);
	}
	return text->data;
}

static void
add_figures(StringInfo text, const HaStep *step)
{
	appendStringInfo(text, "  (%.1f ms", (double) step->own_ns / 1e6);
	if (step->kind < HA_STEP_MODIFY)
		appendStringInfo(text, ", rows=%.0f, estimated=%.0f", step->rows, step->estimated_rows);
	if (step->removed_rows > 0)
		appendStringInfo(text, ", removed=%.0f", step->removed_rows);
	if (step->loops > 1)
		appendStringInfo(text, ", loops=%.0f", step->loops);
	if (step->blocks > 0)
		appendStringInfo(text, ", blocks=" INT64_FORMAT, step->blocks);
	if (step->spilled_blocks > 0)
		appendStringInfo(text, ", spilled=" INT64_FORMAT "kB", step->spilled_blocks * (BLCKSZ / 1024));
	appendStringInfoString(text, ")\n");
}

static void
add_steps(StringInfo text, const HaRunPlan *plan, int parent, int depth)
{
	for (int i = parent + 1; i < plan->count; i++)
	{
		const HaStep *step = &plan->step[i];
		const char *filter = ha_run_text_of_columns(step, HA_COLUMN_COMPARED);

		if (step->parent != parent || (step->loops == 0 && step->total_ns == 0))
			continue;
		appendStringInfoSpaces(text, INDENT * depth);
		if (step->is_subplan && step->kind != HA_STEP_JIT)
			appendStringInfoString(text, "SubPlan: ");
		appendStringInfoString(text, ha_run_text_of_step(step));
		if (filter[0] != '\0')
			appendStringInfo(text, ", filtered by %s", filter);
		add_figures(text, step);
		add_steps(text, plan, i, depth + 1);
	}
}

char *
ha_run_text(const HaWatchedRun *run)
{
	StringInfo text = makeStringInfo();

	add_steps(text, &run->plan, HA_NO_STEP, 0);
	if (run->nested.count > 0)
	{
		appendStringInfo(text, "Nested statement  (calls=%d)\n", (int) run->nested.calls);
		add_steps(text, &run->nested, HA_NO_STEP, 1);
	}
	if (text->len > 0)
		text->data[--text->len] = '\0';
	return text->data;
}
