/*
 * keyring.c: see keyring.h.
 */
#include "member/keyring.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/pure/foreign_message.h"
#include "pgtools/login.h"
#include "common/mac.h"

#define CLAIM_S 60

enum
{
	NEXT,
	OLD
};

static const char *const other_file[] = {".next", ".old"};

static bool
other_path(char path[PATH_MAX], const char *key_path, int which)
{
	return snprintf(path, PATH_MAX, "%s%s", key_path, other_file[which]) < PATH_MAX;
}

/* More steps than this do not come within microseconds. */
#define READS_MAX 4

static HaKeyError
read_files(const char *path, HaKeyring *ring)
{
	HaKeyError error;
	char other[PATH_MAX];

	memset(ring, 0, sizeof(*ring));
	error = ha_key_read(path, &ring->key);
	/* Both are there when USE was cut off: the old one is, or was, about to be replaced. */
	for (int i = OLD; error == HA_KEY_OK && i >= NEXT && !ring->two; i--)
	{
		if (!other_path(other, path, i) || !ha_files_exists(other))
			continue;
		error = ha_key_read(other, &ring->also);
		ring->two = error == HA_KEY_OK && memcmp(ring->also.byte, ring->key.byte, HA_KEY_SIZE) != 0;
		ring->begun = ring->two && i == OLD;
	}
	return error;
}

/* A step can come between the reads of two files: what two readings in a row say has been so. */
HaKeyError
ha_keyring_read(const char *path, HaKeyring *ring)
{
	HaKeyError error = read_files(path, ring);
	HaKeyring before;

	for (int i = 0; i < READS_MAX; i++)
	{
		HaKeyError error_before = error;

		before = *ring;
		error = read_files(path, ring);
		if (error == error_before && memcmp(&before, ring, sizeof(before)) == 0)
			break;
	}
	ha_keyring_wipe(&before);
	return error;
}

const HaKey *
ha_keyring_of_role(const HaKeyring *ring, const char *role)
{
	if (strcmp(ha_login_role(&ring->key), role) == 0)
		return &ring->key;
	return ring->two && strcmp(ha_login_role(&ring->also), role) == 0 ? &ring->also : NULL;
}

bool
ha_keyring_remove_second(const char *path, HaFault *fault)
{
	char other[PATH_MAX];

	for (int i = 0; i < 2; i++)
	{
		if (!other_path(other, path, i) || (ha_files_exists(other) && unlink(other) != 0 && errno != ENOENT))
			return ha_file_fault(fault, HA_FILE_REMOVE, other);
	}
	snprintf(other, sizeof(other), "%s", path);
	return ha_files_sync_directory(dirname(other), fault); /* else the old key is back after a loss of power */
}

static bool
forget_others(const char *path, HaKeyring *ring, HaFault *fault)
{
	if (!ha_keyring_remove_second(path, fault))
		return false;
	ha_key_wipe(&ring->also);
	ring->two = ring->begun = false;
	return true;
}

/* The old key is written down before the new one takes its place. */
static bool
use(const char *path, const HaKey *key, HaKeyring *ring, HaFault *fault)
{
	char old[PATH_MAX];
	char next[PATH_MAX];

	if (!other_path(old, path, OLD) || !other_path(next, path, NEXT))
		return ha_fault(fault, NULL, "path \"%s\" is too long", path);
	if (!ha_key_write(old, &ring->key, fault) || !ha_key_write(path, key, fault))
		return false;
	ha_files_discard(next);
	ring->also = ring->key;
	ring->key = *key;
	ring->begun = true;
	return true;
}

static bool
is_young(const char *path)
{
	char next[PATH_MAX];
	struct stat about;

	return other_path(next, path, NEXT) && stat(next, &about) == 0 &&
		ha_clock_wall_us() / (1000 * HA_US_PER_MS) - about.st_mtime < CLAIM_S;
}

bool
ha_keyring_step(const char *path, HaKeyStep step, const HaKey *key, HaKeyring *ring, HaFault *fault)
{
	static const char other[] = HA_KEY_OTHER_CHANGE " has not finished: run pg_haops rotate-key on this member";
	bool used = memcmp(ring->key.byte, key->byte, HA_KEY_SIZE) == 0;
	bool kept = ring->two && memcmp(ring->also.byte, key->byte, HA_KEY_SIZE) == 0;
	static const HaKey none;
	char next[PATH_MAX];

	if (memcmp(none.byte, key->byte, HA_KEY_SIZE) == 0)
		return ha_fault(fault, NULL, "a key that contains only zeros is not valid");
	if (step == HA_KEY_FORGET && used && !ring->begun)
		return true; /* there is no old one; a new one may belong to a change that has just begun */
	if (step == HA_KEY_FORGET)
		return used ? forget_others(path, ring, fault) : ha_fault(fault, NULL, "%s", other);
	if (used)
		return true;
	if (ring->begun || (step == HA_KEY_USE && !kept))
		return ha_fault(fault, NULL, "%s", other);
	if (step == HA_KEY_USE)
		return use(path, key, ring, fault);
	if (step == HA_KEY_CLAIM && ring->two && !kept && is_young(path))
		return ha_fault(fault, NULL,
						HA_KEY_OTHER_CHANGE " began a moment ago: wait until it ends, or one minute if it failed");
	if (!other_path(next, path, NEXT))
		return ha_fault(fault, NULL, "path \"%s\" is too long", path);
	if (!ha_key_write(next, key, fault))
		return false;
	ring->also = *key;
	ring->two = true;
	return true;
}

bool
ha_keyring_may_follow(const HaKeyring *ring, const HaKey *key)
{
	return memcmp(ring->key.byte, key->byte, HA_KEY_SIZE) == 0 ||
		(strcmp(ha_login_role(&ring->key), ha_login_role(key)) != 0 &&
		 ha_login_uses_tls(&ring->key) == ha_login_uses_tls(key));
}

bool
ha_keyring_next(const HaKeyring *ring, HaKey *next)
{
	*next = ring->begun ? ring->key : ring->also;
	if (ring->two)
		return true;
	if (!ha_mac_random(next->byte, sizeof(next->byte)))
		return false;
	/* It belongs to the other role (pgtools/login.h). */
	next->byte[0] = (uint8_t) ((next->byte[0] & 0xFE) | (~ring->key.byte[0] & 1));
	if (!ha_login_uses_tls(&ring->key))
		ha_login_mark_no_tls(next);
	return true;
}

void
ha_keyring_wipe(HaKeyring *ring)
{
	ha_mac_wipe(ring, sizeof(*ring));
}
