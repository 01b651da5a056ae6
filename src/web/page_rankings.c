/*
 * page_rankings.c: the top waits, statements and blockers of a period; see page_activity.h.
 */
#include <string.h>
#include <sys/param.h>

#include "web/page_activity.h"
#include "web/page_parts.h"

#define ROWS_SHOWN 8
#define BIT(label) (1u << (label))

typedef struct Ranking
{
	const HaActivityQuery *period;
	bool trusted;
	HaActivityResult result;
	HaActivityTable *texts; /* NULL unless trusted */
	HaFault *fault;
} Ranking;

static json_t *
private_text(const Ranking *ranking, const char *text)
{
	return ha_page_text(ranking->trusted ? text : NULL);
}

/* Replaces the result: grouped by `labels`, and sorted by the value `order`. */
static bool
read_ranked(Ranking *ranking, HaActivityKind kind, uint32_t labels, bool by_id, int order)
{
	HaActivityQuery query = *ranking->period;

	query.kind = kind;
	query.ignore_labels = ~labels;
	query.ignore_id = !by_id;
	ha_activity_table_free(ranking->result.table);
	if (!ha_activity_query(&query, &ranking->result, ranking->fault))
		return false;
	ha_activity_table_sort(ranking->result.table, order);
	return true;
}

static bool
read_texts(Ranking *ranking)
{
	if (ranking->trusted)
		ranking->texts = ha_activity_texts(ranking->period, ranking->fault);
	return !ranking->trusted || ranking->texts != NULL;
}

/* ---- Waits and statements ---- */

static json_t *
of_wait(const Ranking *ranking, const HaActivityRow *row)
{
	(void) ranking;
	return json_pack("{so so sI}", "type", ha_page_text(row->label[HA_SESSION_WAIT_TYPE]), "event",
					 ha_page_text(row->label[HA_SESSION_WAIT_EVENT]), "seconds",
					 (json_int_t) row->value[HA_SESSION_SECONDS]);
}

static json_t *
text_of(const Ranking *ranking, const HaActivityRow *row)
{
	return ha_page_text(ranking->texts != NULL ? ha_activity_text(ranking->texts, row->id) : NULL);
}

/* The identifier of a utility statement is a hash of its text, so it would confirm a guess at a password in it. */
static json_t *
id_of(const Ranking *ranking, const HaActivityRow *row)
{
	return ranking->trusted ? json_sprintf("%lld", (long long) row->id) : json_null();
}

static json_t *
of_active(const Ranking *ranking, const HaActivityRow *row)
{
	return json_pack("{so so so so so sI}", "id",
					 row->value[HA_SESSION_NO_QUERY_ID] ? json_null() : id_of(ranking, row), "query",
					 text_of(ranking, row), "db", ha_page_text(row->label[HA_LABEL_DATABASE]), "user",
					 private_text(ranking, row->label[HA_LABEL_USER]), "app",
					 private_text(ranking, row->label[HA_SESSION_APPLICATION]), "seconds",
					 (json_int_t) row->value[HA_SESSION_SECONDS]);
}

static json_t *
of_statement(const Ranking *ranking, const HaActivityRow *row)
{
	double calls = (double) row->value[HA_STATEMENT_CALLS];
	double period_ms = (double) (ranking->result.until_ms - ranking->result.since_ms);

	return json_pack("{so so so so so so sb}", "id", id_of(ranking, row), "query", text_of(ranking, row), "db",
					 ha_page_text(row->label[HA_LABEL_DATABASE]), "user",
					 private_text(ranking, row->label[HA_LABEL_USER]), "mean_ms",
					 ha_page_number((double) row->value[HA_STATEMENT_TOTAL_NS] / 1e6 / MAX(calls, 1)), "calls_s",
					 ha_page_number(1000 * calls / MAX(period_ms, 1)), "partial",
					 row->value[HA_STATEMENT_PARTIAL] != 0);
}

