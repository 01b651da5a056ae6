/*
 * test_foreign_message.c: messages as other programs write them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/pure/foreign_message.h"

static void
test_phrases(void **state)
{
	const char *line = "pg_rewind: servers diverged at WAL location 0/3018048 on timeline 1";

	(void) state;
	assert_string_equal(ha_foreign_after(line, HA_FOREIGN_DIVERGED_AT), "0/3018048 on timeline 1");
	assert_ptr_equal(ha_foreign_find(line, HA_FOREIGN_DIVERGED_AT), line + 11);
	assert_false(ha_foreign_says(line, HA_FOREIGN_SAME_TIMELINE));
	assert_false(ha_foreign_says(NULL, HA_FOREIGN_SAME_TIMELINE));
	assert_true(ha_foreign_says("remaining connection slots are reserved", HA_FOREIGN_TOO_MANY_CONNECTIONS));
}

static void
test_two_parts(void **state)
{
	(void) state;
	assert_true(ha_foreign_says("FATAL:  database \"postgres\" does not exist", HA_FOREIGN_NO_DATABASE));
	assert_false(ha_foreign_says("FATAL:  role \"app\" does not exist", HA_FOREIGN_NO_DATABASE));
	assert_false(ha_foreign_says("too many connections for database \"postgres\"", HA_FOREIGN_NO_DATABASE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_phrases), cmocka_unit_test(test_two_parts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
