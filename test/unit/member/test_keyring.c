/*
 * test_keyring.c: how a member changes the cluster's key, and goes on after it was cut off (drive/keyring).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "member/keyring.h"
#include "test/unit/support/folder.h"

static Folder folder;
static char path[FOLDER_PATH_MAX + 8];
static const HaKey first = {{1}}, second = {{2}}, none;
static HaFault fault;

static int
setup(void **state)
{
	(void) state;
	folder_make(&folder);
	snprintf(path, sizeof(path), "%s/key", folder.path);
	return ha_key_write(path, &first, HA_FAULT_IGNORED) ? 0 : -1;
}

static int
teardown(void **state)
{
	(void) state;
	folder_remove(&folder);
	return 0;
}

/* What it holds, and that a restart would hold the same; and to which key the change would go on. */
static void
assert_holds(const HaKeyring *ring, const HaKey *key, const HaKey *also, const HaKey *next)
{
	HaKeyring read;
	HaKey found;

	assert_int_equal(ha_keyring_read(path, &read), HA_KEY_OK);
	assert_memory_equal(&read, ring, sizeof(read));
	assert_memory_equal(ring->key.byte, key->byte, HA_KEY_SIZE);
	assert_memory_equal(ring->also.byte, also->byte, HA_KEY_SIZE);
	assert_true(ha_keyring_next(ring, &found));
	if (next != NULL)
		assert_memory_equal(found.byte, next->byte, HA_KEY_SIZE);
	else
		assert_true(memcmp(found.byte, first.byte, HA_KEY_SIZE) != 0 &&
					memcmp(found.byte, second.byte, HA_KEY_SIZE) != 0);
}

static void
test_three_steps(void **state)
{
	HaKeyring ring;

	(void) state;
	assert_int_equal(ha_keyring_read(path, &ring), HA_KEY_OK);
	assert_holds(&ring, &first, &none, NULL);
	for (int twice = 0; twice < 2; twice++)
	{
		assert_true(ha_keyring_step(path, HA_KEY_KEEP, &second, &ring, &fault));
		assert_holds(&ring, &first, &second, &second);
	}
	assert_false(ha_keyring_step(path, HA_KEY_FORGET, &second, &ring, &fault));
	for (int twice = 0; twice < 2; twice++)
	{
		assert_true(ha_keyring_step(path, HA_KEY_USE, &second, &ring, &fault));
		assert_holds(&ring, &second, &first, &second);
		assert_true(ha_keyring_step(path, HA_KEY_KEEP, &second, &ring, &fault));
		assert_holds(&ring, &second, &first, &second);
	}
	for (int twice = 0; twice < 2; twice++)
	{
		assert_true(ha_keyring_step(path, HA_KEY_FORGET, &second, &ring, &fault));
		assert_holds(&ring, &second, &none, NULL);
	}
}

/* USE is cut off behind each of its three files; and a second change at the same time. */
static void
test_cut_off(void **state)
{
	HaKeyring ring;
	HaKey third = {{3}};
	char old[FOLDER_PATH_MAX + 16];

	(void) state;
	snprintf(old, sizeof(old), "%s.old", path);
	assert_int_equal(ha_keyring_read(path, &ring), HA_KEY_OK);
	assert_true(ha_keyring_step(path, HA_KEY_KEEP, &second, &ring, &fault));
	assert_true(ha_key_write(old, &first, HA_FAULT_IGNORED));
	assert_holds(&ring, &first, &second, &second);
	assert_false(ha_keyring_step(path, HA_KEY_USE, &third, &ring, &fault));
	assert_false(ha_keyring_step(path, HA_KEY_KEEP, &none, &ring, &fault));
	assert_true(ha_keyring_may_follow(&ring, &first) && ha_keyring_may_follow(&ring, &second));
	assert_false(ha_keyring_may_follow(&ring, &(HaKey){{3}}));
	assert_true(ha_key_write(path, &second, HA_FAULT_IGNORED));
	assert_int_equal(ha_keyring_read(path, &ring), HA_KEY_OK);
	assert_true(ring.begun);
	assert_holds(&ring, &second, &first, &second);
	assert_false(ha_keyring_step(path, HA_KEY_KEEP, &third, &ring, &fault));
	assert_true(ha_keyring_step(path, HA_KEY_FORGET, &second, &ring, &fault));
	assert_holds(&ring, &second, &none, NULL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_three_steps, setup, teardown),
		cmocka_unit_test_setup_teardown(test_cut_off, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
