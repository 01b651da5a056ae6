/*
 * test_activity.c: the files of the activity history, and the removal of constants from statements.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "activity/pure/abridge.h"
#include "activity/pure/redact.h"
#include "activity/query.h"
#include "activity/retention.h"
#include "activity/segment.h"
#include "activity/sums.h"
#include "common/files.h"

#define START_MS (10000 * HA_DAY_MS)
#define STEP_MS INT64_C(10000)

static HaPath directory;
static HaActivityResult result;

static int
set_up(void **state)
{
	(void) state;
	directory = ha_path("%s/activity.XXXXXX", P_tmpdir);
	return mkdtemp(directory.text) == NULL;
}

static int
tear_down(void **state)
{
	(void) state;
	return !ha_files_remove_tree(directory.text, HA_FAULT_IGNORED);
}

/* Intervals `first` to `last`, each with `rows` statements of one call. */
static void
receive(int first, int last, int rows)
{
	for (int step = first; step <= last; step++)
	{
		HaActivityBlock block = {.from_ms = START_MS + step * STEP_MS, .to_ms = START_MS + (step + 1) * STEP_MS};
		HaActivityTable *table = ha_activity_table_new(HA_ACTIVITY_STATEMENTS);
		void *data;

		for (int i = 0; i < rows; i++)
			ha_activity_table_add(table,
								  &(HaActivityRow){.id = i % 2 ? INT64_MAX - i : INT64_MIN + i,
												   .label = {"n1", [HA_STATEMENT_DATABASE_OID] = i % 2 ? "1" : "2"},
												   .value = {1}});
		data = ha_activity_block_encode(table, &block);
		assert_true(ha_activity_receive(directory.text, "../n1", data, block.size));
		free(data);
		ha_activity_table_free(table);
	}
}

static int64_t
calls(int first, int last, const char *database)
{
	const HaActivityQuery query = {.directory = directory.text,
								   .kind = HA_ACTIVITY_STATEMENTS,
								   .from_ms = START_MS + first * STEP_MS,
								   .to_ms = START_MS + (last + 1) * STEP_MS,
								   .database_oid = database};
	HaFault fault;
	int64_t sum = 0;

	assert_true(ha_activity_query(&query, &result, &fault));
	for (uint32_t i = 0; i < ha_activity_table_count(result.table); i++)
		sum += ha_activity_table_row(result.table, i).value[HA_STATEMENT_CALLS];
	ha_activity_table_free(result.table);
	return sum;
}

static void
retain(int hours, int64_t max_bytes)
{
	const HaActivityRetention retention = {START_MS + hours * HA_HOUR_MS, 7 * HA_DAY_MS, max_bytes, HA_US_NEVER};

	assert_true(ha_activity_retain(directory.text, &retention));
}

static void
replay_adds_nothing_twice(void **state)
{
	(void) state;
	receive(350, 369, 101);
	receive(355, 379, 101);
	assert_int_equal(calls(0, 999, NULL), 30 * 101);
	assert_int_equal(calls(359, 360, "1"), 2 * 50);
	assert_int_equal(calls(0, 999, "3"), 0);
}

static void
a_sum_answers_as_its_segment_does_until_that_changes(void **)
{
	HaActivitySegment segment = ha_activity_segment("../n1", HA_ACTIVITY_STATEMENTS, START_MS + 1);
	HaActivitySum sum;

	receive(0, 299, 101);
	retain(2, INT64_MAX);
	assert_true(ha_activity_sum_read(directory.text, &segment, &sum));
	free(sum.data);
	assert_int_equal(calls(0, 999, NULL), 300 * 101);
	assert_int_equal(result.longest_ms, STEP_MS);
	assert_int_equal(result.until_ms, START_MS + 300 * STEP_MS);
	assert_int_equal(calls(0, 999, "1"), 300 * 50);
	assert_int_equal(calls(1, 999, NULL), 299 * 101);
	receive(300, 300, 101);
	assert_int_equal(calls(0, 999, NULL), 301 * 101);
}

static void
sums_take_no_room_from_the_history(void **)
{
	HaActivitySegment segment = ha_activity_segment("../n1", HA_ACTIVITY_STATEMENTS, START_MS + 1);
	struct stat about;

	receive(0, 299, 101);
	retain(2, INT64_MAX);
	assert_int_equal(stat(ha_activity_segment_path(directory.text, &segment).text, &about), 0);
	retain(2, about.st_size);
	assert_true(ha_files_is_empty(ha_path("%s/sums", directory.text).text));
	assert_int_equal(calls(0, 999, NULL), 300 * 101);
}

static void
damage_costs_only_its_block(void **state)
{
	HaActivitySegment segment = ha_activity_segment("../n1", HA_ACTIVITY_STATEMENTS, START_MS + 1);
	HaPath path = ha_activity_segment_path(directory.text, &segment);
	size_t size;
	uint8_t *data;

	(void) state;
	receive(0, 2, 1);
	data = ha_activity_segment_read(directory.text, &segment, &size);
	for (size_t at = 0; at < size; at++)
	{
		data[at] ^= 0x10;
		assert_true(ha_files_write(path.text, data, size, 0600, HA_FAULT_IGNORED));
		assert_int_equal(calls(0, 9, NULL), 2);
		data[at] ^= 0x10;

		assert_int_equal(truncate(path.text, (off_t) at), 0);
		receive(0, 3, 1);
		assert_int_equal(calls(0, 9, NULL), 4);
	}
	free(data);
}