static const struct List
{
	const char *key;
	json_t *(*describe)(const Ranking *ranking, const HaActivityRow *row);
	HaActivityKind kind;
	int order;
	uint32_t labels;
	uint32_t private_labels;
} lists[] = {
	{"waits", of_wait, HA_ACTIVITY_SESSIONS, HA_SESSION_SECONDS, BIT(HA_SESSION_WAIT_TYPE) | BIT(HA_SESSION_WAIT_EVENT),
	 0},
	{"active", of_active, HA_ACTIVITY_SESSIONS, HA_SESSION_SECONDS, BIT(HA_LABEL_DATABASE),
	 BIT(HA_LABEL_USER) | BIT(HA_SESSION_APPLICATION)},
	{"statements", of_statement, HA_ACTIVITY_STATEMENTS, HA_STATEMENT_TOTAL_NS,
	 BIT(HA_LABEL_DATABASE) | BIT(HA_STATEMENT_TOPLEVEL), BIT(HA_LABEL_USER)},
};

/* The time of a nested statement is part of its caller's. */
static double
weight(const struct List *list, HaActivityRow row)
{
	if (list->kind == HA_ACTIVITY_STATEMENTS && row.label[HA_STATEMENT_TOPLEVEL][0] == 'f')
		return 0;
	return (double) row.value[list->order];
}

static bool
add_list(Ranking *ranking, const struct List *list, json_t *document)
{
	const HaActivityTable *table;
	double total = 0;
	json_t *rows;

	if (!read_ranked(ranking, list->kind, list->labels | (ranking->trusted ? list->private_labels : 0),
					 list->describe != of_wait, list->order))
		return false;
	table = ranking->result.table;
	for (uint32_t i = 0; i < ha_activity_table_count(table); i++)
		total += weight(list, ha_activity_table_row(table, i));
	rows = json_array();
	for (uint32_t i = 0; i < ha_activity_table_count(table) && json_array_size(rows) < ROWS_SHOWN; i++)
	{
		HaActivityRow row = ha_activity_table_row(table, i);
		json_t *object;

		if (weight(list, row) == 0)
			continue;
		object = list->describe(ranking, &row);
		json_object_set_new(object, "share", ha_page_number(weight(list, row) / total));
		json_array_append_new(rows, object);
	}
	json_object_set_new(document, list->key, rows);
	if (list->kind == HA_ACTIVITY_STATEMENTS) /* sampled less often than sessions */
		json_object_set_new(document, "statements_period",
							json_pack("[II]", (json_int_t) ranking->result.since_ms,
									  (json_int_t) ranking->result.until_ms));
	return true;
}

/* ---- Blockers ---- */

/* As in the lock tree: the key of an advisory lock is the application's data, and an object may be a role. */
static const char *
target_of(const Ranking *ranking, const HaActivityRow *row)
{
	const char *type = row->label[HA_LOCK_TYPE];
	bool hidden = !ranking->trusted && (strcmp(type, "advisory") == 0 || strcmp(type, "object") == 0);

	return hidden || row->label[HA_LOCK_TARGET][0] == '\0' ? type : row->label[HA_LOCK_TARGET];
}

