/*
 * test_bound_file.c: the stored loss bound survives restarts and torn writes, and belongs to one incarnation.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "member/bound_file.h"
#include "test/unit/support/folder.h"
#include "test/unit/support/sample.h"

static Folder folder;

/* One run of a member: returns the required LSN that it found, and stores the new one. */
static HaLsn
exchange(uint8_t member, HaLsn lsn)
{
	HaUuid incarnation = sample_uuid(member);
	HaBoundFile file;
	HaLsn found;

	ha_bound_file_open(&file, folder.path, &incarnation);
	found = file.slot.bound.required.lsn;
	ha_bound_file_update(&file, &(HaNode){.bound = {7, {7, lsn}, {7, lsn}}});
	assert_true(ha_bound_file_close(&file));
	assert_int_equal(file.error, 0);
	return found;
}

static void
test_the_newest_whole_slot_counts(void **state)
{
	uint8_t bytes[2 * HA_BOUND_SLOT_SIZE];

	(void) state;
	folder_make(&folder);
	assert_int_equal(exchange(1, 100), 0);
	assert_int_equal(exchange(1, 200), 100);
	assert_int_equal(exchange(1, 300), 200);

	assert_int_equal(folder_read(folder_file(&folder, HA_BOUND_FILE), bytes, sizeof(bytes)), sizeof(bytes));
	bytes[HA_BOUND_SLOT_SIZE + 50] ^= 1;
	folder_write(folder_file(&folder, HA_BOUND_FILE), bytes, sizeof(bytes), 0600);
	assert_int_equal(exchange(1, 400), 200);
	assert_int_equal(exchange(1, 500), 400);

	assert_int_equal(exchange(2, 50), 0);
	assert_int_equal(exchange(2, 60), 50);
	folder_remove(&folder);
}

static void
test_a_member_that_left_early_remembers_it(void **state)
{
	HaUuid incarnation = sample_uuid(1);
	HaBoundFile file;

	(void) state;
	folder_make(&folder);
	assert_int_equal(exchange(1, 100), 0);

	ha_bound_file_open(&file, folder.path, &incarnation);
	assert_false(file.slot.left_early);
	ha_bound_file_flush(&file, &(HaNode){.bound = {7, {7, 100}, {7, 100}}, .left_early = true, .synchronous_term = 7});
	assert_true(ha_bound_file_close(&file));

	ha_bound_file_open(&file, folder.path, &incarnation);
	assert_true(file.slot.left_early);
	assert_int_equal(ha_bound_file_synchronous_term(folder.path, &incarnation), 7);
	assert_int_equal(file.slot.bound.required.lsn, 100);
	assert_true(ha_bound_file_close(&file));
	folder_remove(&folder);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_newest_whole_slot_counts),
		cmocka_unit_test(test_a_member_that_left_early_remembers_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
