/*
 * test_pgbackrest_config.c: which archive_command is a plain call of pgBackRest, and which pgN-path is this node's.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/pure/pgbackrest_config.h"

static void
test_plain_calls(void **state)
{
	HaArchivePush push;

	(void) state;
	assert_true(ha_pgbackrest_parse_archive_push("pgbackrest --stanza=prod archive-push %p", &push));
	assert_string_equal(push.program, "pgbackrest");
	assert_string_equal(push.stanza, "prod");
	assert_string_equal(push.config, "");
	assert_true(ha_pgbackrest_parse_archive_push(
		" /opt/bin/pgbackrest archive-push --stanza s --config='/etc/商 店.conf' --archive-async \"%p\" ", &push));
	assert_string_equal(push.program, "/opt/bin/pgbackrest");
	assert_string_equal(push.stanza, "s");
	assert_string_equal(push.config, "/etc/商 店.conf");
}

static void
test_other_commands(void **state)
{
	static const char *const commands[] = {"",
										   "cp %p /mnt/pgbackrest/%f",
										   "pgbackrest archive-push %p",
										   "pgbackrest --stanza=s archive-get %f %p",
										   "pgbackrest --stanza=s archive-push %p && cp %p /mnt",
										   "pgbackrest --stanza=$STANZA archive-push %p",
										   "pgbackrest --stanza=s archive-push '%p",
										   "pgbackrest --stanza=s --pg1-path=/data archive-push %p",
										   "pgbackrest --stanza=s --repo1-path=/mnt archive-push %p",
										   "pgbackrest --stanza=s --config-path=/etc/other archive-push %p",
										   "pgbackrest --stanza=s --config=relative.conf archive-push %p",
										   "sudo pgbackrest --stanza=s archive-push %p"};
	HaArchivePush push;

	(void) state;
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		assert_false(ha_pgbackrest_parse_archive_push(commands[i], &push));
}

static void
test_local_paths_of_the_stanza(void **state)
{
	static const char config[] = "[prod2]\npg1-path=/other\n"
								 "[prod]\r\n#pg1-path=/comment\n pg1-path = /srv/a b \r\npg1-socket-path=/tmp\n"
								 "pg2-path=/remote\npg2-host=n2\npg1-host-user=postgres\n"
								 "[prod:archive-push]\ndb-path=/last";
	size_t length;
	const char *value = ha_pgbackrest_find_data_path(config, "prod", config, &length);

	(void) state;
	assert_int_equal(length, strlen("/srv/a b"));
	assert_memory_equal(value, "/srv/a b", length);
	value = ha_pgbackrest_find_data_path(config, "prod", value, &length);
	assert_string_equal(value, "/last");
	assert_null(ha_pgbackrest_find_data_path(config, "prod", value, &length));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_plain_calls),
		cmocka_unit_test(test_other_commands),
		cmocka_unit_test(test_local_paths_of_the_stanza),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
