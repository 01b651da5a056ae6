/*
 * test_moment.c: times as people write them (io/moment).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <time.h>

#include "common/moment.h"

#define NOON_US INT64_C(1798113600000000) /* 2026-12-24 12:00 UTC, a Thursday */
#define HOUR_US INT64_C(3600000000)

static int64_t
parsed(const char *text, HaFault *fault)
{
	int64_t wall_us;

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	return ha_moment_parse(text, &wall_us, fault) ? wall_us : 0;
}

static void
test_a_time_has_one_meaning(void **state)
{
	static const char *const noon[] = {"2026-12-24 13:00",		 "2026-12-24T12:00:00Z",   "2026-12-24 12:00 UTC",
									   "2026-12-24 20:00:00+08", "2026-12-24 17:30+05:30", "2026-12-24 07:00 -0500"};
	static const char *const none[] =
		{"", "2026-12-24", "2026-02-30 12:00", "2026-12-24 25:00", "2026-12-24 12:00 CST", "2026-12-24 12:00+08x"};
	HaFault fault;

	(void) state;
	for (size_t i = 0; i < 6; i++)
	{
		assert_int_equal(parsed(noon[i], &fault), NOON_US);
		assert_int_equal(parsed(none[i], &fault), 0);
	}
	assert_int_equal(parsed("2026-12-24 12:00:00.25Z", &fault), NOON_US + 250000);
	assert_int_equal(parsed("2026-12-24 13:00:00.000 CET", &fault), NOON_US);
	assert_int_equal(parsed(" 2026/12/24 20:00+8 ", &fault), NOON_US);
	assert_int_equal(parsed("2026-12-24 20:00 UTC+8", &fault), 0);
	assert_non_null(strstr(fault.text, "ambiguous"));
	assert_int_equal(parsed("2026-12-24 20:00 Asia/Beijing", &fault), 0);
	assert_int_equal(parsed("2026-10-25 02:30 CET", &fault) - parsed("2026-10-25 02:30 CEST", &fault), 3600000000);
	assert_int_equal(parsed("2026-12-24 20:00 Asia/Shanghai", &fault), NOON_US);
	assert_string_equal(ha_moment_exact(NOON_US + 1).text, "2026-12-24 13:00:00.000001+01");
	assert_string_equal(ha_moment_id(NOON_US).text, "20261224T120000Z");
}

static void
test_a_change_of_summer_time_is_refused(void **state)
{
	HaFault fault;

	(void) state;
	assert_int_equal(parsed("2026-10-25 02:30", &fault), 0);
	assert_non_null(strstr(fault.text, "twice"));
	assert_int_equal(parsed("2026-03-29 02:30", &fault), 0);
	assert_non_null(strstr(fault.text, "does not occur"));
	assert_int_not_equal(parsed("2026-10-25 02:30+02", &fault), 0);
}

static void
test_the_schedule_and_lengths(void **state)
{
	HaFault fault;
	int64_t us;

	(void) state;
	parsed("", &fault);
	assert_true(ha_moment_parse_weekly("Sun 01:00", NOON_US, &us));
	assert_int_equal(us, NOON_US - (4 * 24 + 12) * HOUR_US);
	assert_true(ha_moment_parse_weekly("Thu 14:00", NOON_US, &us));
	assert_int_equal(us, NOON_US - (7 * 24 - 1) * HOUR_US);
	assert_false(ha_moment_parse_weekly("Sun", NOON_US, &us));
	assert_true(ha_moment_parse_length("2h", &us));
	assert_int_equal(us, 2 * HOUR_US);
	assert_false(ha_moment_parse_length("7", &us) || ha_moment_parse_length("0d", &us) ||
				 ha_moment_parse_length("99999999999999d", &us));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_time_has_one_meaning),
		cmocka_unit_test(test_a_change_of_summer_time_is_refused),
		cmocka_unit_test(test_the_schedule_and_lengths),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
