/*
 * page_tables.c: the largest tables, and the view of one table; see page_activity.h.
 */
#include <stdlib.h>
#include <string.h>

#include "web/page_activity.h"
#include "web/page_lists.h"
#include "web/page_parts.h"

#define SHOWN 100

typedef struct Search
{
	const HaPeriod *request;
	const json_t *plans;
	const char *order;
	const char *schema_column;
	const char *table_column;
	json_t *rows;
	json_int_t count;
} Search;

static void
note_matches(void *self, const HaList *list)
{
	Search *search = self;

	for (uint32_t row = 0; row < list->rows; row++)
	{
		char name[2 * HA_PERIOD_NAME_SIZE];

		snprintf(name, sizeof(name), "%s.%s", ha_list_cell(list, row, "schema"), ha_list_cell(list, row, "table"));
		if (strcasestr(name, search->request->search) == NULL)
			continue;
		search->count++;
		ha_page_rank_row(search->rows, SHOWN, search->order, list, row);
	}
}

bool
ha_page_add_tables(HaPageReading *reading, const HaPeriod *request, json_t *document)
{
	Search search = {request, .order = request->order[0] != '\0' ? request->order : "bytes", .rows = json_array()};
	bool ok = ha_page_read_lists(reading, "tables", note_matches, &search);

	json_object_set_new(document, "largest", json_pack("{so sI}", "rows", search.rows, "count", search.count));
	return ok;
}

/* ---- The tables of a statement ---- */

static bool
is_planned(const json_t *plans, const HaList *list, uint32_t row)
{
	const json_t *plan;
	size_t index;

	json_array_foreach(plans, index, plan)
	{
		const char *database = json_string_value(json_object_get(plan, "db"));
		const char *oids = json_string_value(json_object_get(plan, "table_oids"));

		if (database != NULL && oids != NULL && ha_page_is_shown_as(list->subject, database) &&
			ha_activity_has_oid(oids, strtoul(ha_list_cell(list, row, "oid"), NULL, 10)))
			return true;
	}
	return false;
}

static void
note_planned(void *self, const HaList *list)
{
	Search *search = self;

	for (uint32_t row = 0; row < list->rows; row++)
	{
		if (is_planned(search->plans, list, row))
			ha_page_rank_row(search->rows, SHOWN, "bytes", list, row);
	}
}

bool
ha_page_add_tables_of(HaPageReading *reading, json_t *document)
{
	Search search = {.plans = json_object_get(document, "plans"), .rows = json_array()};
	bool ok = ha_page_read_lists(reading, "tables", note_planned, &search);

	json_object_set_new(document, "tables", search.rows);
	return ok;
}

/* ---- One table ---- */

static void
note_own(void *self, const HaList *list)
{
	Search *search = self;

	for (uint32_t row = 0; row < list->rows; row++)
	{
		if (ha_page_is_shown_as(ha_list_cell(list, row, search->table_column), search->request->table) &&
			ha_page_is_shown_as(ha_list_cell(list, row, search->schema_column), search->request->schema))
			ha_page_rank_row(search->rows, SHOWN, "bytes", list, row);
	}
}

static bool
add_own(HaPageReading *reading, const HaPeriod *request, const char *name, json_t *table)
{
	bool of_findings = strcmp(name, "findings") == 0;
	Search search = {request, .schema_column = of_findings ? "of_schema" : "schema",
					 .table_column = of_findings ? "of_table" : "table", .rows = json_array()};
	bool ok = ha_page_read_lists(reading, name, note_own, &search);

	json_object_set_new(table, name, search.rows);
	return ok;
}

bool
ha_page_add_table(HaPageReading *reading, const HaPeriod *request, json_t *document)
{
	json_t *table = json_pack("{}");
	json_t *bytes;
	double oid;

	if (json_object_set_new(document, "table", table) != 0)
		return ha_fault(&reading->fault, NULL, "out of memory");
	if (!add_own(reading, request, "tables", table) || !add_own(reading, request, "indexes", table) ||
		!add_own(reading, request, "findings", table))
		return false;
	bytes = json_object_get(json_array_get(json_object_get(table, "tables"), 0), "bytes");
	oid = json_number_value(json_object_get(json_array_get(json_object_get(table, "tables"), 0), "oid"));
	return json_object_set_new(table, "sizes",
							   ha_page_sizes(reading, request, bytes != NULL ? json_number_value(bytes) : -1)) == 0 &&
		ha_page_add_costliest(reading, request, (uint32_t) oid, document);
}
