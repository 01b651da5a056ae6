/*
 * page_rankings.c: the top waits, statements, errors, connections and tables of a period; see page_activity.h.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "web/page_activity.h"
#include "web/page_parts.h"

typedef struct List
{
	const char *key;
	json_t *(*describe)(const HaPageReading *reading, const HaActivityRow *row);
	bool (*counts)(const HaActivityRow *row); /* NULL = every row does */
	HaActivityKind kind;
	bool by_id;
	int order;
	uint32_t labels;
	uint32_t private_labels;
} List;

static int64_t
weight(const HaPageReading *reading, const List *list, const HaActivityRow *row)
{
	return ha_page_reading_covers(reading, row) && (list->counts == NULL || list->counts(row)) ?
		row->value[list->order] :
		0;
}

static uint32_t
labels_of(const HaPageReading *reading, const List *list)
{
	return list->labels | (reading->trusted ? list->private_labels : 0);
}

static void
add_rows(const HaPageReading *reading, const List *list, const HaActivityTable *table, json_t *document)
{
	double total = 0;
	size_t count = 0;
	json_t *rows;

	for (uint32_t i = 0; i < ha_activity_table_count(table); i++)
	{
		HaActivityRow row = ha_activity_table_row(table, i);

		total += (double) weight(reading, list, &row);
		if (weight(reading, list, &row) != 0)
			count++;
	}
	rows = json_array();
	for (uint32_t i = 0; i < ha_activity_table_count(table) && json_array_size(rows) < HA_PAGE_ROWS; i++)
	{
		HaActivityRow row = ha_activity_table_row(table, i);
		json_t *object;

		if (weight(reading, list, &row) == 0)
			continue;
		object = list->describe(reading, &row);
		json_object_set_new(object, "share", ha_page_number((double) row.value[list->order] / total));
		json_array_append_new(rows, object);
	}
	ha_page_set_list(document, list->key, rows, count);
}

static bool
add_list(HaPageReading *reading, const List *list, json_t *document)
{
	if (!ha_page_reading_rank(reading, list->kind, labels_of(reading, list), list->by_id, list->order))
		return false;
	add_rows(reading, list, reading->result.table, document);
	return true;
}

/* This adds a list from the last result, which must have its labels, so that the history is not read again. */
static bool
add_regrouped_list(HaPageReading *reading, const List *list, json_t *document)
{
	uint32_t labels = labels_of(reading, list) | (reading->database != NULL ? HA_PAGE_LABEL(HA_LABEL_DATABASE) : 0);
	HaActivityTable *table = ha_activity_table_new(list->kind);
	bool ok = table != NULL;

	for (uint32_t i = 0; ok && i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);

		row.id = list->by_id ? row.id : 0;
		for (uint32_t label = 0; label < HA_ACTIVITY_LABELS_MAX; label++)
			row.label[label] = (labels & HA_PAGE_LABEL(label)) != 0 ? row.label[label] : NULL;
		ok = ha_activity_table_add(table, &row);
	}
	if (ok)
	{
		ha_activity_table_sort(table, list->order);
		add_rows(reading, list, table, document);
	}
	ha_activity_table_free(table);
	return ok || ha_fault(&reading->fault, NULL, "out of memory");
}

/* ---- Waits and statements ---- */

static json_t *
of_wait(const HaPageReading *reading, const HaActivityRow *row)
{
	(void) reading;
	return json_pack("{so so sI}", "type", ha_page_text(row->label[HA_SESSION_WAIT_TYPE]), "event",
					 ha_page_text(row->label[HA_SESSION_WAIT_EVENT]), "seconds",
					 (json_int_t) row->value[HA_SESSION_SECONDS]);
}

/* The key "id" is a query id, whereas "statement" may also be a hash of the text. */
static json_t *
of_active(const HaPageReading *reading, const HaActivityRow *row)
{
	return json_pack("{so so so so so so sI}", "id",
					 row->value[HA_SESSION_NO_QUERY_ID] ? json_null() : ha_page_reading_id(reading, row->id),
					 "statement", ha_page_reading_id(reading, row->id), "query",
					 ha_page_reading_statement(reading, row->id), "db", ha_page_text(row->label[HA_LABEL_DATABASE]),
					 "user", ha_page_reading_text(reading, row->label[HA_LABEL_USER]), "app",
					 ha_page_reading_text(reading, row->label[HA_SESSION_APPLICATION]), "seconds",
					 (json_int_t) row->value[HA_SESSION_SECONDS]);
}

