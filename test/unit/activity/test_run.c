/*
 * test_run.c: which step of a watched run is the cause, on made-up plans.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <string.h>

#include "activity/pure/run.h"

#define MS INT64_C(1000000)

static HaWatchedRun run;

/* The first step is the top of the plan. A step runs once unless it says otherwise. */
static void
fill(HaRunPlan *plan, const HaStep *steps, size_t count)
{
	memcpy(plan->step, steps, count * sizeof(HaStep));
	plan->count = (int32_t) count;
	plan->step[0].parent = HA_NO_STEP;
	for (HaStep *step = plan->step; step < plan->step + count; step++)
	{
		if (step->loops == 0)
			step->loops = 1;
		if (step->parent == HA_NO_STEP)
			plan->total_ns += step->total_ns;
	}
	ha_run_subtract_children(plan);
}

static HaRunFinding
judge(const HaStep *steps, size_t count)
{
	run = (HaWatchedRun){0};
	fill(&run.plan, steps, count);
	run.cpu_ns = run.plan.total_ns;
	return ha_run_judge(&run);
}

#define STEPS(...) (HaStep[]){__VA_ARGS__}, sizeof((HaStep[]){__VA_ARGS__}) / sizeof(HaStep)

static void
assert_finding(HaRunFinding finding, HaFindingKind kind, int step)
{
	assert_int_equal(finding.kind, kind);
	assert_int_equal(finding.step - finding.plan->step, step);
}

static void
offset_is_blamed_only_for_rows_that_it_skips(void **)
{
	assert_finding(judge(STEPS({HA_STEP_LIMIT, .rows = 20, .total_ns = 100 * MS},
							   {HA_STEP_INDEX_SCAN, .rows = 280020, .total_ns = 90 * MS})),
				   HA_FOUND_SKIPPED_ROWS, 0);
	assert_finding(judge(STEPS({HA_STEP_LIMIT, .rows = 20, .total_ns = 100 * MS},
							   {HA_STEP_INDEX_SCAN, .rows = 2020, .removed_rows = 900000, .total_ns = 99 * MS})),
				   HA_FOUND_FILTER, 1);
}

static void
a_scan_is_no_cause_unless_it_takes_most_of_the_time(void **)
{
	HaStep steps[] = {{HA_STEP_AGGREGATE, .rows = 1, .total_ns = 100 * MS},
					  {HA_STEP_SEQ_SCAN, .rows = 5, .removed_rows = 50000, .total_ns = 10 * MS}};

	assert_finding(judge(steps, 2), HA_FOUND_STEP, 0);
	steps[1].total_ns = 80 * MS;
	assert_finding(judge(steps, 2), HA_FOUND_FILTER, 1);
	assert_int_equal(judge(steps, 2).percent, 80);
}

static void
many_rows_explain_a_plain_aggregate(void **)
{
	assert_finding(judge(STEPS({HA_STEP_AGGREGATE, .rows = 1, .total_ns = 40 * MS},
							   {HA_STEP_INDEX_SCAN, .rows = 30000, .total_ns = 9 * MS})),
				   HA_FOUND_MANY_ROWS, 1);
	assert_finding(judge(STEPS({HA_STEP_AGGREGATE, .rows = 1, .total_ns = 4000 * MS},
							   {HA_STEP_INDEX_SCAN, .rows = 30000, .total_ns = 9 * MS})),
				   HA_FOUND_STEP, 0);
}

static void
many_partitions_are_a_cause_if_each_has_little(void **)
{
	HaStep steps[] = {{HA_STEP_APPEND, .scans = 1, .rows = 1, .total_ns = 25 * MS},
					  {HA_STEP_INDEX_SCAN, .scans = 800, .loops = 800, .rows = 1, .blocks = 1600, .total_ns = 9 * MS}};

	assert_finding(judge(steps, 2), HA_FOUND_PARTITIONS, 1);
	assert_int_equal(judge(steps, 2).rows, 800);
	steps[1].removed_rows = 9e5;
	steps[1].total_ns = 24 * MS;
	assert_finding(judge(steps, 2), HA_FOUND_FILTER, 1);
}

static void
a_wrong_estimate_explains_the_inner_scan(void **)
{
	assert_finding(judge(STEPS({HA_STEP_NESTED_LOOP, .rows = 3000, .total_ns = 900 * MS},
							   {HA_STEP_INDEX_SCAN, .rows = 3000, .estimated_rows = 1, .total_ns = MS},
							   {HA_STEP_SEQ_SCAN, .position = 1, .loops = 3000, .rows = 3000, .removed_rows = 9e6,
								.total_ns = 890 * MS})),
				   HA_FOUND_ESTIMATE, 1);
}

static void
the_loops_that_one_wrong_estimate_drives_add_up(void **)
{
	HaStep steps[] = {{HA_STEP_NESTED_LOOP, .rows = 1e5, .estimated_rows = 1, .total_ns = 1000 * MS},
					  {HA_STEP_NESTED_LOOP, .parent = 0, .rows = 1e5, .estimated_rows = 1, .total_ns = 550 * MS},
					  {HA_STEP_INDEX_SCAN, .parent = 1, .rows = 1e5, .estimated_rows = 1, .total_ns = 150 * MS},
					  {HA_STEP_INDEX_SCAN, .parent = 1, .position = 1, .loops = 1e5, .rows = 1e5, .estimated_rows = 1e5,
					   .total_ns = 350 * MS},
					  {HA_STEP_SEQ_SCAN, .parent = 0, .position = 1, .loops = 1e5, .rows = 9e5, .estimated_rows = 9e5,
					   .total_ns = 400 * MS}};

	assert_finding(judge(steps, 5), HA_FOUND_ESTIMATE, 2);
}

