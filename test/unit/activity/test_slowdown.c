/*
 * test_slowdown.c: what is a slowdown and what is not, on made-up histories; and which statements are variants.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "activity/pure/variant.h"
#include "activity/segment.h"
#include "activity/slowdown.h"
#include "common/files.h"

#define NOW_MS (10000 * HA_DAY_MS + 12 * HA_HOUR_MS)
#define DAY 1440

/* A statement runs like this in each minute from `from` until `to` minutes ago. */
typedef struct Load
{
	int from;
	int to;
	int64_t id;
	int64_t calls;
	double ms;
	int64_t blocks;
	const char *application; /* NULL = web */
	const char *wait_type;	 /* The sessions also wait like this, outside the statement's own time. */
	const char *wait_event;
	int64_t wait_s;
} Load;

static const Load usual[] = {{200, 0, 1, 600, 1, .blocks = 4},
							 {200, 0, 2, 300, 2, .blocks = 9},
							 {200, 0, 3, 60, 5, .blocks = 30}};

static HaPath directory;
static HaSlowdowns found;

static int
tear_down(void **state)
{
	(void) state;
	return directory.text[0] != '\0' && !ha_files_remove_tree(directory.text, HA_FAULT_IGNORED);
}

static void
add_load(HaActivityTable *table, const Load *load)
{
	const char *application = load->application != NULL ? load->application : "web";
	int64_t total_ns = (int64_t) ((double) load->calls * load->ms * 1e6);
	const HaActivityRow rows[HA_ACTIVITY_KINDS] = {
		[HA_ACTIVITY_SESSIONS] = {load->id, {"n1", "shop", "app", application, "CPU", "CPU"}, {total_ns / 1000000000}},
		[HA_ACTIVITY_STATEMENTS] = {load->id,
									{"n1", "shop", "app", "t"},
									{load->calls, total_ns, load->calls, load->calls * load->blocks}},
		[HA_ACTIVITY_CONNECTIONS] = {0, {"n1", "shop", "app", application}, {60}},
	};
	HaActivityKind kind = ha_activity_table_kind(table);

	assert_true(kind == HA_ACTIVITY_LOAD || ha_activity_table_add(table, &rows[kind]));
	if (kind == HA_ACTIVITY_LOAD)
		assert_true(ha_activity_table_add(
			table, &(HaActivityRow){0, {"n1"}, {[HA_LOAD_RUNNING] = total_ns / 1000000000 + load->wait_s}}));
	if (kind == HA_ACTIVITY_SESSIONS && load->wait_s > 0)
		assert_true(ha_activity_table_add(table,
										  &(HaActivityRow){load->id,
														   {"n1", "shop", "app", application, load->wait_type,
															load->wait_event},
														   {load->wait_s}}));
}

static void
write_minute(HaActivityKind kind, int ago, const Load *loads, size_t count)
{
	HaActivityBlock block = {.from_ms = NOW_MS - ago * HA_MINUTE_MS, .to_ms = NOW_MS - (ago - 1) * HA_MINUTE_MS};
	HaActivityTable *table = ha_activity_table_new(kind);
	bool is_recorded = ago <= usual[0].from;
	void *data;

	for (size_t i = 0; i < count + sizeof(usual) / sizeof(usual[0]); i++)
	{
		const Load *load = i < count ? &loads[i] : &usual[i - count];

		if (ago <= load->from && ago > load->to)
			add_load(table, load);
		is_recorded |= ago <= load->from && ago > load->to;
	}
	if (kind == HA_ACTIVITY_LOAD)
		assert_true(ha_activity_table_add(table,
										  &(HaActivityRow){0,
														   {"n1"},
														   {60, [HA_LOAD_UNTIL_MS] = block.to_ms,
															[HA_LOAD_STATEMENTS_MS] = block.to_ms}}));
	data = ha_activity_block_encode(table, &block);
	assert_true(!is_recorded || ha_activity_receive(directory.text, "n1", data, block.size));
	free(data);
	ha_activity_table_free(table);
}

/* This function returns how many slowdowns would begin an alert now. They come first. */
static int
count_beginnings(void)
{
	HaFault fault;
	int count = 0;

	assert_true(
		ha_slowdowns_now(&(HaActivityQuery){directory.text, .from_ms = NOW_MS - 2 * HA_MINUTE_MS, .to_ms = NOW_MS},
						 NOW_MS - 4 * HA_MINUTE_MS, &found, &fault));
	for (int i = 0; i < found.count; i++)
		count += found.slowdown[i].may_begin;
	return count;
}

