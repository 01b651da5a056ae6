/*
 * seen_logins.c: see seen_logins.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/seen_logins.h"

#include "common/hashfn.h"

#define SHARE 16

/* The role that has more than half of the places, if one has (Boyer and Moore); else any. */
static uint32
find_crowd(const HaSeenLogins *all)
{
	uint32 role = 0;
	int lead = 0;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		role = lead == 0 ? all->role[i] : role;
		lead += all->role[i] == role ? 1 : -1;
	}
	return role;
}

/* The oldest place of a role that has its share; -1 = it has not. */
static int
find_spare(const HaSeenLogins *all, uint32 role)
{
	int oldest = -1;
	int count = 0;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		count += all->role[i] == role;
		oldest = all->role[i] == role && (oldest < 0 || all->seen[i] < all->seen[oldest]) ? i : oldest;
	}
	return count >= SHARE ? oldest : -1;
}

/* In a full table a role with its share gives way, its own first: one role can't push all others out. */
static int
find_place(const HaSeenLogins *all, uint32 hash, uint32 role)
{
	int oldest = 0;
	int spare;

	for (int i = 0; i < HA_LOGINS_MAX; i++)
	{
		if (all->hash[i] == hash)
			return i;
		oldest = all->seen[i] < all->seen[oldest] ? i : oldest;
	}
	spare = find_spare(all, role);
	spare = spare >= 0 ? spare : find_spare(all, find_crowd(all));
	return all->seen[oldest] != 0 && spare >= 0 ? spare : oldest;
}

void
ha_seen_logins_add(HaSeenLogins *all, const HaSeenLogin *login, Oid role, const char *door)
{
	uint32 hash = hash_bytes((const unsigned char *) login, sizeof(HaSeenLogin));
	int place;

	SpinLockAcquire(&all->lock);
	place = find_place(all, hash, role);
	if (memcmp(&all->login[place], login, sizeof(*login)) != 0) /* A write would cost each login a page fault. */
		all->login[place] = *login;
	all->hash[place] = hash;
	all->role[place] = role;
	all->seen[place] = ++all->count;
	for (place = 0; place < HA_DOORS_MAX - 1 && all->door[place][0] != '\0' && strcmp(all->door[place], door) != 0;)
		place++;
	if (door[0] != '\0')
		strlcpy(all->door[place], door, sizeof(all->door[place]));
	SpinLockRelease(&all->lock);
}
