/*
 * page_reading.c: see page_reading.h.
 */
#include <stdlib.h>
#include <string.h>

#include "activity/pure/abridge.h"
#include "web/page_parts.h"
#include "web/page_reading.h"

#define LISTED_BYTES 160

bool
ha_page_reading_begin(HaPageReading *reading)
{
	if (reading->trusted)
		reading->texts = ha_activity_texts(&reading->period, &reading->fault);
	return !reading->trusted || reading->texts != NULL;
}

void
ha_page_reading_end(HaPageReading *reading)
{
	ha_activity_table_free(reading->result.table);
	ha_activity_table_free(reading->texts);
}

bool
ha_page_reading_query(HaPageReading *reading, const HaActivityQuery *query)
{
	const char *labels[HA_ACTIVITY_LABELS_MAX] = {[HA_LABEL_DATABASE] = reading->database};
	HaActivityQuery own = *query;

	/* A name with an escaped character is left to ha_page_reading_covers(). */
	if (own.labels == NULL && own.kind != HA_ACTIVITY_LOAD && own.kind != HA_ACTIVITY_LOCKS &&
		reading->database != NULL && strchr(reading->database, '\\') == NULL)
		own.labels = labels;
	if (reading->statement != 0 && ha_activity_layout[query->kind].has_texts)
	{
		own.ids = &reading->statement;
		own.id_count = 1;
	}
	ha_activity_table_free(reading->result.table);
	return ha_activity_query(&own, &reading->result, &reading->fault);
}

bool
ha_page_reading_rank(HaPageReading *reading, HaActivityKind kind, uint32_t labels, bool by_id, int order)
{
	HaActivityQuery query = reading->period;

	query.kind = kind;
	query.ignore_labels = ~(labels | (reading->database != NULL ? HA_PAGE_LABEL(HA_LABEL_DATABASE) : 0));
	query.ignore_id = !by_id;
	if (!ha_page_reading_query(reading, &query))
		return false;
	ha_activity_table_sort(reading->result.table, order);
	return true;
}

bool
ha_page_is_shown_as(const char *name, const char *shown)
{
	char bytes[HA_SHEET_CELL_BYTES_MAX];
	HaText text = ha_text(bytes, sizeof(bytes));

	if (strchr(shown, '\\') == NULL)
		return strcmp(name, shown) == 0;
	ha_text_add_foreign(&text, name, strlen(name));
	return strcmp(bytes, shown) == 0;
}

bool
ha_page_reading_covers(const HaPageReading *reading, const HaActivityRow *row)
{
	return reading->database == NULL || ha_page_is_shown_as(row->label[HA_LABEL_DATABASE], reading->database);
}

json_t *
ha_page_reading_text(const HaPageReading *reading, const char *text)
{
	return ha_page_text(reading->trusted ? text : NULL);
}

/* The identifier of a utility statement is a hash of its text, so it would confirm a guess at a password in it. */
json_t *
ha_page_reading_id(const HaPageReading *reading, int64_t id)
{
	return reading->trusted ? json_sprintf("%lld", (long long) id) : json_null();
}

json_t *
ha_page_reading_statement(const HaPageReading *reading, int64_t id)
{
	const char *text = reading->texts != NULL && id != 0 ? ha_activity_text(reading->texts, id) : NULL;
	char *copy = text != NULL ? strdup(text) : NULL;
	json_t *abridged;

	if (copy != NULL)
		ha_abridge(copy, LISTED_BYTES);
	abridged = ha_page_text(copy);
	free(copy);
	return abridged;
}

void
ha_page_set_list(json_t *document, const char *key, json_t *rows, size_t count)
{
	size_t left_out = count - json_array_size(rows);

	if (json_object_get(document, "left_out") == NULL)
		json_object_set_new(document, "left_out", json_pack("{}"));
	json_object_set_new(json_object_get(document, "left_out"), key, json_integer((json_int_t) left_out));
	json_object_set_new(document, key, rows);
}