/* This function returns how many slowdowns the rules would find now, with these loads beside the usual ones. */
static int
slowdowns_with(const Load *loads, size_t count)
{
	static const HaActivityKind kinds[] = {HA_ACTIVITY_LOAD, HA_ACTIVITY_SESSIONS, HA_ACTIVITY_STATEMENTS,
										   HA_ACTIVITY_CONNECTIONS};

	assert_false(tear_down(NULL));
	directory = ha_path("%s/slowdown.XXXXXX", P_tmpdir);
	assert_non_null(mkdtemp(directory.text));
	for (int ago = DAY + 60; ago > 0; ago--)
	{
		for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
			write_minute(kinds[i], ago, loads, count);
	}
	return count_beginnings();
}

#define WITH(...) slowdowns_with((Load[]){__VA_ARGS__}, sizeof((Load[]){__VA_ARGS__}) / sizeof(Load))

static void
assert_found(int count, HaSlowdownKind kind, int64_t id, const char *words)
{
	assert_int_equal(count, 1);
	assert_int_equal(found.slowdown[0].kind, kind);
	assert_int_equal(found.slowdown[0].id, id);
	assert_non_null(strstr(ha_path("%s %s", found.slowdown[0].what[0], found.slowdown[0].cause.words[0]).text, words));
}

static void
each_kind_is_named(void **state)
{
	(void) state;
	assert_found(WITH({3, 0, 9, 300, 60, .blocks = 1500}), HA_SLOWDOWN_NEW, 9,
				 "300 times a minute, and a call takes 60 ms");
	assert_found(WITH({200, 3, 4, 60, 1, .application = "api-7f9c-xk2lp"},
					  {3, 0, 9, 300, 60, .application = "api-c5d8-abcde"}),
				 HA_SLOWDOWN_NEW, 9, "a new statement");
	assert_found(WITH({3, 0, 1, 120000, 0.2, .blocks = 4}), HA_SLOWDOWN_CALLS, 1,
				 "120600 calls a minute instead of 600");
	assert_found(WITH({200, 4, 8, 1, 20000, .blocks = 900000, .application = "import"},
					  {3, 0, 1, 12000, 1, .blocks = 4}),
				 HA_SLOWDOWN_CALLS, 1, "12600 calls a minute");
	assert_found(WITH({3, 0, 3, 6, 2000, .blocks = 90000}), HA_SLOWDOWN_REGRESSION, 3, "times as long");
	assert_found(WITH({3, 0, 3, 6, 2000, .blocks = 1500}), HA_SLOWDOWN_WORK, 3, "blocks instead of 30");
	assert_found(WITH({3, 0, 2, .wait_type = "LWLock", "WALWrite", 300}), HA_SLOWDOWN_WAITS, 2, "disk of pg_wal");
	assert_found(WITH({3, 0, 2, .wait_type = "IPC", "SyncRep", 22}), HA_SLOWDOWN_WAITS, 2, "synchronous standbys");
	assert_found(WITH({3, 0, 2, .wait_type = "Lock", "transactionid", 300}), HA_SLOWDOWN_WAITS, 2, "the same rows");
}

/* This function adds a row to the last history, and returns how many slowdowns are found then. */
static int
slowdowns_after(HaActivityKind kind, int ago, HaActivityRow row)
{
	HaActivityBlock block = {.from_ms = NOW_MS - ago * HA_MINUTE_MS - 1, .to_ms = NOW_MS - ago * HA_MINUTE_MS};
	HaActivityTable *table = ha_activity_table_new(kind);
	void *data;

	assert_true(ha_activity_table_add(table, &row));
	data = ha_activity_block_encode(table, &block);
	assert_true(ha_activity_append(directory.text, "n1", &block));
	free(data);
	ha_activity_table_free(table);
	return count_beginnings();
}

static HaActivityRow
run_of(int ago, HaFindingKind finding)
{
	return (HaActivityRow){3,
						   {"n1", "shop", "app", [HA_RUN_STEP] = "Seq Scan on orders", [HA_RUN_TABLE_OIDS] = "1640"},
						   {NOW_MS - ago * HA_MINUTE_MS, 2000000, [HA_RUN_FINDING] = finding}};
}