static void
dead_rows_count_only_if_the_scan_has_met_them(void **)
{
	HaStep scan = {HA_STEP_INDEX_SCAN, .rows = 1, .blocks = 4000, .total_ns = 9 * MS, .dead_rows = 90000};

	assert_finding(judge(&scan, 1), HA_FOUND_DEAD_ROWS, 0);
	scan.removed_rows = 20000;
	assert_finding(judge(&scan, 1), HA_FOUND_FILTER, 0);
}

static void
a_change_that_passes_over_dead_versions_blames_them(void **)
{
	HaStep steps[] = {{HA_STEP_MODIFY, .blocks = 1900, .total_ns = 10 * MS, .live_rows = 50, .dead_rows = 90000},
					  {HA_STEP_SEQ_SCAN, .parent = 0, .rows = 50, .blocks = 10, .total_ns = MS}};

	assert_finding(judge(steps, 2), HA_FOUND_DEAD_ROWS, 0);
	steps[0].live_rows = 90000;
	assert_finding(judge(steps, 2), HA_FOUND_STEP, 0);
	steps[0].live_rows = 50;
	steps[0].blocks = 300;
	assert_finding(judge(steps, 2), HA_FOUND_STEP, 0);
}

static void
dead_rows_in_a_scan_and_in_its_change_add_up(void **)
{
	HaStep steps[] = {{HA_STEP_MODIFY, .blocks = 2900, .total_ns = 10 * MS, .live_rows = 50, .dead_rows = 90000},
					  {HA_STEP_SEQ_SCAN, .parent = 0, .rows = 50, .blocks = 900, .total_ns = 5 * MS, .live_rows = 50,
					   .dead_rows = 90000}};

	assert_finding(judge(steps, 2), HA_FOUND_DEAD_ROWS, 0);
}

static void
one_update_of_all_rows_does_not_explain_a_filter(void **)
{
	HaStep scan = {HA_STEP_INDEX_SCAN, .rows = 1, .removed_rows = 48000, .blocks = 96266, .total_ns = 138 * MS};

	scan.live_rows = scan.dead_rows = 60000;
	assert_finding(judge(&scan, 1), HA_FOUND_FILTER, 0);
	scan.kind = HA_STEP_SEQ_SCAN;
	scan.blocks = 1200;
	assert_finding(judge(&scan, 1), HA_FOUND_FILTER, 0);
	scan.dead_rows = 200000;
	assert_finding(judge(&scan, 1), HA_FOUND_DEAD_ROWS, 0);
}

static void
a_spill_belongs_to_the_step_that_writes_it(void **)
{
	assert_finding(judge(STEPS({HA_STEP_UNIQUE, .rows = 9e5, .spilled_blocks = 5000, .total_ns = 900 * MS},
							   {HA_STEP_SORT, .rows = 9e5, .spilled_blocks = 5000, .total_ns = 850 * MS},
							   {HA_STEP_SEQ_SCAN, .parent = 1, .rows = 9e5, .blocks = 9000, .total_ns = 90 * MS})),
				   HA_FOUND_SPILL, 1);
}

static void
parallel_steps_count_with_their_mean(void **)
{
	HaRunFinding finding = judge(
		STEPS({HA_STEP_GATHER, .rows = 1, .total_ns = 100 * MS},
			  {HA_STEP_SEQ_SCAN, .loops = 3, .rows = 1, .removed_rows = 9e5, .total_ns = 270 * MS}));

	assert_finding(finding, HA_FOUND_FILTER, 1);
	assert_int_equal(finding.percent, 90);
}

static void
a_foreign_key_leads_to_its_own_statement(void **)
{
	HaRunFinding finding = judge(
		STEPS({HA_STEP_MODIFY, .total_ns = MS}, {HA_STEP_FOREIGN_KEY, HA_NO_STEP, .total_ns = 99 * MS}));

	assert_finding(finding, HA_FOUND_TRIGGER, 1);
	fill(&run.nested, STEPS({HA_STEP_SEQ_SCAN, .removed_rows = 9e5, .blocks = 9000, .total_ns = 98 * MS}));
	run.nested_ns = run.nested.total_ns;
	finding = ha_run_judge(&run);
	assert_finding(finding, HA_FOUND_FILTER, 0);
	assert_ptr_equal(finding.plan, &run.nested);
	assert_ptr_equal(finding.trigger, &run.plan.step[1]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(offset_is_blamed_only_for_rows_that_it_skips),
		cmocka_unit_test(a_scan_is_no_cause_unless_it_takes_most_of_the_time),
		cmocka_unit_test(many_rows_explain_a_plain_aggregate),
		cmocka_unit_test(many_partitions_are_a_cause_if_each_has_little),
		cmocka_unit_test(a_wrong_estimate_explains_the_inner_scan),
		cmocka_unit_test(the_loops_that_one_wrong_estimate_drives_add_up),
		cmocka_unit_test(dead_rows_count_only_if_the_scan_has_met_them),
		cmocka_unit_test(a_change_that_passes_over_dead_versions_blames_them),
		cmocka_unit_test(dead_rows_in_a_scan_and_in_its_change_add_up),
		cmocka_unit_test(one_update_of_all_rows_does_not_explain_a_filter),
		cmocka_unit_test(a_spill_belongs_to_the_step_that_writes_it),
		cmocka_unit_test(parallel_steps_count_with_their_mean),
		cmocka_unit_test(a_foreign_key_leads_to_its_own_statement),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
