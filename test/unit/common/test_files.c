/*
 * test_files.c: small files and folders (io/files).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/files.h"
#include "common/path.h"
#include "common/private.h"
#include "test/unit/support/folder.h"

static Folder folder;
static char path[PATH_MAX];
static char other[PATH_MAX];

static const char *
in(const char *name)
{
	assert_true(ha_files_path(path, folder.path, name));
	return path;
}

static int
set_up(void **state)
{
	(void) state;
	folder_make(&folder);
	return 0;
}

static int
tear_down(void **state)
{
	(void) state;
	return ha_files_remove_tree(folder.path, HA_FAULT_IGNORED) ? 0 : -1;
}

static mode_t
mode_of(const char *name)
{
	struct stat about;

	assert_int_equal(lstat(name, &about), 0);
	return about.st_mode & 07777;
}

static void
test_write(void **state)
{
	char *text;
	size_t count;

	(void) state;
	umask(0);
	assert_true(ha_files_write(in("a"), "one", 3, 0600, HA_FAULT_IGNORED));
	assert_int_equal(mode_of(path), 0600);
	assert_int_equal(chmod(path, 0640), 0);
	assert_true(ha_files_edit(path, "second", 6, HA_FAULT_IGNORED));
	assert_int_equal(mode_of(path), 0640);
	text = ha_files_read(path, 100, &count);
	assert_int_equal(count, 6);
	assert_string_equal(text, "second");
	free(text);
	assert_null(ha_files_read(path, 5, &count));
	assert_int_equal(errno, EFBIG);
	assert_null(ha_files_read(folder.path, 100, &count));
	assert_null(ha_files_read(in("missing"), 100, &count));
	assert_int_equal(errno, ENOENT);
	assert_false(ha_files_write(in("no/such/folder"), "x", 1, 0600, HA_FAULT_IGNORED));
}

/* A link to a configuration file stays a link; what is left of a write that was cut off is overwritten. */
static void
test_write_through_link(void **state)
{
	char *text;

	(void) state;
	assert_true(ha_files_write(in("real"), "old", 3, 0600, HA_FAULT_IGNORED));
	memcpy(other, path, sizeof(other));
	assert_int_equal(symlink(other, in("link")), 0);
	assert_true(ha_files_write(in("real.pg_haops.new"), "left over", 9, 0600, HA_FAULT_IGNORED));
	assert_true(ha_files_edit(in("link"), "new", 3, HA_FAULT_IGNORED));
	assert_true(ha_files_write(in("link"), "own", 3, 0600, HA_FAULT_IGNORED)); /* takes the link's place */
	assert_true(ha_files_exists(path));
	text = ha_files_read(other, 100, NULL);
	assert_string_equal(text, "new");
	free(text);
	assert_false(ha_files_exists(in("real.pg_haops.new")));
}

static void
test_directories(void **state)
{
	(void) state;
	assert_true(ha_files_is_empty(in("x/y/z")));
	assert_true(ha_files_make_directory(path, 0700, HA_FAULT_IGNORED));
	assert_true(ha_files_make_directory(path, 0700, HA_FAULT_IGNORED));
	assert_true(ha_files_is_directory(path));
	assert_true(ha_files_is_empty(path));
	assert_false(ha_files_is_empty(in("x")));
	assert_int_equal(errno, ENOTEMPTY);
	assert_true(ha_files_write_line(path, "line", "text", HA_FAULT_IGNORED));
	assert_false(ha_files_make_directory(in("x/line"), 0700, HA_FAULT_IGNORED));
	assert_false(ha_files_make_directory(in("x/line/y"), 0700, HA_FAULT_IGNORED));
	assert_true(ha_files_remove(in("x"), "line", HA_FAULT_IGNORED));
	assert_true(ha_files_remove(path, "line", HA_FAULT_IGNORED));
	assert_true(ha_files_remove_tree(path, HA_FAULT_IGNORED));
	assert_true(ha_files_remove_tree(path, HA_FAULT_IGNORED));
	assert_false(ha_files_exists(path));
	assert_true(ha_files_space(folder.path) > 0);
}

