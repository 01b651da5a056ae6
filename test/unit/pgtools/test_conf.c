/*
 * test_conf.c: one member's configuration beside another's (ops/conf).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "pgtools/pure/conf.h"

static void
count_change(void *self, HaSpan line, bool set)
{
	(void) line;
	(void) set;
	++*(int *) self;
}

static void
ignore(void *self, HaSpan first, HaSpan second)
{
	(void) self;
	(void) first;
	(void) second;
}

static void
merges(const char *file, const char *shown, const char *expected, int changes)
{
	char *merged = malloc(ha_conf_merged_size(file, shown));
	int count = 0;

	ha_conf_merge(file, "", shown, merged, count_change, &count);
	assert_string_equal(merged, expected);
	assert_int_equal(count, changes);
	assert_int_equal(ha_conf_compare_settings(shown, merged, ignore, NULL), 0);
	free(merged);
}

static void
test_merge(void **state)
{
	(void) state;
	merges("# a\nWork_Mem 4MB # b\n", "work_mem = '4MB'\n", "# a\nWork_Mem 4MB # b\n", 0);
	merges("a = 1\nb = 2\na = 3", "a = '4'\na = '5'\n", "a = 1\n#b = 2\na = '5'\n", 2);
	merges("port = 1\ninclude_dir 'd'\n", "port = '2'\n", "port = 1\ninclude_dir 'd'\n", 0);
	merges("listen_addresses = '10.0.0.2'\n", "listen_addresses = '10.0.0.1'\n", "listen_addresses = '10.0.0.2'\n", 0);
	merges("listen_addresses = '10.0.0.2'\n", "listen_addresses = '*'\n", "listen_addresses = '*'\n", 1);
	merges("a = 'x''#'\n", "a = 'x''y'\n", "a = 'x''y'\n", 1);
	merges("a\nb='\nc", "", "#a\n#b='\n#c\n", 3);
}

static void
test_included(void **state)
{
	char merged[256];
	int count = 0;

	(void) state;
	ha_conf_merge("include 'x'\n", "a = 1\nb = 1\n", "a = '1'\nb = '2'\n", merged, count_change, &count);
	assert_null(strstr(merged, "a ="));
	assert_non_null(strstr(merged, "b = '2'"));
	assert_int_equal(count, 1);
}

static void
test_rules(void **state)
{
	(void) state;
	assert_int_equal(ha_conf_compare_rules("a\nb\n", "a\nb\n", ignore, NULL), 0);
	assert_int_equal(ha_conf_compare_rules("a\nb\n", "b\nc\n", ignore, NULL), 2);
	assert_int_equal(ha_conf_compare_rules("a\nb\n", "b\na\n", ignore, NULL), 1);
	assert_int_equal(ha_conf_compare_rules("", "a\n", ignore, NULL), 1);
}

static void
test_networks(void **state)
{
	char found[48];

	(void) state;
	assert_true(
		ha_conf_networks("# hostssl all rep 1.0.0.0/8 scram-sha-256\nlocal all rep scram-sha-256\n"
						 "hostssl all x 2.0.0.0/8 scram-sha-256\nhostssl all\trep, x  3.0.0.0/8 scram-sha-256\n"
						 "hostssl all rep 3.0.0.0/8 scram-sha-256\nhostssl all rep 4.0.0.0 255.0.0.0 scram-sha-256\n"
						 "host all rep all reject\nhostssl all rep all scram-sha-256",
						 "rep", found, sizeof(found)));
	assert_string_equal(found, "3.0.0.0/8,4.0.0.0 255.0.0.0");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_merge),
		cmocka_unit_test(test_included),
		cmocka_unit_test(test_rules),
		cmocka_unit_test(test_networks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
