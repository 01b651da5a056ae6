/*
 * page_statement.c: the text, the plans and the watched runs of one statement; see page_activity.h.
 *
 * Stored rows become plans by the rules of inspect/server/history/plan_history.sql.
 */
#include <stdlib.h>
#include <string.h>

#include "activity/slowdown.h"
#include "web/page_activity.h"
#include "web/page_parts.h"

#define PLANS_SHOWN 6
#define RUNS_SHOWN 3
#define NO_ROW (-1)

static json_t *
lines_of(const char *text)
{
	json_t *lines = json_array();

	for (size_t length; text != NULL && *text != '\0'; text += length + (text[length] != '\0'))
	{
		char *line;

		length = strcspn(text, "\n");
		line = strndup(text, length);
		for (char *blank = line; blank != NULL && (blank = strpbrk(blank, "\t\r")) != NULL;)
			*blank = ' ';
		json_array_append_new(lines, length > 0 ? ha_page_text(line) : json_string(""));
		free(line);
	}
	return lines;
}

/* `plan` is the first row of the new plan. Returns NULL with a fault. */
static json_t *
ddl_before(HaPageReading *reading, const HaActivityRow *plan, const HaActivityRow *old)
{
	HaActivityQuery period = reading->period;
	HaDdl ddl;

	period.from_ms = old->value[HA_PLAN_AT_MS];
	period.to_ms = plan->value[HA_PLAN_AT_MS];
	if (!ha_likeliest_ddl(&period, plan->label[HA_LABEL_DATABASE], plan->label[HA_PLAN_TABLE_OIDS], &ddl,
						  &reading->fault))
		return NULL;
	return ddl.id != 0 ? json_pack("{sI so}", "at", (json_int_t) ddl.at_ms, "text", lines_of(ddl.text)) : json_null();
}

/* ---- Plans; the table has the newest row first ---- */

static HaActivityRow
row_at(const HaActivityTable *table, int index)
{
	return ha_activity_table_row(table, (uint32_t) index);
}

/* This finds the next older (1) or newer (-1) row of the same database and user. Equal labels have equal numbers. */
static int
neighbour(const HaActivityTable *table, int index, int direction)
{
	const uint32_t *own = ha_activity_table_entry(table, (uint32_t) index)->label;

	for (int i = index + direction; i >= 0 && i < (int) ha_activity_table_count(table); i += direction)
	{
		const uint32_t *label = ha_activity_table_entry(table, (uint32_t) i)->label;

		if (label[HA_LABEL_DATABASE] == own[HA_LABEL_DATABASE] && label[HA_LABEL_USER] == own[HA_LABEL_USER])
			return i;
	}
	return NO_ROW;
}

static bool
has_same_shape(const HaActivityTable *table, int index, int other)
{
	return other != NO_ROW &&
		strcmp(row_at(table, index).label[HA_PLAN_SHAPE], row_at(table, other).label[HA_PLAN_SHAPE]) == 0;
}

static int
first_row(const HaActivityTable *table, int last)
{
	while (has_same_shape(table, last, neighbour(table, last, 1)))
		last = neighbour(table, last, 1);
	return last;
}

static json_t *
of_plan(const HaActivityTable *table, int last)
{
	HaActivityRow row = row_at(table, last);
	HaActivityRow first = row_at(table, first_row(table, last));
	const char *note = row.label[HA_PLAN_NOTE];

	return json_pack("{so so so sI sI so so so so so}", "db", ha_page_text(row.label[HA_LABEL_DATABASE]), "user",
					 ha_page_text(row.label[HA_LABEL_USER]), "member", ha_page_text(first.label[HA_LABEL_MEMBER]),
					 "since", (json_int_t) first.value[HA_PLAN_AT_MS], "analyzed",
					 (json_int_t) first.value[HA_PLAN_ANALYZED_MS], "text", lines_of(row.label[HA_PLAN_TEXT]), "steps",
					 lines_of(row.label[HA_PLAN_STEPS]), "advice", lines_of(row.label[HA_PLAN_ADVICE]), "note",
					 ha_page_text(note), "note_zh", ha_page_text(ha_translated(note, HA_LANGUAGE_ZH).text));
}