static int
slowdowns_after_ddl(int ago, int64_t id, const char *tables)
{
	int64_t at_ms = NOW_MS - ago * HA_MINUTE_MS - 1;

	return slowdowns_after(HA_ACTIVITY_DDL, ago,
						   (HaActivityRow){id,
										   {"n1", "shop", [HA_DDL_SCOPE] = HA_DDL_OF_DEFINITIONS,
											[HA_DDL_TABLE_OIDS] = tables},
										   {1, at_ms, at_ms}});
}

static void
a_cause_needs_evidence(void **)
{
	HaActivityRow held = run_of(1, HA_FOUND_DEAD_ROWS);

	assert_found(WITH({3, 0, 3, 6, 2000, .blocks = 90000}), HA_SLOWDOWN_REGRESSION, 3, "The cause is unknown");
	assert_found(slowdowns_after(HA_ACTIVITY_RUNS, 2, run_of(2, HA_FOUND_FILTER)), HA_SLOWDOWN_REGRESSION, 3,
				 "in Seq Scan on orders");
	slowdowns_after_ddl(3, 75, "16401 640");
	slowdowns_after_ddl(1, 76, "1640");
	assert_null(strstr(found.slowdown[0].cause.words[0], "DDL"));
	assert_found(slowdowns_after_ddl(3, 77, "9 1640"), HA_SLOWDOWN_REGRESSION, 3, "DDL at that time: queryid=77");

	WITH({3, 0, 2, .wait_type = "Lock", "transactionid", 300});
	assert_found(slowdowns_after(HA_ACTIVITY_CONNECTIONS, 1,
								 (HaActivityRow){0, {"n1", "shop", "app", "checkout"}, {120, 2, 0, 80}}),
				 HA_SLOWDOWN_WAITS, 2, "checkout is idle inside transactions for 40 s");

	assert_int_equal(WITH({3, 0, 3, 60, 40, .blocks = 120}), 0);
	held.value[HA_RUN_HOLDER_KIND] = HA_HOLDER_SESSION;
	held.value[HA_RUN_HOLDER_PID] = 5000;
	assert_found(slowdowns_after(HA_ACTIVITY_RUNS, 1, held), HA_SLOWDOWN_REGRESSION, 3, "session 5000");
}

static void
the_machine_is_blamed_only_if_it_is_busy(void **)
{
	HaActivityRow machine = {0, {"n1", "gzip"}, {60000, 120000, 60000, 50000, [HA_MACHINE_PROCESS_MS] = 45000}};

	WITH({3, 0, 2, .wait_type = "CPU", "CPU", 200});
	assert_found(slowdowns_after(HA_ACTIVITY_MACHINE, 1, machine), HA_SLOWDOWN_WAITS, 2, "The cause is unknown");
	WITH({3, 0, 2, .wait_type = "CPU", "CPU", 200});
	machine.value[HA_MACHINE_IDLE_MS] = 0;
	assert_found(slowdowns_after(HA_ACTIVITY_MACHINE, 1, machine), HA_SLOWDOWN_WAITS, 2, "The busiest is gzip");
}

static void
waits_go_on_beside_a_slower_statement(void **)
{
	WITH({3, 0, 2, .wait_type = "Lock", "transactionid", 100}, {3, 0, 3, 60, 2000, .blocks = 90000});
	assert_int_equal(found.slowdown[0].kind, HA_SLOWDOWN_REGRESSION);
	assert_string_equal(found.slowdown[found.count - 1].subject, "locks");
}

static void
healthy_loads_are_no_slowdown(void **state)
{
	(void) state;
	assert_int_equal(WITH({3, 0, 1, 24000, 1, .blocks = 4}, {3, 0, 2, 12000, 2, .blocks = 9},
						  {3, 0, 3, 2400, 5, .blocks = 30}),
					 0); /* traffic */
	assert_int_equal(WITH({3, 0, 9, 300, 150, .blocks = 1500, .application = "batch"}), 0);
	assert_int_equal(WITH({3, 0, 9, 2, 25000, .blocks = 900000}), 0); /* a report */
	assert_int_equal(WITH({3, 0, 9, 300, 150, .blocks = 1500}, {DAY + 30, DAY + 20, 9, 300, 150, .blocks = 1500}), 0);
	assert_int_equal(WITH({3, 0, 2, .wait_type = "Lock", "advisory", 120}), 0);
	assert_int_equal(WITH({3, 0, 9, 300, 60, .blocks = 1500}, {200, 0, 4, 60000, 5, .blocks = 10}),
					 0);											/* little beside the usual */
	assert_int_equal(WITH({2, 1, 9, 300, 150, .blocks = 1500}), 0); /* it is over */
	for (int minutes = 1; minutes < 30; minutes += 1 + minutes / 10)
		assert_int_equal(WITH({minutes, 0, 9, 300, 150, .blocks = 1500, .application = "batch"}), 0);
}

