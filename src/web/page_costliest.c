/*
 * page_costliest.c: the table of the costliest statements, by any of their figures; see page_activity.h.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "web/page_activity.h"
#include "web/page_parts.h"

#define SHOWN 100
#define BLOCK_BYTES 8192

enum
{
	TOTAL_MS,
	MEAN_MS,
	CALLS,
	BLOCKS_READ,
	WAL_BYTES,
	TEMP_BYTES,
	FIGURES
};

static const char *const figure_name[FIGURES] = {"total_ms",	"mean_ms",	 "calls",
												 "blocks_read", "wal_bytes", "temp_bytes"};

typedef struct Ranked
{
	double figure;
	uint32_t row;
} Ranked;

typedef struct Key
{
	char text[24];
} Key;

static Key
key_of(int64_t id)
{
	Key key;

	snprintf(key.text, sizeof(key.text), "%lld", (long long) id);
	return key;
}

static double
figure_of(const int64_t *value, int figure)
{
	const double total_ms = (double) value[HA_STATEMENT_TOTAL_NS] / 1e6;
	const double figures[FIGURES] = {total_ms,
									 total_ms / (double) MAX(value[HA_STATEMENT_CALLS], 1),
									 (double) value[HA_STATEMENT_CALLS],
									 (double) value[HA_STATEMENT_BLOCKS_READ],
									 (double) value[HA_STATEMENT_WAL_BYTES],
									 (double) value[HA_STATEMENT_TEMP_BLOCKS] * BLOCK_BYTES};

	return figures[figure];
}

static int
greatest_first(const void *left, const void *right)
{
	const Ranked *a = left;
	const Ranked *b = right;

	return a->figure != b->figure ? (a->figure < b->figure ? 1 : -1) : (a->row > b->row) - (a->row < b->row);
}

/* Each word of the search must be in the text or the user's name. A query id finds its statement. */
static bool
is_found(const HaActivityRow *row, const char *text, const char *search)
{
	for (size_t length; search += strspn(search, " "), (length = strcspn(search, " ")) > 0; search += length)
	{
		char word[HA_PERIOD_NAME_SIZE];

		snprintf(word, sizeof(word), "%.*s", (int) length, search);
		if ((text == NULL || strcasestr(text, word) == NULL) && strcasestr(row->label[HA_LABEL_USER], word) == NULL &&
			(row->id == 0 || strtoll(word, NULL, 10) != row->id))
			return false;
	}
	return true;
}

static json_t *
describe(const HaPageReading *reading, const HaActivityRow *row, double total_ms)
{
	json_t *object = json_pack("{so so so so sb sb so}", "id", ha_page_reading_id(reading, row->id), "query",
							   ha_page_reading_statement(reading, row->id), "db",
							   ha_page_text(row->label[HA_LABEL_DATABASE]), "user",
							   ha_page_text(row->label[HA_LABEL_USER]), "partial",
							   row->value[HA_STATEMENT_PARTIAL] != 0, "nested",
							   row->label[HA_STATEMENT_TOPLEVEL][0] == 'f', "share",
							   ha_page_number(figure_of(row->value, TOTAL_MS) / MAX(total_ms, 1e-9)));

	for (int figure = 0; figure < FIGURES; figure++)
		json_object_set_new(object, figure_name[figure], ha_page_number(figure_of(row->value, figure)));
	return object;
}

/* Returns an object whose keys are the ids of the statements that use the table, or NULL with a fault. */
static json_t *
read_users(HaPageReading *reading, uint32_t table_oid)
{
	HaActivityQuery query = reading->period;
	json_t *users;

	query.kind = HA_ACTIVITY_PLANS;
	query.member = NULL;
	query.from_ms -= HA_PAGE_PLAN_LASTS_MS;
	query.ignore_labels = ~(HA_PAGE_LABEL(HA_LABEL_DATABASE) | HA_PAGE_LABEL(HA_PLAN_TABLE_OIDS));
	if (!ha_page_reading_query(reading, &query))
		return NULL;
	users = json_pack("{}");
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow plan = ha_activity_table_row(reading->result.table, i);
		const char *oids = plan.label[HA_PLAN_TABLE_OIDS];

		if (ha_page_reading_covers(reading, &plan) && ha_activity_has_oid(oids, table_oid))
			json_object_set_new(users, key_of(plan.id).text, json_true());
	}
	return users;
}

static bool
add_ranked(HaPageReading *reading, const HaPeriod *request, const json_t *users, json_t *document)
{
	int order = FIGURES - 1;
	uint32_t count = 0;
	double total_ms = 0;
	Ranked *ranked;
	json_t *rows;

	while (order > TOTAL_MS && strcmp(figure_name[order], request->order) != 0)
		order--;
	if (!ha_page_reading_rank(reading, HA_ACTIVITY_STATEMENTS, ~HA_PAGE_LABEL(HA_LABEL_MEMBER), true,
							  HA_STATEMENT_TOTAL_NS))
		return false;
	ranked = calloc(ha_activity_table_count(reading->result.table) + 1, sizeof(Ranked));
	if (ranked == NULL)
		return ha_fault(&reading->fault, NULL, "out of memory");
	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		const char *text = row.id != 0 ? ha_activity_text(reading->texts, row.id) : NULL;

		if (!ha_page_reading_covers(reading, &row))
			continue;
		total_ms += row.label[HA_STATEMENT_TOPLEVEL][0] != 'f' ? figure_of(row.value, TOTAL_MS) : 0;
		if (users != NULL ? json_is_true(json_object_get(users, key_of(row.id).text)) :
							is_found(&row, text, request->search))
			ranked[count++] = (Ranked){figure_of(row.value, order), i};
	}
	qsort(ranked, count, sizeof(Ranked), greatest_first);
	rows = json_array();
	for (uint32_t i = 0; i < MIN(count, users != NULL ? HA_PAGE_ROWS : SHOWN); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, ranked[i].row);

		json_array_append_new(rows, describe(reading, &row, total_ms));
	}
	free(ranked);
	json_object_set_new(document, "costliest",
						json_pack("{so sI s[II]}", "rows", rows, "count", (json_int_t) count, "period",
								  (json_int_t) reading->result.since_ms, (json_int_t) reading->result.until_ms));
	return true;
}

bool
ha_page_add_costliest(HaPageReading *reading, const HaPeriod *request, uint32_t table_oid, json_t *document)
{
	json_t *users;
	bool ok;

	if (request->table[0] == '\0')
		return add_ranked(reading, request, NULL, document);
	users = read_users(reading, table_oid);
	ok = users != NULL && add_ranked(reading, request, users, document);
	json_decref(users);
	return ok;
}
