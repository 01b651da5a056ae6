/*
 * page_blockers.c: the blockers of a period; see page_activity.h.
 *
 * The history has a row for each blocking transaction and sort of waiter. A transaction is described by the row with
 * its longest waits, and transactions with the same description are one blocker.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "web/page_activity.h"
#include "web/page_parts.h"

#define KEYS 5

/* This is one row, or the sum of the rows that follow it in an array. */
typedef struct Part
{
	int64_t id;
	uint32_t row;		   /* its place in the result, which has the longest waits first */
	const char *key[KEYS]; /* those of its transaction */
	uint32_t parts;		   /* that it sums up; 0 = it is summed up by an earlier one */
	int64_t transactions;
	int64_t first_ms;
	int64_t last_ms;
	int64_t blocked_ms;
	int64_t waited_ms;
	int64_t peak;
} Part;

/* As in the lock tree: the key of an advisory lock is the application's data, and an object may be a role. */
static const char *
target_of(const HaPageReading *reading, const HaActivityRow *row)
{
	const char *type = row->label[HA_LOCK_TYPE];
	bool hidden = !reading->trusted && (strcmp(type, "advisory") == 0 || strcmp(type, "object") == 0);

	return hidden || row->label[HA_LOCK_TARGET][0] == '\0' ? type : row->label[HA_LOCK_TARGET];
}

/* A wait for a transaction that names no table has that transaction as its target, which never repeats. */
static const char *
repeatable_target(const HaPageReading *reading, const HaActivityRow *row)
{
	const char *type = row->label[HA_LOCK_TYPE];
	bool on_transaction = strcmp(type, "transactionid") == 0 || strcmp(type, "virtualxid") == 0 ||
		strcmp(type, "spectoken") == 0;

	return on_transaction && strchr(row->label[HA_LOCK_TARGET], '.') == NULL ? type : target_of(reading, row);
}

/* ---- Grouping ---- */

static int
by_transaction(const void *left, const void *right)
{
	const Part *a = left;
	const Part *b = right;

	return a->id != b->id ? (a->id < b->id ? -1 : 1) : (a->row > b->row) - (a->row < b->row);
}

static int
compare_keys(const Part *a, const Part *b)
{
	int order = 0;

	for (int i = 0; i < KEYS && order == 0; i++)
		order = strcmp(a->key[i], b->key[i]);
	return order;
}

static int
by_description(const void *left, const void *right)
{
	const Part *a = left;
	const Part *b = right;
	int order = compare_keys(a, b);

	return order != 0 ? order : (a->row > b->row) - (a->row < b->row);
}

static void
add_part(Part *sum, const Part *part)
{
	sum->first_ms = MIN(sum->first_ms, part->first_ms);
	sum->last_ms = MAX(sum->last_ms, part->last_ms);
	sum->peak = MAX(sum->peak, part->peak);
}

/* A thinned interval reaches beyond the period, so rows outside it are left out. Returns the number of the others. */
static uint32_t
read_parts(const HaPageReading *reading, Part *part)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < ha_activity_table_count(reading->result.table); i++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, i);
		bool is_of_no_database = row.label[HA_LABEL_DATABASE][0] == '\0'; /* Replay blocks readers in any. */

		if (row.value[HA_LOCK_FIRST_MS] <= reading->period.to_ms &&
			row.value[HA_LOCK_LAST_MS] >= reading->period.from_ms &&
			(is_of_no_database || ha_page_reading_covers(reading, &row)))
			part[count++] = (Part){.id = row.id,
								   .row = i,
								   .key = {row.label[HA_LABEL_DATABASE], row.label[HA_LABEL_USER],
										   row.label[HA_LOCK_APPLICATION], row.label[HA_LOCK_QUERY],
										   repeatable_target(reading, &row)},
								   .first_ms = row.value[HA_LOCK_FIRST_MS],
								   .last_ms = row.value[HA_LOCK_LAST_MS],
								   .waited_ms = row.value[HA_LOCK_WAITED_MS],
								   .peak = row.value[HA_LOCK_PEAK]};
	}
	return count;
}

/* Afterwards the parts of each blocker lie together, and the first of them has their sums. */
static void
group(Part *part, uint32_t count)
{
	Part *sum = NULL;

	qsort(part, count, sizeof(Part), by_transaction);
	for (Part *next = part; next < part + count; next++)
	{
		sum = sum != NULL && sum->id == next->id ? sum : next;
		memmove(next->key, sum->key, sizeof(next->key));
		add_part(sum, next);
		sum->transactions = 1;
		sum->blocked_ms = sum->last_ms - sum->first_ms;
	}
	qsort(part, count, sizeof(Part), by_description);
	sum = NULL;
	for (Part *next = part; next < part + count; next++)
	{
		sum = sum != NULL && compare_keys(sum, next) == 0 ? sum : next;
		sum->parts++;
		if (sum == next)
			continue;
		add_part(sum, next);
		sum->transactions += next->transactions;
		sum->blocked_ms += next->blocked_ms;
		sum->waited_ms += next->waited_ms;
	}
}

/* ---- The document ---- */

static json_t *
of_waiter(const HaPageReading *reading, const HaActivityRow *row)
{
	return json_pack("{sI so so so so so}", "waited_ms", (json_int_t) row->value[HA_LOCK_WAITED_MS], "on",
					 ha_page_text(row->label[HA_LOCK_TARGET]), "on_zh",
					 ha_page_text(ha_page_lock_target_zh(row->label[HA_LOCK_TARGET]).text), "user",
					 ha_page_reading_text(reading, row->label[HA_LOCK_WAITER_USER]), "app",
					 ha_page_reading_text(reading, row->label[HA_LOCK_WAITER_APPLICATION]), "query",
					 ha_page_reading_text(reading, row->label[HA_LOCK_WAITER_QUERY]));
}

