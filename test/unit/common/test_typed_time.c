/*
 * test_typed_time.c: times as people type them into commands.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <time.h>

#include "common/typed_time.h"

#define NOW_US INT64_C(1798090680000000) /* 2026-12-24 13:38 in Shanghai */

static void
past_times_are_read(void **)
{
	static const char *const cases[][2] = {
		{"13：25", "2026-12-24 13:25:00+08"},
		{"14:00", "2026-12-23 14:00:00+08"},
		{"23:00 UTC", "2026-12-24 07:00:00+08"},
		{"2026-12-20", "2026-12-20 00:00:00+08"},
		{"2026－12－20　9：05", "2026-12-20 09:05:00+08"},
		{"10 minutes ago", "2026-12-24 13:28:00+08"},
		{"yesterday 22:00", "2026-12-23 22:00:00+08"},
	};
	int64_t wall_us;
	HaFault fault;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		assert_true(ha_typed_time_past(cases[i][0], NOW_US, &wall_us, &fault));
		assert_string_equal(ha_moment_text(wall_us).text, cases[i][1]);
	}
	assert_false(ha_typed_time_past("25:00", NOW_US, &wall_us, &fault));
	assert_false(ha_typed_time_past("soon", NOW_US, &wall_us, &fault));
	assert_string_equal(fault.text, "\"soon\" is not a valid time");
}

static void
an_end_or_a_plan_may_lie_ahead(void **)
{
	int64_t wall_us;
	HaFault fault;

	assert_true(ha_typed_time_end("14:00", NOW_US, NOW_US, &wall_us, &fault));
	assert_string_equal(ha_moment_text(wall_us).text, "2026-12-24 14:00:00+08");
	assert_true(ha_typed_time_future("2：00", NOW_US, &wall_us, &fault));
	assert_string_equal(ha_moment_text(wall_us).text, "2026-12-25 02:00:00+08");
	assert_true(ha_typed_time_future("in 10 minutes", NOW_US, &wall_us, &fault));
	assert_string_equal(ha_moment_text(wall_us).text, "2026-12-24 13:48:00+08");
	assert_true(ha_typed_time_end("today", NOW_US, NOW_US, &wall_us, &fault));
	assert_true(ha_typed_time_include_day("today", &wall_us, &fault));
	assert_string_equal(ha_moment_text(wall_us).text, "2026-12-25 00:00:00+08");
}

static void
a_name_is_no_time(void **)
{
	assert_true(ha_typed_time_is_meant("13：25") && ha_typed_time_is_meant("10 minutes ago"));
	assert_false(ha_typed_time_is_meant("2026-12-20") || ha_typed_time_is_meant("release:7"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(past_times_are_read),
		cmocka_unit_test(an_end_or_a_plan_may_lie_ahead),
		cmocka_unit_test(a_name_is_no_time),
	};

	setenv("TZ", "<+08>-8", 1);
	tzset();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