static void
thinning_keeps_sums_and_gaps(void **state)
{
	(void) state;
	receive(0, 99, 3);
	receive(110, 719, 3);
	retain(6, INT64_MAX);
	assert_int_equal(calls(7, 7, NULL), 3);
	retain(8, INT64_MAX);
	assert_int_equal(calls(7, 7, NULL), 6 * 3);
	retain(26, INT64_MAX);
	assert_int_equal(calls(7, 7, NULL), 60 * 3);
	assert_int_equal(result.until_ms - result.since_ms, 10 * HA_MINUTE_MS);
	assert_int_equal(calls(100, 109, NULL), 0);
	assert_int_equal(calls(0, 999, NULL), 710 * 3);
}

static void
the_oldest_goes_first(void **state)
{
	(void) state;
	for (int hour = 0; hour < 4; hour++)
		receive(hour * 360, hour * 360, 100);
	retain(4, 5500);
	assert_int_equal(calls(0, 9999, NULL), 300);
	assert_int_equal(result.since_ms, START_MS + HA_HOUR_MS);
	retain(366 * 24, INT64_MAX); /* the clock has jumped */
	assert_int_equal(calls(0, 9999, NULL), 300);
	for (int day = 1; day <= 7; day++)
		receive(day * 24 * 360, day * 24 * 360, 1);
	retain(7 * 24 + 3, INT64_MAX);
	assert_int_equal(calls(0, 2000, NULL), 100);
}

static void
the_cheapest_rows_are_folded(void **state)
{
	HaActivityTable *table = ha_activity_table_new(HA_ACTIVITY_STATEMENTS);

	(void) state;
	for (int64_t id = 1; id <= 100; id++)
		assert_true(ha_activity_table_add(table, &(HaActivityRow){.id = id, .label = {"n1"}, .value = {1, id}}));
	assert_true(ha_activity_table_fold(table, HA_STATEMENT_TOTAL_NS, 10));
	assert_true(ha_activity_table_add(table, &(HaActivityRow){.id = 91, .label = {"n1"}, .value = {1, 1}}));
	ha_activity_table_sort(table, HA_ACTIVITY_BY_ID);
	assert_int_equal(ha_activity_table_count(table), 11);
	assert_int_equal(ha_activity_table_row(table, 0).value[HA_STATEMENT_CALLS], 90);
	assert_int_equal(ha_activity_table_row(table, 0).value[HA_STATEMENT_TOTAL_NS], 90 * 91 / 2);
	assert_int_equal(ha_activity_table_row(table, 1).value[HA_STATEMENT_TOTAL_NS], 92);
	ha_activity_table_free(table);
}

static void
a_clone_fills_in_what_is_missing(void **state)
{
	HaPath own = directory;

	(void) state;
	receive(0, 4, 1);
	receive(360, 360, 1);
	directory = ha_path("%s/copy", own.text);
	receive(0, 1, 1);
	receive(360, 720, 1);
	ha_activity_adopt(directory.text, own.text);
	directory = own;
	assert_int_equal(calls(0, 999, NULL), 5 + 361);
}

static void
constants_are_removed(void **state)
{
	static const char *const sample[][2] = {
		{"ALTER ROLE b2 PASSWORD 'it''s'", "ALTER ROLE b2 PASSWORD ?"},
		{"/* /* 'x */ pw */ SET\n\ta = 1.5e3 -- pw\r, $2", "SET a = ?"},
		{"SET app.token TO \"pw\", pw; UPDATE t SET a = b", "SET app.token TO ?; UPDATE t SET a = b"},
		{"ALTER ROLE r SET a.b=pw", "ALTER ROLE r SET a.b=?"},
		{"DO $a$ $$ pw $$ $a$; TABLE a$b$c", "DO ?; TABLE a$b$c"},
		{"TABLE \"it's\", 'cut off", "TABLE \"it's\", ?"},
		{"UPDATE \"t\" SET \"a\" = \"pw\" || \"t\".\"b\"", "UPDATE \"t\" SET \"a\" = ? || \"t\".\"b\""},
		{"SELECT \"pw\" IS DISTINCT FROM \"pw\"", "SELECT ? IS DISTINCT FROM ?"},
		{"SELECT E'a\\' pw', 1", "SELECT E?"},
	};
	char text[40];

	(void) state;
	for (size_t i = 0; i < sizeof(sample) / sizeof(sample[0]); i++)
	{
		ha_redact(sample[i][0], HA_REDACT_UNCHECKED, text, sizeof(text));
		assert_string_equal(text, sample[i][1]);
	}
	assert_false(ha_redact("/* pw */ (select\n\t\"a\" ORDER BY 1) -- pw", HA_REDACT_NORMALIZED, text, sizeof(text)));
	assert_string_equal(text, "(select\n\t\"a\" ORDER BY 1)");
	assert_true(ha_redact("SELECT 4000 INTO t ORDER BY 1 DESC, 2", HA_REDACT_NORMALIZED, text, sizeof(text)));
	assert_string_equal(text, "SELECT ? INTO t ORDER BY 1 DESC, 2");
	assert_int_equal(ha_redact_known_by_query_id("TABLE a; -- one", 1), HA_REDACT_ANALYZED);
	assert_int_equal(ha_redact_known_by_query_id("TABLE a; SELECT \"pw\"", 1), HA_REDACT_UNCHECKED);
}

