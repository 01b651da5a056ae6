/*
 * test_retention.c: which chain may go, and when work is due (ops/retention).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/pure/retention.h"

#define DAY(n) ((n) *HA_DAY_US)
#define GOOD(day) \
	{ \
		DAY(day), DAY(day), true, false, false, false \
	}
#define PROVEN(day) \
	{ \
		DAY(day), DAY(day), true, false, true, false \
	}
#define DAMAGED(day) \
	{ \
		DAY(day), DAY(day), false, false, false, false \
	}
#define FORKED(day) \
	{ \
		DAY(day), DAY(day), false, true, false, false \
	}
#define CHOOSE(today, ...) \
	ha_retention_choose((HaBackupChain[]){__VA_ARGS__}, \
						sizeof((HaBackupChain[]){__VA_ARGS__}) / sizeof(HaBackupChain), DAY(14), DAY(today))

static void
test_every_moment_of_the_kept_time_stays(void **state)
{
	(void) state;
	assert_int_equal(CHOOSE(14, GOOD(0), GOOD(7), GOOD(14)), -1);
	assert_int_equal(CHOOSE(21, GOOD(0), GOOD(7), GOOD(14), GOOD(21)), 0);
	assert_int_equal(CHOOSE(21, GOOD(0), DAMAGED(7), GOOD(14), GOOD(21)), 1);
	assert_int_equal(ha_retention_choose(NULL, 0, DAY(14), DAY(99)), -1);
}

static void
test_two_chains_and_the_proven_one_stay(void **state)
{
	(void) state;
	assert_int_equal(CHOOSE(99, GOOD(0), GOOD(99)), -1);
	assert_int_equal(CHOOSE(99, GOOD(0), GOOD(50), DAMAGED(99)), -1);
	assert_int_equal(CHOOSE(99, DAMAGED(0), GOOD(99)), -1);
	assert_int_equal(CHOOSE(99, PROVEN(0), GOOD(50), GOOD(99)), -1);
	assert_int_equal(CHOOSE(99, PROVEN(0), GOOD(7), GOOD(50), GOOD(99)), 1);
	assert_int_equal(CHOOSE(99, PROVEN(0), GOOD(50), PROVEN(99)), 0);
	assert_int_equal(CHOOSE(99, {DAY(0), DAY(0), true, false, false, true}, GOOD(50), PROVEN(99)), -1);
	assert_int_equal(CHOOSE(99, {DAY(0), DAY(0), false, false, true, false}, GOOD(50), GOOD(99)), -1);
	assert_int_equal(CHOOSE(20, FORKED(0), GOOD(13), GOOD(20)), -1);
	assert_int_equal(CHOOSE(30, FORKED(0), GOOD(23), GOOD(30)), 0);
}

static void
test_one_wrong_clock_removes_nothing(void **state)
{
	(void) state;
	assert_int_equal(CHOOSE(365, GOOD(0), GOOD(7), GOOD(14)), -1);
	assert_int_equal(CHOOSE(14, GOOD(0), GOOD(7), GOOD(365)), -1);
	assert_int_equal(CHOOSE(14, GOOD(0), {DAY(7), DAY(-9000), true, false, false, false}, GOOD(14)), -1);
}

static void
test_work_is_due_at_the_next_moment_of_the_schedule(void **state)
{
	(void) state;
	assert_int_equal(ha_retention_due_us(0, DAY(7), DAY(7), DAY(9)), DAY(9));
	assert_int_equal(ha_retention_due_us(DAY(9), DAY(7), DAY(7), DAY(9)), DAY(14));
	assert_int_equal(ha_retention_due_us(DAY(14), DAY(14), DAY(7), DAY(99)), DAY(21));
	assert_int_equal(ha_retention_due_us(DAY(365), DAY(364), DAY(7), DAY(9)), DAY(9));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_moment_of_the_kept_time_stays),
		cmocka_unit_test(test_two_chains_and_the_proven_one_stay),
		cmocka_unit_test(test_one_wrong_clock_removes_nothing),
		cmocka_unit_test(test_work_is_due_at_the_next_moment_of_the_schedule),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
