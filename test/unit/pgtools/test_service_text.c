/*
 * test_service_text.c: which paths and programs a major upgrade replaces.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "pgtools/pure/service_text.h"

static void
test_only_the_whole_path_counts(void **state)
{
	static const char *const naming[] = {"/pg/16/main",			  "hba_file = '/pg/16/main/pg_hba.conf'",
										 "-D/pg/16/main -w",	  "EnvironmentFile=-/pg/16/main/env",
										 "PATH=/bin:/pg/16/main", "/pg/16/main2 /pg/16/main"};
	static const char *const others[] =
		{"", "/pg/16/main2", "/pg/16/main.old", "/pg/16/main商店", "/backup/pg/16/main", "/mnt/disk-a/pg/16/main"};

	(void) state;
	for (size_t i = 0; i < sizeof(naming) / sizeof(naming[0]); i++)
		assert_non_null(ha_service_text_find_path(naming[i], NULL, "/pg/16/main"));
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		assert_null(ha_service_text_find_path(others[i], NULL, "/pg/16/main"));
}

static void
test_program_of_a_command(void **state)
{
	static const char *const cases[][2] = {{"/pg/postgres -D /srv/postgres", "/pg/postgres"},
										   {"-@/pg/postgres name", "/pg/postgres"},
										   {"\"/my pg/a\\\"b/postgres\" -D x", "\"/my pg/a\\\"b/postgres\""},
										   {"-" HA_SERVICE_STOP_GUARD "/pg/pg_ctl stop", "/pg/pg_ctl"},
										   {HA_SERVICE_LOG_SHELL "\"/pg/postgres\" \"/data\"", "\"/pg/postgres\""},
										   {"/bin/sh -c '/pg/pg_ctl start'", "/bin/sh"},
										   {"'/pg/postgres -D x", ""},
										   {"", ""}};

	(void) state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		HaSpan program = ha_service_text_program(cases[i][0]);

		assert_int_equal(program.length, strlen(cases[i][1]));
		assert_true(strncmp(program.at, cases[i][1], strlen(cases[i][1])) == 0);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_the_whole_path_counts),
									   cmocka_unit_test(test_program_of_a_command)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