/* What is removed does not reach through symbolic links. */
static void
test_remove_links(void **state)
{
	(void) state;
	assert_true(ha_files_make_directory(in("outside"), 0700, HA_FAULT_IGNORED));
	assert_true(ha_files_write_line(path, "kept", "x", HA_FAULT_IGNORED));
	memcpy(other, path, sizeof(other));
	assert_true(ha_files_make_directory(in("tree/deep"), 0700, HA_FAULT_IGNORED));
	assert_int_equal(symlink(other, in("tree/deep/link")), 0);
	assert_true(ha_files_remove_tree(in("tree"), HA_FAULT_IGNORED));
	assert_true(ha_files_path(path, other, "kept"));
	assert_true(ha_files_exists(path));
	assert_true(ha_files_empty(other, HA_FAULT_IGNORED));
	assert_true(ha_files_is_directory(other));
	assert_false(ha_files_exists(path));
}

static void
test_copy(void **state)
{
	char *text;

	(void) state;
	assert_true(ha_files_write_line(folder.path, "from", "some text", HA_FAULT_IGNORED));
	memcpy(other, in("from"), sizeof(other));
	assert_true(ha_files_copy(other, in("to"), HA_FAULT_IGNORED));
	text = ha_files_read(path, 100, NULL);
	assert_string_equal(text, "some text\n");
	free(text);
	assert_false(ha_files_copy(other, path, HA_FAULT_IGNORED));
	assert_int_equal(errno, EEXIST);
	assert_false(ha_files_copy(in("missing"), other, HA_FAULT_IGNORED));
}

/* Only root can make a file of another account, so others see half of it. */
static void
test_claim(void **state)
{
	HaFault fault;

	(void) state;
	assert_int_equal(chmod(folder.path, 0777), 0);
	assert_int_equal(symlink("key", in("planted")), 0);
	assert_true(ha_private_claim(folder.path, &fault));
	assert_int_equal(mode_of(folder.path), 0755);
	if (lchown(path, 65534, (gid_t) -1) != 0 || geteuid() != 0)
		return;
	assert_false(ha_private_claim(folder.path, &fault));
	assert_non_null(strstr(fault.text, "contains files that belong to another account"));
}

/* The fault has exactly this message, and errno still has the reason. */
static void
assert_fault(const HaFault *fault, const char *words, const char *name, int reason)
{
	assert_int_equal(errno, reason);
	assert_string_equal(fault->text, ha_path("%s \"%s/%s\": %s", words, folder.path, name, strerror(reason)).text);
}

static void
test_fault_names_the_step(void **state)
{
	HaFault fault = {.text = ""};

	(void) state;
	assert_true(ha_files_write_line(folder.path, "file", "text", &fault));
	assert_true(ha_files_remove(folder.path, "missing", &fault));
	assert_true(ha_files_remove_tree(in("missing"), &fault));
	assert_true(ha_files_make_directory(in("full/entry"), 0700, &fault));
	assert_string_equal(fault.text, "");

	assert_false(ha_files_make_directory(in("file/a/b"), 0700, &fault));
	assert_fault(&fault, "could not create directory", "file/a", ENOTDIR);
	assert_false(ha_files_write(in("missing/a"), "", 0, 0600, &fault));
	assert_fault(&fault, "could not write file", "missing/a.new", ENOENT);
	assert_false(ha_files_write(in("full"), "", 0, 0600, &fault));
	assert_fault(&fault, ha_path("could not rename \"%s.new\" to", path).text, "full", EISDIR);
	assert_false(ha_files_exists(in("full.new")));
	assert_false(ha_files_sync_directory(in("file"), &fault));
	assert_fault(&fault, "could not open directory", "file", ENOTDIR);

	memcpy(other, in("file"), sizeof(other));
	assert_false(ha_files_copy(other, in("missing/a"), &fault));
	assert_fault(&fault, "could not write file", "missing/a", ENOENT);
	memcpy(other, in("copy"), sizeof(other));
	assert_false(ha_files_copy(in("full"), other, &fault));
	assert_fault(&fault, "could not read file", "full", EISDIR);
	assert_false(ha_files_exists(other));
}

