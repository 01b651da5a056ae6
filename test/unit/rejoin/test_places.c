/*
 * test_places.c: a tablespace and WAL that lie elsewhere change places with a copy, cut off anywhere (drive/places).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "rejoin/clone/places.h"
#include "common/files.h"
#include "test/unit/support/folder.h"

#define SEGMENT "000000010000000000000001"

static Folder folder;
static char path[8][PATH_MAX];
static HaFault fault;

enum
{
	DATA,
	CLONE,
	SPACE,
	WAL_ELSEWHERE,
	OLD_LINK,
	NEW_LINK,
	OLD_WAL,
	NEW_WAL
};

static void
put(int where, const char *name, const char *text)
{
	char file[PATH_MAX];
	char parent[PATH_MAX];

	assert_true(ha_files_path(file, path[where], name));
	memcpy(parent, file, sizeof(parent));
	*strrchr(parent, '/') = '\0';
	assert_true(ha_files_make_directory(parent, 0700, HA_FAULT_IGNORED) &&
				ha_files_write(file, text, strlen(text), 0600, HA_FAULT_IGNORED));
}

static bool
has(int where, const char *name, const char *text)
{
	char file[PATH_MAX];
	char *found;
	bool same;

	assert_true(ha_files_path(file, path[where], name));
	found = ha_files_read(file, 1024, NULL);
	same = found != NULL && strcmp(found, text) == 0;
	free(found);
	return same;
}

static void
move(int where, const char *from, const char *to)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	assert_true(ha_files_path(source, path[where], from) && ha_files_path(target, path[where], to));
	assert_int_equal(rename(source, target), 0);
}

static int
set_up(void **state)
{
	static const char *const name[] =
		{"data",		"data/pg_haops/clone",		 "space",
		 "wal",			"data/pg_tblspc/16387",		 "data/pg_haops/clone/pg_tblspc/16387",
		 "data/pg_wal", "data/pg_haops/clone/pg_wal"};

	(void) state;
	folder_make(&folder);
	for (int i = 0; i < 8; i++)
		assert_true(ha_files_path(path[i], folder.path, name[i]));
	put(DATA, "pg_tblspc/.keep", "");
	put(CLONE, "pg_tblspc/.keep", "");
	put(SPACE, "PG_15_1/1", "old");
	put(SPACE, "PG_14_1/1", "of an older version");
	put(WAL_ELSEWHERE, SEGMENT, "old");
	put(WAL_ELSEWHERE, "lost+found/1", "of the file system");
	put(SPACE, "dumps/monday.sql", "of the DBA");
	put(WAL_ELSEWHERE, "20270101.dump", "of the DBA");
	return symlink(path[SPACE], path[OLD_LINK]) == 0 && symlink("../wal", path[OLD_WAL]) == 0 ? 0 : -1;
}

static int
tear_down(void **state)
{
	(void) state;
	return ha_files_remove_tree(folder.path, HA_FAULT_IGNORED) ? 0 : -1;
}

/* As pg_basebackup does by what it is told. */
static void
copy(void)
{
	HaClone clone = {.tablespace_count = 1, .tablespace = {{16387, 0, "/on/the/leader"}}};
	char wanted[3 * PATH_MAX];

	/* E34: not while the folder of another version would go with the old one. */
	assert_false(ha_places_map(path[DATA], path[CLONE], &clone, &fault));
	assert_true(ha_files_path(wanted, path[SPACE], "PG_14_1") && ha_files_remove_tree(wanted, HA_FAULT_IGNORED));

	assert_true(ha_places_map(path[DATA], path[CLONE], &clone, &fault));
	assert_int_equal(clone.mapping_count, 1);
	snprintf(wanted, sizeof(wanted), "/on/the/leader=%s/haops_new", path[SPACE]);
	assert_string_equal(clone.mapping[0], wanted);
	assert_int_equal(symlink(strchr(clone.mapping[0], '=') + 1, path[NEW_LINK]), 0);
	assert_int_equal(symlink(clone.wal, path[NEW_WAL]), 0);
	put(SPACE, "haops_new/PG_15_1/1", "new");
	put(WAL_ELSEWHERE, "haops_new/" SEGMENT, "new");
	ha_places_forget(&clone);
}