/* `row` is that of its longest waits. */
static json_t *
of_blocker(const Ranking *ranking, const HaActivityRow *total, const HaActivityRow *row)
{
	return json_pack("{so sI sI sI sI sI so so so so so so so so so so so s[]}", "id",
					 json_sprintf("%lld", (long long) row->id), "pid", (json_int_t) total->value[HA_LOCK_PID], "from",
					 (json_int_t) total->value[HA_LOCK_FIRST_MS], "to", (json_int_t) total->value[HA_LOCK_LAST_MS],
					 "held_up", (json_int_t) total->value[HA_LOCK_PEAK], "waited_ms",
					 (json_int_t) total->value[HA_LOCK_WAITED_MS], "member", ha_page_text(row->label[HA_LABEL_MEMBER]),
					 "db", ha_page_text(row->label[HA_LABEL_DATABASE]), "on", ha_page_text(target_of(ranking, row)),
					 "on_zh", ha_page_text(ha_page_lock_target_zh(target_of(ranking, row)).text), "mode",
					 ha_page_text(row->label[HA_LOCK_MODE]), "state", ha_page_text(row->label[HA_LOCK_STATE]), "user",
					 private_text(ranking, row->label[HA_LABEL_USER]), "app",
					 private_text(ranking, row->label[HA_LOCK_APPLICATION]), "client",
					 private_text(ranking, row->label[HA_LOCK_CLIENT]), "gid",
					 private_text(ranking, row->label[HA_LOCK_GID]), "query",
					 private_text(ranking, row->label[HA_LOCK_QUERY]), "waiters");
}

static json_t *
of_waiter(const Ranking *ranking, const HaActivityRow *row)
{
	return json_pack("{sI so so so so so}", "waited_ms", (json_int_t) row->value[HA_LOCK_WAITED_MS], "on",
					 ha_page_text(target_of(ranking, row)), "on_zh",
					 ha_page_text(ha_page_lock_target_zh(target_of(ranking, row)).text), "user",
					 private_text(ranking, row->label[HA_LOCK_WAITER_USER]), "app",
					 private_text(ranking, row->label[HA_LOCK_WAITER_APPLICATION]), "query",
					 private_text(ranking, row->label[HA_LOCK_WAITER_QUERY]));
}

static json_t *
with_waiters(const Ranking *ranking, const HaActivityRow *total)
{
	const HaActivityTable *table = ranking->result.table;
	json_t *blocker = NULL;

	for (uint32_t i = 0, shown = 0; i < ha_activity_table_count(table) && shown < ROWS_SHOWN; i++)
	{
		HaActivityRow row = ha_activity_table_row(table, i);

		if (row.id != total->id)
			continue;
		if (shown++ == 0)
			blocker = of_blocker(ranking, total, &row);
		json_array_append_new(json_object_get(blocker, "waiters"), of_waiter(ranking, &row));
	}
	return blocker;
}

static bool
add_blockers(Ranking *ranking, json_t *document)
{
	HaActivityRow total[ROWS_SHOWN]; /* only ids and values outlive the table */
	uint32_t count = 0;
	json_t *rows;

	if (!read_ranked(ranking, HA_ACTIVITY_LOCKS, 0, true, HA_LOCK_WAITED_MS))
		return false;
	for (uint32_t i = 0; i < ha_activity_table_count(ranking->result.table) && count < ROWS_SHOWN; i++)
	{
		HaActivityRow row = ha_activity_table_row(ranking->result.table, i);

		/* A thinned interval reaches beyond the period. */
		if (row.value[HA_LOCK_FIRST_MS] <= ranking->period->to_ms &&
			row.value[HA_LOCK_LAST_MS] >= ranking->period->from_ms)
			total[count++] = row;
	}
	if (count > 0 && !read_ranked(ranking, HA_ACTIVITY_LOCKS, UINT32_MAX, true, HA_LOCK_WAITED_MS))
		return false;
	rows = json_array();
	for (uint32_t i = 0; i < count; i++)
		json_array_append_new(rows, with_waiters(ranking, &total[i]));
	json_object_set_new(document, "blockers", rows);
	return true;
}

bool
ha_page_add_rankings(const HaActivityQuery *period, bool trusted, json_t *document, HaFault *fault)
{
	Ranking ranking = {.period = period, .trusted = trusted, .fault = fault};
	bool ok = read_texts(&ranking) && add_blockers(&ranking, document);

	for (size_t i = 0; ok && i < sizeof(lists) / sizeof(lists[0]); i++)
		ok = add_list(&ranking, &lists[i], document);
	ha_activity_table_free(ranking.result.table);
	ha_activity_table_free(ranking.texts);
	return ok;
}
