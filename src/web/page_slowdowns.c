/*
 * page_slowdowns.c: why databases were slow in a period; see page_activity.h.
 */
#include <stdlib.h>
#include <string.h>

#include "activity/slowdown.h"
#include "web/page_activity.h"
#include "web/page_parts.h"

static json_t *
with_statements(const HaPageReading *reading, const char *words)
{
	char bytes[4 * HA_CAUSE_SIZE];
	HaText text = ha_text(bytes, sizeof(bytes));

	for (const char *marker; (marker = strstr(words, HA_STATEMENT_MARKER)) != NULL;)
	{
		char *end;
		json_t *statement = ha_page_reading_statement(reading, strtoll(marker + strlen(HA_STATEMENT_MARKER), &end, 10));

		ha_text_add_foreign(&text, words, (size_t) ((json_is_string(statement) ? marker : end) - words));
		ha_text_add(&text, json_is_string(statement) ? json_string_value(statement) : "");
		json_decref(statement);
		words = end;
	}
	ha_text_add(&text, words);
	return ha_page_text(bytes);
}

static json_t *
describe(const HaPageReading *reading, const HaSlowdown *one)
{
	return json_pack("{so so sI so so so so so so so}", "db", ha_page_text(one->database), "app",
					 ha_page_text(one->application), "from", (json_int_t) one->since_ms, "added_s",
					 ha_page_number(one->added_s), "statement",
					 one->id != 0 ? ha_page_reading_id(reading, one->id) : json_null(), "what",
					 with_statements(reading, one->what[HA_LANGUAGE_EN]), "what_zh",
					 with_statements(reading, one->what[HA_LANGUAGE_ZH]), "cause",
					 with_statements(reading, one->cause.words[HA_LANGUAGE_EN]), "cause_zh",
					 with_statements(reading, one->cause.words[HA_LANGUAGE_ZH]), "remedy",
					 ha_page_text(one->cause.remedy));
}

bool
ha_page_add_slowdowns(HaPageReading *reading, json_t *document)
{
	HaSlowdowns *found = calloc(1, sizeof(HaSlowdowns));
	json_t *rows = json_array();
	size_t count = 0;
	bool ok = found != NULL ? !reading->trusted || ha_slowdowns_of_period(&reading->period, found, &reading->fault) :
							  ha_fault(&reading->fault, NULL, "out of memory");

	for (int i = 0; ok && found != NULL && i < found->count; i++)
	{
		if (reading->database != NULL && !ha_page_is_shown_as(found->slowdown[i].database, reading->database))
			continue;
		if (++count <= HA_PAGE_ROWS)
			json_array_append_new(rows, describe(reading, &found->slowdown[i]));
	}
	ha_page_set_list(document, "slowdowns", rows, count);
	free(found);
	return ok;
}