static void
plans_and_messages_lose_their_values(void **state)
{
	char plan[] = "Seq Scan on t2  (cost=0.00..1.50 rows=3 width=4)\n  Workers Planned: 2\n"
				  "  Filter: ((a = 42) AND (b = 'x\ny: 7'::text) AND (c = $1) AND (SubPlan 1))";
	char text[60];

	(void) state;
	ha_redact_plan(plan);
	assert_string_equal(plan,
						"Seq Scan on t2  (cost=0.00..1.50 rows=3 width=4)\n  Workers Planned: 2\n"
						"  Filter: ((a = ?) AND (b = ?::text) AND (c = $1) AND (SubPlan 1))");
	ha_redact_format("value \"%.*s\" is 100%% over %lld: %m%", text, sizeof(text));
	assert_string_equal(text, "value \"?\" is 100% over ?: ?");
}

static void
an_abridged_statement_keeps_its_conditions(void **state)
{
	static const char *const sample[][2] = {
		{"/* tag */ SELECT a,\n\tb FROM t -- why", "SELECT a, b FROM t"},
		{"SELECT t.id, t.first_name, t.last_name, f(t.a, t.b) FROM t WHERE t.mail = $1",
		 "SELECT t.id, ... FROM t WHERE t.mail = $1"},
		{"UPDATE \"person\" SET a = $1, bb = $2, cc = $3 WHERE \"person\".\"id\" = $4",
		 "UPDATE person SET a = $1, ... WHERE person.id = $4"},
		{"SELECT 1 FROM \"a\" JOIN \"b\" ON \"a\".\"id\" = \"b\".\"a_id\" WHERE \"b\".\"Kind\" = $1",
		 "SELECT 1 FROM a JOIN b ON ... WHERE b.\"Kind\" = $1"},
		{"SELECT 1 FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.id = f(a.id)) AND a.c",
		 "SELECT 1 FROM a WHERE EXISTS (...) AND a.c"},
		{"SELECT count(*) FROM entries JOIN p ON x WHERE p.status <> $1 AND (e.id = $2)",
		 "SELECT count(*) FROM entries ... AND (e.id = $2)"},
		{"SELECT 1 FROM 商店商店商店商店商店商店商店商店商店 WHERE id = $1", "SELECT 1 FROM ... WHERE id = $1"},
	};

	(void) state;
	for (size_t i = 0; i < sizeof(sample) / sizeof(sample[0]); i++)
	{
		char text[200];

		snprintf(text, sizeof(text), "%s", sample[i][0]);
		ha_abridge(text, 50);
		assert_string_equal(text, sample[i][1]);
	}
}

/* The samples of a table can arrive in any order, because a failover changes the file that has them. */
static void
a_size_stays_with_its_time(void **state)
{
	static const int64_t sample[][4] = {{20, 900, 30, 100}, {10, 500, 20, 900}, {30, 100, 40, 300}};
	HaActivityTable *table = ha_activity_table_new(HA_ACTIVITY_TABLES);

	(void) state;
	for (size_t i = 0; i < 3; i++)
		assert_true(
			ha_activity_table_add(table,
								  &(HaActivityRow){.value = {sample[i][0], sample[i][1], sample[i][2], sample[i][3]}}));
	assert_int_equal(ha_activity_table_row(table, 0).value[HA_TABLE_FIRST_BYTES], 500);
	assert_int_equal(ha_activity_table_row(table, 0).value[HA_TABLE_LAST_BYTES], 300);
	ha_activity_table_free(table);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(replay_adds_nothing_twice, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_sum_answers_as_its_segment_does_until_that_changes, set_up, tear_down),
		cmocka_unit_test_setup_teardown(sums_take_no_room_from_the_history, set_up, tear_down),
		cmocka_unit_test_setup_teardown(damage_costs_only_its_block, set_up, tear_down),
		cmocka_unit_test_setup_teardown(thinning_keeps_sums_and_gaps, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_oldest_goes_first, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_cheapest_rows_are_folded, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_clone_fills_in_what_is_missing, set_up, tear_down),
		cmocka_unit_test(constants_are_removed),
		cmocka_unit_test(plans_and_messages_lose_their_values),
		cmocka_unit_test(an_abridged_statement_keeps_its_conditions),
		cmocka_unit_test(a_size_stays_with_its_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
