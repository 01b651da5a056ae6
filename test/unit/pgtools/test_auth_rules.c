/*
 * test_auth_rules.c: the shared rules of pg_hba.conf, in the ledger and in a node's file.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "pgtools/pure/auth_rules.h"

#define MEMBERS HA_CONF_MARK_BEGIN "\nhost all members all scram-sha-256\n" HA_CONF_MARK_END "\n"
#define OWN "# mine\nlocal all all peer\n"

static char first[HA_LEDGER_SIZE];
static char second[HA_LEDGER_SIZE];
static char third[HA_LEDGER_SIZE];

static void
test_undo_of_first_change_leaves_the_name(void **state)
{
	char rules[HA_AUTH_RULES_SIZE];

	(void) state;
	first[0] = '\0';
	assert_true(ha_auth_rules_add(HA_AUTH_HBA, "a\tb 'c' \\\n\xe5\xba\x94\n", first));
	assert_string_equal(first, "#pg_hba.conf = 'a\\tb \\047c\\047 \\134\\n\\345\\272\\224\\n'\n");
	assert_int_equal(ha_ledger_change("", first, "today", second), 1);
	assert_int_equal(ha_ledger_change(second, "work_mem = 1\n", "today", first), 1);
	assert_true(ha_auth_rules_decode(ha_auth_rules_find(HA_AUTH_HBA, first), rules));
	assert_string_equal(rules, "a\tb 'c' \\\n\xe5\xba\x94\n");
	assert_int_equal(ha_auth_rules_find(HA_AUTH_IDENT, first).length, 0);

	ha_ledger_undoing(first, 0, third);
	assert_int_equal(ha_ledger_change(first, third, "today", second), 1);
	assert_int_equal(ha_auth_rules_find(HA_AUTH_HBA, second).length, strlen(HA_LEDGER_HBA));
	assert_false(ha_auth_rules_decode(ha_auth_rules_find(HA_AUTH_HBA, second), rules));
}

static void
test_merge_and_restore(void **state)
{
	(void) state;
	assert_true(ha_auth_rules_merge(MEMBERS OWN, "host all app all md5", first));
	assert_non_null(strstr(first, MEMBERS "# mine\n#replaced# local all all peer\n# ---- "));
	ha_auth_rules_extract(first, true, second);
	assert_string_equal(second, "# mine\nhost all app all md5\n");
	assert_true(ha_auth_rules_merge(first, NULL, second));
	assert_string_equal(second, MEMBERS OWN);

	memcpy(first + strlen(first), "local all late peer\r\n", sizeof("local all late peer\r\n"));
	assert_true(ha_auth_rules_merge(first, "host all other all md5\n", second));
	ha_auth_rules_extract(second, false, third);
	assert_string_equal(third, "# mine\nlocal all late peer\n");
	assert_null(strstr(second, " app "));
}

static void
test_damaged_marks(void **state)
{
	(void) state;
	assert_true(ha_auth_rules_merge(OWN, "host all app all md5\n", first));
	*strstr(first, "# ---- pg_haops: end of") = '\0';
	assert_false(ha_auth_rules_merge(first, "", second));
	assert_false(ha_auth_rules_merge(first, NULL, second));
	assert_false(ha_auth_rules_merge(HA_CONF_MARK_BEGIN "\n" OWN, "", second));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_undo_of_first_change_leaves_the_name),
									   cmocka_unit_test(test_merge_and_restore), cmocka_unit_test(test_damaged_marks)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