static void
a_job_is_named_if_others_wait(void **state)
{
	(void) state;
	assert_found(WITH({3, 0, 9, 1, 55000, .blocks = 900000, .application = "pg_dump"},
					  {3, 0, 1, .wait_type = "IO", "DataFileRead", 200}),
				 HA_SLOWDOWN_WAITS, 1, "Application pg_dump");
}

static void
a_past_slowdown_is_found_in_a_long_period(void **state)
{
	HaFault fault;

	(void) state;
	assert_int_equal(WITH({150, 100, 9, 300, 60, .blocks = 1500},
						  {60, 55, 8, 1, 55000, .blocks = 900000, .application = "pg_dump"}),
					 0);
	assert_true(
		ha_slowdowns_of_period(&(HaActivityQuery){directory.text, .from_ms = 0, .to_ms = NOW_MS}, &found, &fault));
	assert_found(found.count, HA_SLOWDOWN_NEW, 9, "a new statement");
	assert_int_equal(found.slowdown[0].since_ms, NOW_MS - 150 * HA_MINUTE_MS);
}

static void
lists_and_comments_make_no_difference(void **state)
{
	static const char *const same[][2] = {
		{"SELECT a FROM t WHERE b IN ($1) LIMIT $2", "/* x */ SELECT a FROM t WHERE b IN ($1,$2, $3) LIMIT $4"},
		{"SELECT 1 WHERE b IN ($1 /*, ... */) AND c in ($2)", "SELECT 1 WHERE b IN ($1) AND c in ($2, $3)"},
		{"SELECT b = ANY (ARRAY[$1::int])", "SELECT b = ANY (ARRAY[$1::int, $2::int])"},
		{"SELECT (a, b) IN (($1, $2))", "SELECT (a, b) IN (($1, $2), ($3, $4))"},
		{"INSERT INTO t VALUES ($1, f($2))", "INSERT INTO t VALUES ($1, f($2)), ($3, f($4)), ($5, DEFAULT)"},
		{"INSERT INTO t VALUES ($1) RETURNING a, b", "INSERT INTO t VALUES ($1), ($2) RETURNING a, b"},
	};
	static const char *const different[][2] = {
		{"SELECT a FROM t WHERE b IN ($1, $2) AND c", "SELECT a FROM t WHERE b IN ($1, $2) AND d"},
		{"INSERT INTO t VALUES ($1, $2)", "INSERT INTO t VALUES ($1)"},
		{"INSERT INTO t VALUES ($1), ($2) RETURNING a", "INSERT INTO t VALUES ($1), ($2) RETURNING b"},
	};

	(void) state;
	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
	{
		assert_true(ha_variant_hash(same[i][0], 5) > 0);
		assert_int_equal(ha_variant_hash(same[i][0], 5), ha_variant_hash(same[i][1], 5));
		assert_int_not_equal(ha_variant_hash(same[i][0], 5), ha_variant_hash(same[i][0], 6));
	}
	for (size_t i = 0; i < sizeof(different) / sizeof(different[0]); i++)
		assert_int_not_equal(ha_variant_hash(different[i][0], 5), ha_variant_hash(different[i][1], 5));
	assert_int_equal(ha_variant_hash("SELECT f($1, $2) WHERE b IN (SELECT c, d FROM u)", 5), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kind_is_named),
		cmocka_unit_test(a_cause_needs_evidence),
		cmocka_unit_test(the_machine_is_blamed_only_if_it_is_busy),
		cmocka_unit_test(waits_go_on_beside_a_slower_statement),
		cmocka_unit_test(healthy_loads_are_no_slowdown),
		cmocka_unit_test(a_job_is_named_if_others_wait),
		cmocka_unit_test(a_past_slowdown_is_found_in_a_long_period),
		cmocka_unit_test(lists_and_comments_make_no_difference),
	};

	return cmocka_run_group_tests(tests, NULL, tear_down);
}