static json_t *
of_statement(const HaPageReading *reading, const HaActivityRow *row)
{
	double calls = (double) row->value[HA_STATEMENT_CALLS];
	double period_ms = (double) (reading->result.until_ms - reading->result.since_ms);

	return json_pack("{so so so so so so sb}", "id", ha_page_reading_id(reading, row->id), "query",
					 ha_page_reading_statement(reading, row->id), "db", ha_page_text(row->label[HA_LABEL_DATABASE]),
					 "user", ha_page_reading_text(reading, row->label[HA_LABEL_USER]), "mean_ms",
					 ha_page_number((double) row->value[HA_STATEMENT_TOTAL_NS] / 1e6 / MAX(calls, 1)), "calls_s",
					 ha_page_number(1000 * calls / MAX(period_ms, 1)), "partial",
					 row->value[HA_STATEMENT_PARTIAL] != 0);
}

/* The time of a nested statement is part of its caller's. */
static bool
is_toplevel(const HaActivityRow *row)
{
	return row->label[HA_STATEMENT_TOPLEVEL][0] != 'f';
}

bool
ha_page_add_statements(HaPageReading *reading, json_t *document)
{
	static const List list = {.key = "statements",
							  .describe = of_statement,
							  .counts = is_toplevel,
							  .kind = HA_ACTIVITY_STATEMENTS,
							  .by_id = true,
							  .order = HA_STATEMENT_TOTAL_NS,
							  .labels = HA_PAGE_LABEL(HA_LABEL_DATABASE) | HA_PAGE_LABEL(HA_STATEMENT_TOPLEVEL),
							  .private_labels = HA_PAGE_LABEL(HA_LABEL_USER)};

	if (!add_list(reading, &list, document))
		return false;

	/* They are sampled less often than sessions, so they have a period of their own. */
	json_object_set_new(document, "statements_period",
						json_pack("[II]", (json_int_t) reading->result.since_ms,
								  (json_int_t) reading->result.until_ms));
	return true;
}

/* ---- Errors ---- */

static json_t *
of_error(const HaPageReading *reading, const HaActivityRow *row)
{
	int64_t other = strtoll(row->label[HA_ERROR_OTHER_ID], NULL, 10);

	return json_pack("{sI sI sI so so so so so so so so so}", "count", (json_int_t) row->value[HA_ERROR_COUNT], "from",
					 (json_int_t) row->value[HA_ERROR_FIRST_MS], "to", (json_int_t) row->value[HA_ERROR_LAST_MS],
					 "sqlstate", ha_page_text(row->label[HA_ERROR_SQLSTATE]), "db",
					 ha_page_text(row->label[HA_LABEL_DATABASE]), "message",
					 ha_page_reading_text(reading, row->label[HA_ERROR_MESSAGE]), "user",
					 ha_page_reading_text(reading, row->label[HA_LABEL_USER]), "app",
					 ha_page_reading_text(reading, row->label[HA_ERROR_APPLICATION]), "statement",
					 row->id != 0 ? ha_page_reading_id(reading, row->id) : json_null(), "query",
					 ha_page_reading_statement(reading, row->id), "other_statement",
					 other != 0 ? ha_page_reading_id(reading, other) : json_null(), "other_query",
					 ha_page_reading_statement(reading, other));
}

static bool
is_described(const HaActivityRow *row)
{
	return row->label[HA_ERROR_SQLSTATE][0] != '\0';
}

bool
ha_page_add_errors(HaPageReading *reading, json_t *document)
{
	const List list = {.key = "errors",
					   .describe = of_error,
					   .counts = is_described,
					   .kind = HA_ACTIVITY_ERRORS,
					   .by_id = reading->trusted,
					   .order = HA_ERROR_COUNT,
					   .labels = HA_PAGE_LABEL(HA_LABEL_DATABASE) | HA_PAGE_LABEL(HA_ERROR_SQLSTATE),
					   .private_labels = HA_PAGE_LABEL(HA_LABEL_USER) | HA_PAGE_LABEL(HA_ERROR_APPLICATION) |
						   HA_PAGE_LABEL(HA_ERROR_MESSAGE) | HA_PAGE_LABEL(HA_ERROR_OTHER_ID)};
	double only_counted = 0;

	if (!add_list(reading, &list, document))
		return false;
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);

		only_counted += is_described(&row) ? 0 : (double) row.value[HA_ERROR_COUNT];
	}
	json_object_set_new(document, "errors_only_counted", ha_page_number(only_counted));
	return true;
}

