/*
 * test_ladder.c: percentiles against a sort, the knee, and how often a comparison errs (drive/ladder).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "bench/ladder.h"

static double
uniform(void)
{
	static uint64_t state = 1;

	state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (double) (state >> 11) / (double) (UINT64_C(1) << 53);
}

/* Five runs, nearly normal. */
static HaRuns
runs_around(double mean, double deviation)
{
	HaRuns runs = {.count = 5};

	for (int i = 0; i < 12 * runs.count; i++)
		runs.value[i / 12] += mean / 12 + deviation * (uniform() - 0.5);
	return runs;
}

static int
count_of(HaLadderVerdict verdict, double mean, double deviation)
{
	int count = 0;

	for (int i = 0; i < 1000; i++)
	{
		HaRuns first = runs_around(100, deviation);
		HaRuns second = runs_around(mean, deviation);

		count += ha_ladder_compare(&first, &second).verdict == verdict;
	}
	return count;
}

static void
test_percentiles(void **state)
{
	static HaLatencies latencies;

	(void) state;
	assert_true(ha_ladder_percentile_ms(&latencies, 0.95) == 0);
	for (int64_t i = 1; i <= 1000; i++)
		ha_ladder_add(&latencies, i * i);
	assert_float_equal(ha_ladder_percentile_ms(&latencies, 0.95), 902.5, 9);
	assert_float_equal(ha_ladder_percentile_ms(&latencies, 0.5), 250, 2.5);
	ha_ladder_add(&latencies, INT64_MAX);
	ha_ladder_add(&latencies, -1);
}

static void
test_knee(void **state)
{
	(void) state;
	assert_int_equal(ha_ladder_knee((double[]){100, 190, 200, 180}, 4), 1);
	assert_int_equal(ha_ladder_knee((double[]){100, 200, 300}, 3), -1);
	assert_int_equal(ha_ladder_knee((double[]){0, 0}, 2), -1);
}

static void
test_verdicts(void **state)
{
	(void) state;
	assert_in_range(count_of(HA_LADDER_SAME, 100, 2), 950, 1000);
	assert_in_range(count_of(HA_LADDER_SLOWER, 95, 2), 850, 1000);
	assert_in_range(count_of(HA_LADDER_SAME, 100, 15), 0, 10);
	assert_in_range(count_of(HA_LADDER_FASTER, 100, 15), 0, 10);
	assert_int_equal(ha_ladder_compare(&(HaRuns){2, {1, 1}}, &(HaRuns){2, {9, 9}}).verdict, HA_LADDER_TOO_FEW);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_percentiles), cmocka_unit_test(test_knee),
									   cmocka_unit_test(test_verdicts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
