/*
 * test_pgdata_unlogged.c: counts unlogged tables, in a directory whose name has the characters of a pattern.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/files.h"
#include "pgtools/pgdata.h"
#include "test/unit/support/folder.h"

static void
test_unlogged_rows(void **state)
{
	static const char *const names[] = {"plain", "pg[15]", "a{b,c}", "back\\slash", "*"};
	Folder folder;

	(void) state;
	folder_make(&folder);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
	{
		HaPath data = ha_path("%s/%s", folder.path, names[i]);

		assert_true(ha_files_make_directory(ha_path("%s/base/5", data.text).text, 0700, HA_FAULT_IGNORED));
		folder_write(ha_path("%s/base/5/16384_init", data.text).text, "", 0, 0600);
		assert_int_equal(ha_pgdata_count_unlogged(data.text, false), 1);
		assert_int_equal(ha_pgdata_count_unlogged(data.text, true), 0);
		folder_write(ha_path("%s/base/5/16384", data.text).text, "row", 3, 0600);
		assert_int_equal(ha_pgdata_count_unlogged(data.text, true), 1);
	}
	assert_true(ha_files_remove_tree(folder.path, HA_FAULT_IGNORED));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_unlogged_rows)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
