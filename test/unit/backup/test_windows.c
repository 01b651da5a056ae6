/*
 * test_windows.c: which files count, by their names and a history (ops/windows).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/pure/windows.h"

#define MB (UINT32_C(1) << 20)

static HaLine line, other;

/* Timeline 2 begins in segment 3, and 5 in segment 6; 3 and 4 were never the cluster's. */
static const char history[] = "1\t0/300100\tno recovery target specified\n\n# a remark\n2\t0/600200\tbefore x\n";

static void
test_a_history_tells_whose_byte_it_is(void **state)
{
	(void) state;
	assert_true(ha_windows_parse_line(history, 5, &line));
	assert_int_equal(ha_windows_tli_at(&line, 0x3000FF), 1);
	assert_int_equal(ha_windows_tli_at(&line, 0x300100), 2);
	assert_int_equal(ha_windows_end_of(&line, 2), 0x600200);
	assert_int_equal(ha_windows_end_of(&line, 3), 0);
	assert_true(ha_windows_parse_line("1\t0/300100\n", 2, &other) && ha_windows_descends(&line, &other));
	assert_true(ha_windows_parse_line("1\t0/300108\n", 2, &other) && !ha_windows_descends(&line, &other));
	assert_false(ha_windows_parse_line(history, 2, &other) || ha_windows_parse_line("1\t0/\n", 2, &other) ||
				 ha_windows_parse_line("2\t0/1\n1\t0/2\n", 3, &other));
}

static void
test_only_the_newest_timeline_of_a_segment_counts(void **state)
{
	HaWalFile file[] = {{2 * MB, 1, false, 0}, {3 * MB, 1, true, 0},  {3 * MB, 2, false, 0}, {4 * MB, 2, false, 0},
						{5 * MB, 2, false, 0}, {6 * MB, 2, false, 0}, {7 * MB, 2, false, 0}, {8 * MB, 5, true, 0}};
	HaWalFiles files = {MB, 8, file};

	(void) state;
	assert_true(ha_windows_parse_line(history, 5, &line));
	assert_int_equal(ha_windows_reach(&files, &line, 2 * MB + 40), 6 * MB);
	assert_int_equal(ha_windows_next(&files, &line, 6 * MB), 8 * MB);
	files.count--;
	assert_int_equal(ha_windows_next(&files, &line, 6 * MB), 0);
}

static void
test_names(void **state)
{
	char name[HA_WAL_FILE_NAME_SIZE];
	HaWalFile file;

	(void) state;
	assert_true(ha_windows_parse_file("0000000A00000001000000FF.partial", 16 * MB, &file));
	assert_int_equal(file.start, UINT64_C(0x1FF000000));
	ha_windows_file_name(file, 16 * MB, name);
	assert_string_equal(name, "0000000A00000001000000FF.partial");
	assert_false(ha_windows_parse_file("0000000A0000000100000100", 16 * MB, &file) ||
				 ha_windows_parse_file("0000000A00000001000000FF.partial.new", 16 * MB, &file) ||
				 ha_windows_parse_file("0000000A.history", 16 * MB, &file));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_history_tells_whose_byte_it_is),
		cmocka_unit_test(test_only_the_newest_timeline_of_a_segment_counts),
		cmocka_unit_test(test_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
