/*
 * test_slowdown_origin.c: which of several plan changes, and which DDL, is told as the origin of a slow statement.
 *
 * Each test makes up the plans, DDL, samples and watched runs of one statement. Times are seconds after all was well.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "activity/segment.h"
#include "activity/slowdown.h"
#include "common/files.h"

#define WELL_MS (10000 * HA_DAY_MS + 12 * HA_HOUR_MS)
#define STATEMENT 7
#define TABLE "16384"

static HaPath directory;

static int
set_up(void **)
{
	directory = ha_path("%s/origin.XXXXXX", P_tmpdir);
	return mkdtemp(directory.text) == nullptr;
}

static int
tear_down(void **)
{
	return !ha_files_remove_tree(directory.text, HA_FAULT_IGNORED);
}

static int64_t
ms_of(int second)
{
	return WELL_MS + 1000LL * second;
}

static void
store(HaActivityKind kind, int second, const HaActivityRow *row)
{
	HaActivityBlock block = {.from_ms = ms_of(second) - 1, .to_ms = ms_of(second)};
	HaActivityTable *table = ha_activity_table_new(kind);
	void *data;

	assert_true(ha_activity_table_add(table, row));
	data = ha_activity_block_encode(table, &block);
	assert_true(ha_activity_receive(directory.text, "n1", data, block.size));
	free(data);
	ha_activity_table_free(table);
}

static void
plan(int second, const char *step)
{
	HaPath stored = ha_path("%d", second);
	HaActivityRow row = {STATEMENT, {"n1", "shop", "app"}, {[HA_PLAN_AT_MS] = ms_of(second)}};

	row.label[HA_PLAN_STORED] = stored.text;
	row.label[HA_PLAN_SHAPE] = step;
	row.label[HA_PLAN_STEPS] = step;
	row.label[HA_PLAN_TABLE_OIDS] = TABLE;
	store(HA_ACTIVITY_PLANS, second, &row);
}

/* The id of the DDL is its time. */
static void
ddl(int second)
{
	HaActivityRow row = {second, {"n1", "shop", "app"}, {1, ms_of(second), ms_of(second)}};

	row.label[HA_DDL_SCOPE] = HA_DDL_OF_DEFINITIONS;
	row.label[HA_DDL_TABLE_OIDS] = TABLE;
	store(HA_ACTIVITY_DDL, second, &row);
}

static void
slow_run(int second)
{
	HaPath stored = ha_path("%d", second);
	HaActivityRow row = {STATEMENT, {"n1", "shop", "app"}, {ms_of(second), 100000, true, HA_FOUND_FILTER}};

	row.label[HA_RUN_STORED] = stored.text;
	row.label[HA_RUN_TABLE_OIDS] = TABLE;
	store(HA_ACTIVITY_RUNS, second, &row);
}

static void
fast_sample(int second)
{
	store(HA_ACTIVITY_STATEMENTS, second, &(HaActivityRow){STATEMENT, {"n1", "shop", "app", "t"}, {100, 100000000}});
}

static void
assert_origin(const char *old_step, const char *new_step, int64_t ddl_id)
{
	HaActivityQuery period = {directory.text, .from_ms = WELL_MS, .to_ms = ms_of(600)};
	HaCause cause;
	HaFault fault;

	assert_true(ha_statement_cause(&period, "shop", STATEMENT, true, &cause, &fault));
	assert_string_equal(cause.old_steps, old_step);
	assert_string_equal(cause.new_steps, new_step);
	assert_int_equal(cause.ddl_id, ddl_id);
}

static void
an_old_harmless_change_is_passed_over(void **)
{
	plan(-60, "first index");
	plan(60, "second index");
	fast_sample(120);
	ddl(300);
	slow_run(301);
	assert_origin("", "second index", 300);
	plan(303, "scan");
	assert_origin("second index", "scan", 300);
}

static void
the_second_of_two_dropped_indexes_is_blamed(void **)
{
	plan(-60, "first index");
	ddl(280);
	plan(282, "second index");
	ddl(300);
	slow_run(301);
	plan(303, "scan");
	slow_run(310);
	assert_origin("second index", "scan", 300);
}

static void
a_quick_repair_is_not_blamed(void **)
{
	plan(-60, "first index");
	ddl(280);
	plan(300, "scan");
	slow_run(301);
	slow_run(310);
	ddl(315);
	plan(320, "new index");
	fast_sample(380);
	assert_origin("first index", "scan", 280);
}

static void
a_change_during_the_slowdown_is_not_blamed(void **)
{
	plan(-60, "first index");
	ddl(300);
	slow_run(301);
	plan(303, "scan");
	plan(310, "parallel scan");
	slow_run(320);
	assert_origin("first index", "scan", 300);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(an_old_harmless_change_is_passed_over, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_second_of_two_dropped_indexes_is_blamed, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_quick_repair_is_not_blamed, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_change_during_the_slowdown_is_not_blamed, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