/* Adds the plan that ends with this row. One that was replaced, and replaced none, is shown by its successor. */
static bool
add_plan(HaPageReading *reading, int last, json_t *plans)
{
	const HaActivityTable *table = reading->result.table;
	int newer = neighbour(table, last, -1);
	int older = neighbour(table, first_row(table, last), 1);
	HaActivityRow first = row_at(table, first_row(table, last));
	bool is_change = older != NO_ROW && row_at(table, older).label[HA_PLAN_TEXT][0] != '\0';
	int64_t until_ms = newer != NO_ROW ? row_at(table, newer).value[HA_PLAN_AT_MS] :
										 row_at(table, last).value[HA_PLAN_AT_MS] + HA_PAGE_PLAN_LASTS_MS;
	HaActivityRow old;
	json_t *plan;

	if (until_ms <= reading->period.from_ms || (newer != NO_ROW && !is_change))
		return true;
	plan = of_plan(table, last);
	json_object_set_new(plan, "table_oids", ha_page_text(row_at(table, last).label[HA_PLAN_TABLE_OIDS]));
	json_object_set_new(plan, "until", newer != NO_ROW ? json_integer(until_ms) : json_null());
	if (json_array_append_new(plans, plan) != 0 || !is_change)
		return true;
	old = row_at(table, older);
	json_object_set_new(plan, "before", of_plan(table, older));
	return json_object_set_new(plan, "ddl", ddl_before(reading, &first, &old)) == 0;
}

/* All members share their plans, so the choice of a member does not apply. */
static bool
add_plans(HaPageReading *reading, json_t *plans)
{
	HaActivityQuery query = reading->period;
	HaActivityTable *table;
	bool ok = true;

	query.kind = HA_ACTIVITY_PLANS;
	query.member = NULL;
	query.from_ms -= HA_PAGE_PLAN_LASTS_MS;
	if (!ha_page_reading_query(reading, &query))
		return false;
	table = reading->result.table;
	ha_activity_table_sort(table, HA_PLAN_AT_MS);
	for (int i = 0; ok && i < (int) ha_activity_table_count(table) && json_array_size(plans) < PLANS_SHOWN; i++)
	{
		HaActivityRow row = row_at(table, i);

		if (ha_page_reading_covers(reading, &row) && !has_same_shape(table, i, neighbour(table, i, -1)))
			ok = add_plan(reading, i, plans);
	}
	return ok;
}

/* ---- Watched runs ---- */

static json_t *
of_run(const HaActivityRow *run)
{
	HaCause cause = ha_run_cause(run);

	return json_pack("{so so so sI so sb so so so so}", "db", ha_page_text(run->label[HA_LABEL_DATABASE]), "user",
					 ha_page_text(run->label[HA_LABEL_USER]), "member", ha_page_text(run->label[HA_LABEL_MEMBER]), "at",
					 (json_int_t) run->value[HA_RUN_AT_MS], "ms",
					 ha_page_number((double) run->value[HA_RUN_TOTAL_US] / 1000), "canceled",
					 run->value[HA_RUN_CANCELED] != 0, "text", lines_of(run->label[HA_RUN_TEXT]), "finding",
					 ha_page_text(cause.words[HA_LANGUAGE_EN]), "finding_zh", ha_page_text(cause.words[HA_LANGUAGE_ZH]),
					 "remedy", ha_page_text(cause.remedy));
}

static bool
add_runs(HaPageReading *reading, json_t *runs)
{
	HaActivityQuery query = reading->period;
	HaActivityTable *table;

	query.kind = HA_ACTIVITY_RUNS;
	if (!ha_page_reading_query(reading, &query))
		return false;
	table = reading->result.table;
	ha_activity_table_sort(table, HA_RUN_AT_MS);
	for (int i = 0; i < (int) ha_activity_table_count(table) && json_array_size(runs) < RUNS_SHOWN; i++)
	{
		HaActivityRow row = row_at(table, i);

		if (ha_page_reading_covers(reading, &row))
			json_array_append_new(runs, of_run(&row));
	}
	return true;
}

bool
ha_page_add_statement(HaPageReading *reading, json_t *document)
{
	json_t *statement = json_pack("{so so s[] s[]}", "id", ha_page_reading_id(reading, reading->statement), "text",
								  lines_of(ha_activity_text(reading->texts, reading->statement)), "plans", "runs");

	if (json_object_set_new(document, "statement", statement) != 0)
		return ha_fault(&reading->fault, NULL, "out of memory");
	return json_object_set_new(statement, "trend", ha_page_trend(reading)) == 0 &&
		add_plans(reading, json_object_get(statement, "plans")) &&
		add_runs(reading, json_object_get(statement, "runs")) && ha_page_add_errors(reading, document) &&
		ha_page_add_tables_of(reading, statement);
}
