/*
 * page_lists.c: the findings of all databases, and the disks and sessions of all members; see page_lists.h and
 * page_activity.h.
 */
#include "web/page_lists.h"

#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "web/page_activity.h"
#include "web/page_parts.h"

#define FINDINGS_SHOWN 5 /* of one kind */

static bool
read_all(HaPageReading *reading, const char *name, HaListVisitor visit, void *self)
{
	return ha_lists_read(&(HaListQuery){reading->period.directory, name, ha_clock_wall_us() / 1000, NULL, visit, self},
						 &reading->fault);
}

/* ---- Lists about databases ---- */

typedef struct Choice
{
	const HaPageReading *reading;
	json_t *states; /* Its keys are the names of the chosen databases. */
	HaListVisitor visit;
	void *self;
} Choice;

static void
note_databases(void *self, const HaList *list)
{
	Choice *choice = self;
	const char *only = choice->reading->database;

	for (uint32_t row = 0; row < list->rows; row++)
	{
		if (only == NULL || ha_page_is_shown_as(ha_list_cell(list, row, "name"), only))
			json_object_set_new_nocheck(choice->states, ha_list_cell(list, row, "name"),
										ha_page_text(ha_list_cell(list, row, "state")));
	}
}

static bool
is_chosen(void *self, const char *subject)
{
	return json_object_get(((const Choice *) self)->states, subject) != NULL;
}

static void
visit_chosen(void *self, const HaList *list)
{
	const Choice *choice = self;

	choice->visit(choice->self, list);
}

static bool
read_chosen(HaPageReading *reading, const char *name, Choice *choice)
{
	return read_all(reading, "databases", note_databases, choice) &&
		ha_lists_read(&(HaListQuery){reading->period.directory, name, ha_clock_wall_us() / 1000, is_chosen,
									 visit_chosen, choice},
					  &reading->fault);
}

bool
ha_page_read_lists(HaPageReading *reading, const char *name, HaListVisitor visit, void *self)
{
	Choice choice = {reading, json_pack("{}"), visit, self};
	bool ok = read_chosen(reading, name, &choice);

	json_decref(choice.states);
	return ok;
}

json_t *
ha_page_list_row(const HaList *list, uint32_t row)
{
	json_t *object = json_pack("{so sI}", "db", ha_page_text(list->subject), "at", (json_int_t) list->at_ms);
	const char *column;

	for (uint32_t place = 0; (column = ha_list_column(list, place)) != NULL; place++)
		ha_page_set_cell(object, column, ha_list_cell(list, row, column));
	return object;
}

void
ha_page_rank_row(json_t *rows, size_t most, const char *key, const HaList *list, uint32_t row)
{
	double number = strtod(ha_list_cell(list, row, key), NULL);
	size_t place = json_array_size(rows);

	while (place > 0 && json_number_value(json_object_get(json_array_get(rows, place - 1), key)) < number)
		place--;
	if (place < most)
		json_array_insert_new(rows, place, ha_page_list_row(list, row));
	if (json_array_size(rows) > most)
		json_array_remove(rows, most);
}

/* ---- Findings ---- */

/* `self` has an object for each kind. Each row of a database has the number of that database's findings of its kind. */
static void
note_findings(void *self, const HaList *list)
{
	for (uint32_t row = 0; row < list->rows; row++)
	{
		const char *name = ha_list_cell(list, row, "kind");
		json_t *kind = json_object_get(self, name);
		json_t *count;

		if (strcmp(name, HA_FINDING_MINOR_BLOAT) == 0)
			continue;
		if (kind == NULL && json_object_set_new(self, name, kind = json_pack("{si s[]}", "count", 0, "rows")) != 0)
			continue;
		count = json_object_get(kind, "count");
		if (row == 0 || strcmp(name, ha_list_cell(list, row - 1, "kind")) != 0)
			json_integer_set(count, json_integer_value(count) + strtol(ha_list_cell(list, row, "count"), NULL, 10));
		ha_page_rank_row(json_object_get(kind, "rows"), FINDINGS_SHOWN, "bytes", list, row);
	}
}

/* Rows of the kinds "checked", "pending" and "failed" count the databases, and the last also name some. */
static void
add_states(json_t *states, json_t *rows)
{
	static const char *const names[] = {"checked", "pending", "failed"};

	for (size_t i = 0; json_object_size(states) > 0 && i < sizeof(names) / sizeof(names[0]); i++)
	{
		json_t *count = json_integer(0);
		bool has_names = strcmp(names[i], "failed") == 0;
		const char *database;
		json_t *state;

		json_object_foreach(states, database, state)
		{
			if (!json_is_string(state) || strcmp(json_string_value(state), names[i]) != 0)
				continue;
			json_integer_set(count, json_integer_value(count) + 1);
			if (has_names && json_integer_value(count) <= FINDINGS_SHOWN)
				json_array_append_new(rows,
									  json_pack("{ss sO so}", "kind", names[i], "count", count, "db",
												ha_page_text(database)));
		}
		if (!has_names)
			json_array_append_new(rows, json_pack("{ss sO}", "kind", names[i], "count", count));
		json_decref(count);
	}
}

bool
ha_page_add_upkeep(HaPageReading *reading, json_t *document)
{
	Choice choice = {reading, json_pack("{}"), note_findings, json_pack("{}")};
	bool ok = read_chosen(reading, "findings", &choice);
	json_t *rows = json_array();
	const char *name;
	json_t *kind;

	json_object_foreach(choice.self, name, kind)
	{
		json_t *shown = json_object_get(kind, "rows");

		for (size_t i = 0; i < json_array_size(shown); i++)
			json_object_set(json_array_get(shown, i), "count", json_object_get(kind, "count"));
		json_array_extend(rows, shown);
	}
	add_states(choice.states, rows);
	json_object_set_new(document, "upkeep", rows);
	json_decref(choice.states);
	json_decref(choice.self);
	return ok;
}

/* ---- Lists about members ---- */

static void
note_member(void *self, const HaList *list)
{
	json_t *rows = json_array();

	for (uint32_t row = 0; row < list->rows; row++)
		json_array_append_new(rows, ha_page_list_row(list, row));
	json_object_set_new(self, list->subject, rows);
}

bool
ha_page_add_member_lists(HaPageReading *reading, json_t *document)
{
	static const char *const names[] = {"disk", "running", "lock_tree"};
	bool ok = true;

	for (size_t i = 0; ok && i < sizeof(names) / sizeof(names[0]); i++)
	{
		json_t *members = json_pack("{}");

		ok = read_all(reading, names[i], note_member, members);
		json_object_set_new(document, names[i], members);
	}
	return ok;
}