/* A tree that is too deep cannot be removed even by root, whom no permission stops. */
static void
test_fault_names_the_entry_of_a_tree(void **state)
{
	const int depth_max = 64;
	HaPath deep = {"tree"};
	HaFault fault;

	(void) state;
	for (int depth = 0; depth < depth_max; depth++)
		deep = ha_path("%s/d", deep.text);
	assert_true(ha_files_make_directory(in(deep.text), 0700, &fault));
	assert_false(ha_files_remove_tree(in("tree"), &fault));
	assert_fault(&fault, "could not remove", deep.text, EISDIR);
	assert_false(ha_files_empty(in("tree"), &fault));
	assert_fault(&fault, "could not remove", deep.text, EISDIR);
	assert_true(ha_files_remove_tree(in("tree/d"), &fault));
}

/* ha_path() makes an empty path of one that is too long, which must not become a file in the working directory. */
static void
test_path_too_long(void **state)
{
	HaFault fault;

	(void) state;
	assert_false(ha_files_write("", "", 0, 0600, &fault));
	assert_int_equal(errno, ENAMETOOLONG);
	assert_false(ha_files_make_directory("", 0700, &fault));
	assert_int_equal(errno, ENAMETOOLONG);
}

static void
test_fault_of_a_system_call(void **state)
{
	HaFault fault = {.hint = "an earlier hint"};

	(void) state;
	assert_int_not_equal(access(in("line\nbreak"), R_OK), 0);
	assert_false(ha_file_fault(&fault, HA_FILE_ACCESS, path));
	assert_string_equal(fault.hint, "");
	assert_false(ha_fault_prefix(&fault, "cloning: "));
	assert_false(ha_fault_hint(&fault, "create the file"));
	assert_fault(&fault, "cloning: could not access", "line?break", ENOENT);
	assert_string_equal(fault.hint, "create the file");
}

static void
test_shorten(void **state)
{
	const char *whole = "could not rename \"/var/lib/a\" to \"/var/lib/b\" or \"/c\": Is a directory";
	HaPath message = ha_path("%s", whole);
	char unclosed[] = "cut at \"/var/lib/";

	(void) state;
	ha_file_fault_shorten(message.text, strlen(whole));
	assert_string_equal(message.text, whole);
	ha_file_fault_shorten(message.text, strlen(whole) - 1);
	assert_string_equal(message.text, "could not rename \".../a\" to \"/var/lib/b\" or \"/c\": Is a directory");
	ha_file_fault_shorten(message.text, 0);
	assert_string_equal(message.text, "could not rename \".../a\" to \".../b\" or \"/c\": Is a directory");
	ha_file_fault_shorten(unclosed, 0);
	assert_string_equal(unclosed, "cut at \".../");
}

static void
test_warning(void **state)
{
	int usual = dup(STDERR_FILENO);
	FILE *log = tmpfile();
	char text[2 * PATH_MAX] = "";

	(void) state;
	assert_int_equal(mkdir(in("directory"), 0700), 0);
	dup2(fileno(log), STDERR_FILENO);
	ha_files_discard(in("missing"));
	ha_files_discard(in("directory"));
	(void) ha_files_remove(folder.path, "directory", HA_FILE_WARN);
	dup2(usual, STDERR_FILENO);
	close(usual);
	assert_true(pread(fileno(log), text, sizeof(text) - 1, 0) > 0);
	assert_string_equal(text, ha_path("pg_haops: warning: could not remove \"%s\": %s\n", path, strerror(EISDIR)).text);
	fclose(log);
}

static void
test_glob(void **state)
{
	glob_t found = {0};

	(void) state;
	assert_true(ha_files_write(in("own[1].conf"), "", 0, 0600, HA_FAULT_IGNORED));
	assert_int_equal(ha_files_glob(path, "", 0, &found), 0);
	assert_int_equal(ha_files_glob(folder.path, "*.conf", GLOB_APPEND, &found), 0);
	assert_int_equal(found.gl_pathc, 2);
	assert_string_equal(found.gl_pathv[0], path);
	assert_string_equal(found.gl_pathv[1], path);
	globfree(&found);
	assert_int_equal(ha_files_glob(in("missing.conf"), "", 0, &found), GLOB_NOMATCH);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_write, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_write_through_link, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_directories, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_remove_links, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_claim, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_copy, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_fault_names_the_step, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_fault_names_the_entry_of_a_tree, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_path_too_long, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_fault_of_a_system_call, set_up, tear_down),
		cmocka_unit_test(test_shorten),
		cmocka_unit_test_setup_teardown(test_warning, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_glob, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
