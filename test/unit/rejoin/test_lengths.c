/*
 * test_lengths.c: files of relations get the lengths back that they had before a rewind (drive/lengths).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "rejoin/rewind/lengths.h"
#include "common/files.h"
#include "test/unit/support/folder.h"

static Folder folder;
static Folder elsewhere; /* a tablespace */
static HaFault fault;

static void
put(const char *name, const char *text)
{
	const char *path = folder_file(&folder, name);
	char parent[PATH_MAX];

	memcpy(parent, path, strlen(path) + 1);
	*strrchr(parent, '/') = '\0';
	assert_true(ha_files_make_directory(parent, 0700, HA_FAULT_IGNORED));
	folder_write(path, text, strlen(text), 0600);
}

static long
length(const char *name)
{
	struct stat about;

	return stat(folder_file(&folder, name), &about) == 0 ? (long) about.st_size : -1;
}

static int
set_up(void **state)
{
	(void) state;
	folder_make(&folder);
	folder_make(&elsewhere);
	assert_true(ha_files_make_directory(folder_file(&folder, "pg_tblspc"), 0700, HA_FAULT_IGNORED));
	assert_int_equal(symlink(elsewhere.path, folder_file(&folder, "pg_tblspc/16384")), 0);
	put("global/1262", "12345678");
	put("base/5/1259", "12345678");
	put("base/5/1259.1", "1234");
	put("base/5/2000", "1234");
	put("base/5/1259_fsm", "1234");
	put("pg_tblspc/16384/PG_15_202209061/5/16385", "1234");
	return 0;
}

static int
tear_down(void **state)
{
	(void) state;
	assert_true(ha_files_remove_tree(folder.path, HA_FAULT_IGNORED));
	assert_true(ha_files_remove_tree(elsewhere.path, HA_FAULT_IGNORED));
	return 0;
}

static void
test_lengths(void **state)
{
	(void) state;
	assert_true(ha_lengths_keep(folder.path, folder.path, &fault));
	put("global/1262", "123456789");
	put("base/5/1259", "87654321");
	put("base/5/1259.1", "12345678");
	put("base/5/2000", "12");
	put("base/5/3000", "1234");
	put("base/5/1259_fsm", "12345678");
	put("base/6/1259", "1234");
	put("pg_tblspc/16384/PG_15_202209061/5/16385", "12345678");
	assert_true(ha_lengths_restore(folder.path, folder.path, &fault));
	assert_int_equal(length("global/1262"), 8);
	assert_int_equal(length("base/5/1259"), 8);
	assert_int_equal(length("base/5/1259.1"), 4);
	assert_int_equal(length("base/5/2000"), 2);		/* pg_rewind fills it up */
	assert_int_equal(length("base/5/3000"), 0);		/* or copies it whole */
	assert_int_equal(length("base/5/1259_fsm"), 8); /* as it always does */
	assert_int_equal(length("base/6/1259"), 0);
	assert_int_equal(length("pg_tblspc/16384/PG_15_202209061/5/16385"), 4);
}

static void
test_nothing_kept(void **state)
{
	(void) state;
	assert_false(ha_lengths_restore(folder.path, folder.path, &fault));
	assert_true(fault.text[0] != '\0');
	assert_int_equal(length("base/5/1259"), 8);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_lengths, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_nothing_kept, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
