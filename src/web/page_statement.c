/*
 * page_statement.c: the text and the plans of one statement; see page_activity.h.
 *
 * Stored rows become plans, and DDL is chosen, by the rules of inspect/server/history/plan_history.sql.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "web/page_activity.h"
#include "web/page_parts.h"

#define PLANS_SHOWN 6
#define PLAN_LASTS_MS (2 * HA_DAY_MS) /* An unchanged plan is stored again each day. */
#define UNNAMED_DDL_MS (3 * HA_MINUTE_MS)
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

/* ---- The DDL before a change ---- */

static bool
begins_with(const char *text, const char *words)
{
	return strncasecmp(text, words, strlen(words)) == 0;
}

static bool
names_a_relation(const char *ddl, const char *steps)
{
	for (const char *at = steps; (at = strchr(at, ' ')) != NULL; at++)
	{
		const char *name = begins_with(at, " using ") ? at + strlen(" using ") :
			begins_with(at, " on ")					  ? at + strlen(" on ") :
														NULL;
		char word[256];

		if (name == NULL)
			continue;
		name += *name == '"';
		snprintf(word, sizeof(word), "%.*s", (int) strcspn(name, "\" \n"), name);
		if (word[0] != '\0' && strcasestr(ddl, word) != NULL)
			return true;
	}
	return false;
}

/* A greater rank is likelier to be the cause, and 0 is not a cause. */
static int
rank_of(const HaActivityRow *ddl, const char *text, int64_t age_ms, const HaActivityRow *plan, const HaActivityRow *old)
{
	bool is_global = begins_with(text, "alter system ") || begins_with(text, "alter database ") ||
		begins_with(text, "alter role ") || begins_with(text, "alter user ");
	bool is_named = names_a_relation(text, plan->label[HA_PLAN_STEPS]) ||
		names_a_relation(text, old->label[HA_PLAN_STEPS]);

	if (age_ms < 0 || age_ms >= plan->value[HA_PLAN_AT_MS] - old->value[HA_PLAN_AT_MS] ||
		(!is_named && age_ms >= UNNAMED_DDL_MS) ||
		(!is_global && strcmp(ddl->label[HA_LABEL_DATABASE], plan->label[HA_LABEL_DATABASE]) != 0))
		return 0;
	return 1 + 4 * is_named + 2 * (age_ms < UNNAMED_DDL_MS) +
		!(begins_with(text, "analyze") || begins_with(text, "analyse"));
}

static json_t *
likeliest(const HaActivityTable *ddl, const HaActivityTable *texts, const HaActivityRow *plan, const HaActivityRow *old)
{
	int64_t at_ms = plan->value[HA_PLAN_AT_MS];
	const char *best = NULL;
	int64_t best_ms = 0;
	int best_rank = 0;

	for (uint32_t i = 0; i < ha_activity_table_count(ddl); i++)
	{
		HaActivityRow row = ha_activity_table_row(ddl, i);
		const char *text = row.id != 0 ? ha_activity_text(texts, row.id) : NULL;
		int64_t ran_ms = row.value[row.value[HA_ERROR_LAST_MS] <= at_ms ? HA_ERROR_LAST_MS : HA_ERROR_FIRST_MS];
		int rank = text != NULL ? rank_of(&row, text, at_ms - ran_ms, plan, old) : 0;

		if (rank == 0 || rank < best_rank || (rank == best_rank && ran_ms <= best_ms))
			continue;
		best = text;
		best_ms = ran_ms;
		best_rank = rank;
	}
	return best != NULL ? json_pack("{sI so}", "at", (json_int_t) best_ms, "text", lines_of(best)) : json_null();
}

/* `plan` is the first row of the new plan. Returns NULL with a fault. */
static json_t *
ddl_before(HaPageReading *reading, const HaActivityRow *plan, const HaActivityRow *old)
{
	const HaActivityQuery query = {.directory = reading->period.directory,
								   .kind = HA_ACTIVITY_DDL,
								   .from_ms = plan->value[HA_PLAN_AT_MS] - HA_HOUR_MS,
								   .to_ms = plan->value[HA_PLAN_AT_MS] + HA_MINUTE_MS,
								   .cancelled = reading->period.cancelled};
	HaActivityTable *texts = NULL;
	HaActivityResult ddl;
	json_t *found = NULL;

	if (!ha_activity_query(&query, &ddl, &reading->fault))
		return NULL;
	if (ha_activity_table_count(ddl.table) == 0)
		found = json_null();
	else if ((texts = ha_activity_texts(&query, &reading->fault)) != NULL)
		found = likeliest(ddl.table, texts, plan, old);
	ha_activity_table_free(texts);
	ha_activity_table_free(ddl.table);
	return found;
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
	int64_t until_ms = newer != NO_ROW ? row_at(table, newer).value[HA_PLAN_AT_MS] :
										 row_at(table, last).value[HA_PLAN_AT_MS] + PLAN_LASTS_MS;
	HaActivityRow old;
	json_t *plan;

	if (until_ms <= reading->period.from_ms || (newer != NO_ROW && older == NO_ROW))
		return true;
	plan = of_plan(table, last);
	json_object_set_new(plan, "until", newer != NO_ROW ? json_integer(until_ms) : json_null());
	if (json_array_append_new(plans, plan) != 0 || older == NO_ROW)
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
	query.from_ms -= PLAN_LASTS_MS;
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

bool
ha_page_add_statement(HaPageReading *reading, json_t *document)
{
	json_t *statement = json_pack("{so so s[]}", "id", ha_page_reading_id(reading, reading->statement), "text",
								  lines_of(ha_activity_text(reading->texts, reading->statement)), "plans");

	if (json_object_set_new(document, "statement", statement) != 0)
		return ha_fault(&reading->fault, NULL, "out of memory");
	return json_object_set_new(statement, "trend", ha_page_trend(reading)) == 0 &&
		add_plans(reading, json_object_get(statement, "plans")) && ha_page_add_errors(reading, document);
}
