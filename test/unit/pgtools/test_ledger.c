/*
 * test_ledger.c: the file of the cluster's settings (ops/ledger).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "pgtools/pure/ledger.h"
#include "pgtools/pure/renamed.h"

static char ledger[HA_LEDGER_SIZE];
static char next[HA_LEDGER_SIZE];

static int
change(const char *changes)
{
	int count = ha_ledger_change(ledger, changes, "today", next);

	if (count > 0)
		memcpy(ledger, next, sizeof(ledger));
	return count;
}

static void
test_changes(void **state)
{
	(void) state;
	assert_int_equal(ha_ledger_version(""), -1);
	assert_int_equal(change("a = 1\nb = 2\nA = 3\nc\n"), 2);
	assert_int_equal(change("b\nb = 2\n"), 0);
	assert_int_equal(change("b\n"), 1);
	assert_string_equal(strchr(ledger, '\n') + 1,
						"pg_haops.settings_version = 1\nA = 3\n"
						"#1\ttoday\tb\tb = 2\n#0\ttoday\tb = 2\tb\n#0\ttoday\tA = 3\tA\n");
}

static void
test_old_changes_go_whole(void **state)
{
	static char changes[HA_LEDGER_SIZE];
	const char *rest = ledger;
	int count = 0;

	(void) state;
	for (int i = 0; i < 100; i++)
	{
		snprintf(changes, sizeof(changes), "x = %0900d\ny = %0700d\nz = %d\n", i, i, i);
		assert_int_equal(change(changes), 3);
	}
	for (HaLedgerEntry entry; ha_ledger_next_entry(&rest, &entry);)
		count++;
	assert_in_range(count, 30, 90);
	assert_int_equal(count % 3, 0);
	snprintf(changes, sizeof(changes), "x = %040000d\n", 0);
	assert_int_equal(change(changes), -1);
}

static void
test_old_names(void **state)
{
	static char renamed[3 * HA_LEDGER_SIZE];
	char changes[100];

	(void) state;
	ha_renamed_in_file("#pg_haops.beat = 1\n\tPG_HAOPS.Promise=8s # x\npg_haops.beats = 1\npg_haops.beat 1s", renamed);
	assert_string_equal(
		renamed, "#pg_haops.beat = 1\n\tpg_haops.election_timeout=8s # x\n"
				 "pg_haops.beats = 1\npg_haops.heartbeat_interval 1s");

	ledger[0] = '\0';
	assert_int_equal(change("pg_haops.beat = 1s\n"), 1);
	ha_renamed_in_ledger(ledger, renamed);
	assert_string_equal(strchr(renamed, '\n') + 1,
						"pg_haops.settings_version = 0\npg_haops.heartbeat_interval = 1s\n"
						"#0\ttoday\tpg_haops.heartbeat_interval = 1s\tpg_haops.heartbeat_interval\n");

	/* A full file still fits, and its changes stay whole. */
	for (int i = 0; i < 700; i++)
	{
		snprintf(changes, sizeof(changes), "pg_haops.beat = %d\npg_haops.promise = %d\n", i, i);
		assert_int_equal(change(changes), 2);
	}
	ha_renamed_in_ledger(ledger, renamed);
	assert_in_range(strlen(renamed), HA_LEDGER_SIZE - 500, HA_LEDGER_SIZE - 1);
	assert_non_null(strstr(renamed, "\npg_haops.election_timeout = 699\n"));
	assert_non_null(strstr(strrchr(renamed, '#'), "election_timeout"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_changes), cmocka_unit_test(test_old_names),
									   cmocka_unit_test(test_old_changes_go_whole)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