/* This returns the description of the blocker, with its waiters added. */
static json_t *
with_waiters(const HaPageReading *reading, const Part *blocker, json_t *description)
{
	HaActivityTable *table = ha_activity_table_new(HA_ACTIVITY_LOCKS);
	json_t *list = json_array();

	if (table == NULL)
	{
		ha_page_set_list(description, "waiters", list, 0);
		return description;
	}
	for (const Part *part = blocker; part < blocker + blocker->parts; part++)
	{
		HaActivityRow row = ha_activity_table_row(reading->result.table, part->row);
		HaActivityRow waiter = {.value[HA_LOCK_WAITED_MS] = row.value[HA_LOCK_WAITED_MS]};

		waiter.label[HA_LOCK_TARGET] = blocker->transactions > 1 ? repeatable_target(reading, &row) :
																   target_of(reading, &row);
		for (int label = HA_LOCK_WAITER_USER; label <= HA_LOCK_WAITER_QUERY; label++)
			waiter.label[label] = row.label[label];
		(void) ha_activity_table_add(table, &waiter);
	}
	ha_activity_table_sort(table, HA_LOCK_WAITED_MS);
	for (uint32_t i = 0; i < MIN(ha_activity_table_count(table), HA_PAGE_ROWS); i++)
	{
		HaActivityRow row = ha_activity_table_row(table, i);

		json_array_append_new(list, of_waiter(reading, &row));
	}
	ha_page_set_list(description, "waiters", list, ha_activity_table_count(table));
	ha_activity_table_free(table);
	return description;
}

/* The session is the one that caused the longest waits. */
static json_t *
of_blocker(const HaPageReading *reading, const Part *blocker)
{
	HaActivityRow row = ha_activity_table_row(reading->result.table, blocker->row);
	const char *target = target_of(reading, &row);

	return json_pack("{so sI sI sI sI sI sI sI so so so so so so so so so so so}", "id",
					 json_sprintf("%lld", (long long) row.id), "pid", (json_int_t) row.value[HA_LOCK_PID], "count",
					 (json_int_t) blocker->transactions, "from", (json_int_t) blocker->first_ms, "to",
					 (json_int_t) blocker->last_ms, "held_up", (json_int_t) blocker->peak, "blocked_ms",
					 (json_int_t) blocker->blocked_ms, "waited_ms", (json_int_t) blocker->waited_ms, "member",
					 ha_page_text(row.label[HA_LABEL_MEMBER]), "db", ha_page_text(row.label[HA_LABEL_DATABASE]), "on",
					 ha_page_text(target), "on_zh", ha_page_text(ha_page_lock_target_zh(target).text), "mode",
					 ha_page_text(row.label[HA_LOCK_MODE]), "state", ha_page_text(row.label[HA_LOCK_STATE]), "user",
					 ha_page_reading_text(reading, row.label[HA_LABEL_USER]), "app",
					 ha_page_reading_text(reading, row.label[HA_LOCK_APPLICATION]), "client",
					 ha_page_reading_text(reading, row.label[HA_LOCK_CLIENT]), "gid",
					 ha_page_reading_text(reading, row.label[HA_LOCK_GID]), "query",
					 ha_page_reading_text(reading, row.label[HA_LOCK_QUERY]));
}

static void
add_worst_blockers(const HaPageReading *reading, Part *part, uint32_t count, json_t *document)
{
	json_t *list = json_array();
	size_t blockers = 0;

	for (const Part *next = part; next < part + count; next += next->parts)
		blockers++;
	while (json_array_size(list) < HA_PAGE_ROWS)
	{
		Part *worst = NULL;

		for (Part *next = part; next < part + count; next += next->parts)
			worst = next->waited_ms >= 0 && (worst == NULL || next->waited_ms > worst->waited_ms) ? next : worst;
		if (worst == NULL)
			break;
		json_array_append_new(list, with_waiters(reading, worst, of_blocker(reading, worst)));
		worst->waited_ms = -1;
	}
	ha_page_set_list(document, "blockers", list, blockers);
}

bool
ha_page_add_blockers(HaPageReading *reading, json_t *document)
{
	const uint32_t public_labels = HA_PAGE_LABEL(HA_LABEL_MEMBER) | HA_PAGE_LABEL(HA_LABEL_DATABASE) |
		HA_PAGE_LABEL(HA_LOCK_STATE) | HA_PAGE_LABEL(HA_LOCK_TYPE) | HA_PAGE_LABEL(HA_LOCK_TARGET) |
		HA_PAGE_LABEL(HA_LOCK_MODE);
	uint32_t count;
	Part *part;

	if (!ha_page_reading_rank(reading, HA_ACTIVITY_LOCKS, reading->trusted ? UINT32_MAX : public_labels, true,
							  HA_LOCK_WAITED_MS))
		return false;
	part = calloc(ha_activity_table_count(reading->result.table) + 1, sizeof(Part));
	if (part == NULL)
		return ha_fault(&reading->fault, NULL, "out of memory");
	count = read_parts(reading, part);
	group(part, count);
	add_worst_blockers(reading, part, count, document);
	free(part);
	return true;
}