/* ---- Who and what grew ---- */

static json_t *
of_application(const HaPageReading *reading, const HaActivityRow *row)
{
	double seconds = MAX((double) (reading->result.until_ms - reading->result.since_ms) / 1000, 1);

	return json_pack("{so so so so sI so}", "app", ha_page_reading_text(reading, row->label[HA_CONNECTION_APPLICATION]),
					 "user", ha_page_reading_text(reading, row->label[HA_LABEL_USER]), "db",
					 ha_page_text(row->label[HA_LABEL_DATABASE]), "member", ha_page_text(row->label[HA_LABEL_MEMBER]),
					 "peak", (json_int_t) row->value[HA_CONNECTION_PEAK], "mean",
					 ha_page_number((double) row->value[HA_CONNECTION_SECONDS] / seconds));
}

static int64_t
growth_bytes(const int64_t *value)
{
	return value[HA_TABLE_LAST_BYTES] - value[HA_TABLE_FIRST_BYTES];
}

/* No stored value is the growth, so the rows are inserted into the list in its order. */
static bool
add_growth(HaPageReading *reading, json_t *document)
{
	size_t count = 0;
	json_t *rows;

	if (!ha_page_reading_rank(reading, HA_ACTIVITY_TABLES, ~HA_PAGE_LABEL(HA_LABEL_MEMBER), false, HA_TABLE_LAST_BYTES))
		return false;
	rows = json_array();
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		size_t place = json_array_size(rows);

		if (growth_bytes(row.value) <= 0 || !ha_page_reading_covers(reading, &row))
			continue;
		count++;
		while (place > 0 &&
			   json_integer_value(json_object_get(json_array_get(rows, place - 1), "growth")) < growth_bytes(row.value))
			place--;
		if (place == HA_PAGE_ROWS)
			continue;
		json_array_insert_new(rows, place,
							  json_pack("{so so so sI sI}", "db", ha_page_text(row.label[HA_LABEL_DATABASE]), "schema",
										ha_page_text(row.label[HA_TABLE_SCHEMA]), "table",
										ha_page_text(row.label[HA_TABLE_NAME]), "growth",
										(json_int_t) growth_bytes(row.value), "bytes",
										(json_int_t) row.value[HA_TABLE_LAST_BYTES]));
		if (json_array_size(rows) > HA_PAGE_ROWS)
			json_array_remove(rows, HA_PAGE_ROWS);
	}
	ha_page_set_list(document, "tables", rows, count);
	return true;
}

bool
ha_page_add_rankings(HaPageReading *reading, json_t *document)
{
	static const List waits = {.key = "waits",
							   .describe = of_wait,
							   .kind = HA_ACTIVITY_SESSIONS,
							   .order = HA_SESSION_SECONDS,
							   .labels = HA_PAGE_LABEL(HA_SESSION_WAIT_TYPE) | HA_PAGE_LABEL(HA_SESSION_WAIT_EVENT)};
	static const List active = {.key = "active",
								.describe = of_active,
								.kind = HA_ACTIVITY_SESSIONS,
								.by_id = true,
								.order = HA_SESSION_SECONDS,
								.labels = HA_PAGE_LABEL(HA_LABEL_DATABASE),
								.private_labels = HA_PAGE_LABEL(HA_LABEL_USER) | HA_PAGE_LABEL(HA_SESSION_APPLICATION)};

	/* Peaks cannot be added up, so this list keeps all labels, and is only for the trusted. */
	static const List applications = {.key = "applications",
									  .describe = of_application,
									  .kind = HA_ACTIVITY_CONNECTIONS,
									  .order = HA_CONNECTION_PEAK,
									  .labels = UINT32_MAX};

	return ha_page_reading_rank(reading, HA_ACTIVITY_SESSIONS, labels_of(reading, &waits) | labels_of(reading, &active),
								true, HA_SESSION_SECONDS) &&
		add_regrouped_list(reading, &waits, document) && add_regrouped_list(reading, &active, document) &&
		ha_page_add_statements(reading, document) && ha_page_add_errors(reading, document) &&
		(!reading->trusted || add_list(reading, &applications, document)) && add_growth(reading, document);
}