static void
check_new(void)
{
	char place[PATH_MAX];

	assert_true(has(NEW_LINK, "PG_15_1/1", "new") && has(NEW_WAL, SEGMENT, "new"));
	assert_string_equal(realpath(path[NEW_LINK], place), path[SPACE]);
	assert_string_equal(realpath(path[NEW_WAL], place), path[WAL_ELSEWHERE]);
	assert_true(ha_places_clear(path[DATA], &fault));
	assert_false(has(SPACE, "haops_old/PG_15_1/1", "old") || has(WAL_ELSEWHERE, "haops_old/" SEGMENT, "old"));
	assert_true(has(WAL_ELSEWHERE, "lost+found/1", "of the file system"));
	assert_true(has(SPACE, "dumps/monday.sql", "of the DBA") && has(WAL_ELSEWHERE, "20270101.dump", "of the DBA"));
}

/* Before each single move and after it, the next run completes it. */
static void
test_cut_off(void **state)
{
	(void) state;
	copy();
	assert_true(ha_places_out(path[DATA], &fault));
	assert_true(has(SPACE, "haops_old/PG_15_1/1", "old") && has(WAL_ELSEWHERE, "haops_old/" SEGMENT, "old"));
	move(SPACE, "haops_old/PG_15_1", "PG_15_1");
	assert_true(ha_places_out(path[DATA], &fault));
	move(WAL_ELSEWHERE, "haops_old/" SEGMENT, SEGMENT);
	assert_true(ha_places_out(path[DATA], &fault));
	move(SPACE, "haops_new/PG_15_1", "PG_15_1");
	move(WAL_ELSEWHERE, "haops_new/" SEGMENT, SEGMENT);
	assert_true(ha_places_in(path[CLONE], &fault));
	assert_true(ha_places_in(path[CLONE], &fault));
	check_new();
}

/* The links of the copy are the last to be changed. */
static void
test_cut_off_before_links(void **state)
{
	char new[PATH_MAX];

	(void) state;
	copy();
	assert_true(ha_places_out(path[DATA], &fault) && ha_places_in(path[CLONE], &fault));
	assert_true(ha_files_path(new, path[SPACE], "haops_new"));
	assert_int_equal(unlink(path[NEW_LINK]) + symlink(new, path[NEW_LINK]), 0);
	assert_true(ha_places_in(path[CLONE], &fault));
	check_new();
}

static void
check_isolation_ends(void)
{
	char text[PATH_MAX] = "";

	assert_true(ha_places_end_isolation(path[DATA], &fault) && ha_places_end_isolation(path[DATA], &fault));
	assert_true(has(OLD_LINK, "PG_15_1/1", "old") && has(OLD_LINK, "dumps/monday.sql", "of the DBA"));
	assert_true(has(OLD_WAL, SEGMENT, "old") && has(OLD_WAL, "20270101.dump", "of the DBA"));
	assert_true(readlink(path[OLD_WAL], text, sizeof(text) - 1) > 0);
	assert_string_equal(text, "../wal");
	assert_false(folder_has(folder_file(&folder, "space/haops_rewind")));
}

/* pg_rewind sees only PostgreSQL's files, and a run that is cut off before the link changes is undone, too. */
static void
test_isolation(void **state)
{
	(void) state;
	assert_true(ha_places_isolate(path[DATA], &fault));
	assert_true(has(OLD_LINK, "PG_15_1/1", "old") && has(OLD_WAL, SEGMENT, "old"));
	assert_false(has(OLD_LINK, "dumps/monday.sql", "of the DBA") || has(OLD_WAL, "20270101.dump", "of the DBA"));
	check_isolation_ends();

	assert_true(ha_places_isolate(path[DATA], &fault));
	assert_int_equal(unlink(path[OLD_LINK]) + symlink(path[SPACE], path[OLD_LINK]), 0);
	check_isolation_ends();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_cut_off, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_cut_off_before_links, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_isolation, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
