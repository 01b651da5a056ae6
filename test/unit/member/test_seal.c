/*
 * test_seal.c: a configuration that was changed, or made by another key, has no seal (drive/seal).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "member/engine/seal.h"
#include "test/unit/support/sample.h"

static void
test_a_seal_holds_for_one_value(void **state)
{
	const HaKey key = {{1}}, other = {{2}};
	HaConfig config;

	(void) state;
	sample_config(&config);
	assert_false(ha_seal_holds(&key, &config));
	assert_true(ha_seal_make(&key, &config));
	assert_true(ha_seal_holds(&key, &config));
	assert_false(ha_seal_holds(&other, &config));
	config.version.number++;
	assert_false(ha_seal_holds(&key, &config));
	config.version.number--;
	config.paused = !config.paused;
	assert_false(ha_seal_holds(&key, &config));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_seal_holds_for_one_value),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
