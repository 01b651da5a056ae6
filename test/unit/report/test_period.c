/*
 * test_period.c: the period of a report (report/period).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include <time.h>

#include "report/period.h"

#define NOW_US INT64_C(1798113600000000) /* 2026-12-24 20:00+08 */
#define HOUR_US INT64_C(3600000000)

static void
test_accepted(void **state)
{
	static const struct
	{
		const char *from;
		const char *to;
		int from_h; /* ago */
		int to_h;
	} cases[] = {{"03:00", "4:00", 17, 16},
				 {"23:00", "01:00", 21, 19},
				 {"yesterday", "today", 44, 20},
				 {"yesterday 03:00", "05:00", 41, 39},
				 {"2h", NULL, 2, 0},
				 {"1 day ago", "60m", 24, 1},
				 {"2026-12-23", "now", 44, 0},
				 {"2026-12-24T10:00Z", "2026-12-25", 2, 0}};
	HaReportPeriod period;
	HaFault fault;

	(void) state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		assert_true(ha_report_period_parse(cases[i].from, cases[i].to, NOW_US, &period, &fault));
		assert_int_equal(NOW_US - period.from_us, cases[i].from_h * HOUR_US);
		assert_int_equal(NOW_US - period.to_us, cases[i].to_h * HOUR_US);
	}
}

static void
test_refused(void **state)
{
	static const char *const cases[][2] = {{"04:00", "03:00"},	 {"03:00", "03:00"}, {"", NULL},
										   {"3", NULL},			 {"25:00", NULL},	 {"2026-02-30", NULL},
										   {"2027-01-01", NULL}, {"2 months", NULL}, {"99999999999999999999d", NULL},
										   {"2h", "soon"}};
	HaReportPeriod period;
	HaFault fault;

	(void) state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_false(ha_report_period_parse(cases[i][0], cases[i][1], NOW_US, &period, &fault));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_accepted), cmocka_unit_test(test_refused)};

	setenv("TZ", "CST-8", 1);
	tzset();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
