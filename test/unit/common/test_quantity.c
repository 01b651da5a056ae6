/*
 * test_quantity.c: durations, sizes and Booleans as people type them.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "common/pure/quantity.h"

static void
durations(void **state)
{
	static const char *const same[] = {"5400", " 90 MIN\r", "1.5h", "1 hour 30 mins", "1h30m", "0 days 01:30:00"};
	static const char *const refused[] = {"",	"-5s",	   "1,5h", "1h 30", "01:30",
										  "3M", "1 month", "nan",  "1e3",	"99999999999999999999d"};
	int64_t ms = 0;

	(void) state;
	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
	{
		assert_null(ha_quantity_duration_ms(same[i], 1000, &ms));
		assert_int_equal(ms, 5400000);
	}
	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		assert_non_null(ha_quantity_duration_ms(refused[i], 1000, &ms));
	assert_non_null(ha_quantity_duration_ms("7", 0, &ms));
}

static void
sizes_and_booleans(void **state)
{
	static const char *const same[] = {"1536", "1.5MB", "1536 kb ", "1.5M", "1572864 bytes"};
	int64_t bytes = 0;
	bool value = false;

	(void) state;
	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
	{
		assert_null(ha_quantity_bytes(same[i], 1024, &bytes));
		assert_int_equal(bytes, 1572864);
	}
	assert_non_null(ha_quantity_bytes("1 MB 1", 1, &bytes));
	assert_true(ha_quantity_bool(" True ", &value) == NULL && value);
	assert_true(ha_quantity_bool("OFF", &value) == NULL && !value);
	assert_true(ha_quantity_bool("o", &value) != NULL && ha_quantity_bool("", &value) != NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(durations), cmocka_unit_test(sizes_and_booleans)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
