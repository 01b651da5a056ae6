/*
 * stamps.c: see stamps.h.
 */
#include "member/stamps.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/files.h"
#include "common/mac.h"

#define PREFIX "pgsql_tmp.haops."
#define OPEN ".open"
#define NAME_SIZE (NAME_MAX + 1)

typedef struct Stamp
{
	uint64_t copy;
	uint64_t number;
	bool open;
} Stamp;

typedef struct Space
{
	char base[PATH_MAX];
	char links[PATH_MAX];
	char volume[PATH_MAX];
	char prefix[32]; /* of its stamps */
	bool recorded;	 /* `base` has a stamp for it, namely: */
	Stamp stamp;
	char own[PATH_MAX]; /* the stamp on the volume that fits it; empty = none */
} Space;

typedef enum Verdict
{
	UNREADABLE,
	WRONG,
	UNSTAMPED, /* nothing speaks against it */
	RIGHT
} Verdict;

/* ---- Names ---- */

/* Moves `name` on to the next entry that begins so, from "" and to "". False when the directory can't be read. */
static bool
next_entry(const char *directory, const char *prefix, char name[NAME_SIZE])
{
	DIR *dir = opendir(directory);
	const struct dirent *entry;
	char next[NAME_SIZE] = "";
	bool ok;

	for (errno = 0; dir != NULL && (entry = readdir(dir)) != NULL; errno = 0)
	{
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 && strcmp(entry->d_name, name) > 0 &&
			(next[0] == '\0' || strcmp(entry->d_name, next) < 0))
			snprintf(next, sizeof(next), "%s", entry->d_name);
	}
	ok = dir != NULL && errno == 0;
	if (dir != NULL)
		closedir(dir);
	memcpy(name, next, NAME_SIZE);
	return ok;
}

static bool
path_of(char path[PATH_MAX], const char *directory, const Space *space, Stamp stamp)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "%s%016" PRIX64 ".%" PRIu64 "%s", space->prefix, stamp.copy, stamp.number,
			 stamp.open ? OPEN : "");
	return ha_files_path(path, directory, name);
}

static bool
parse(const Space *space, const char *name, Stamp *stamp)
{
	stamp->open = strstr(name, OPEN) != NULL;
	return sscanf(name + strlen(space->prefix), "%16" SCNx64 ".%" SCNu64, &stamp->copy, &stamp->number) == 2;
}

/* ---- Judging ---- */

/* The link of the tablespace that a stamp is of. */
static bool
link_of(char path[PATH_MAX], const Space *space, const char *stamp)
{
	char oid[16];

	return sscanf(stamp, PREFIX "%10[0-9]", oid) == 1 && ha_files_path(path, space->links, oid);
}

/* Has the volume the stamp of a tablespace that should lie elsewhere? During replay several can have one place (E39).
 */
static bool
is_anothers(const Space *space)
{
	char name[NAME_SIZE] = "";
	char link[PATH_MAX];
	struct stat here;
	struct stat there;

	if (!link_of(link, space, space->prefix) || stat(link, &here) != 0)
		return false;
	while (next_entry(space->volume, PREFIX, name) && name[0] != '\0')
	{
		if (link_of(link, space, name) && stat(link, &there) == 0 &&
			(here.st_dev != there.st_dev || here.st_ino != there.st_ino))
			return true;
	}
	return false;
}

static Verdict
compare(Space *space)
{
	const Stamp *wanted = &space->stamp;
	char name[NAME_SIZE] = "";
	char accept[PATH_MAX];
	bool any = false;
	bool ok;
	Stamp found;

	space->own[0] = '\0';
	if (ha_files_path(accept, space->volume, HA_STAMPS_ACCEPT) && ha_files_exists(accept))
		return UNSTAMPED;
	while ((ok = next_entry(space->volume, space->prefix, name)) && name[0] != '\0')
	{
		if (space->recorded && parse(space, name, &found) && found.copy == wanted->copy &&
			found.number - wanted->number <= 1 && ha_files_path(space->own, space->volume, name))
			return wanted->open ? UNSTAMPED : RIGHT;
		any = true;
	}
	if (!ok)
		return UNREADABLE;
	return any || (space->recorded && !wanted->open) || is_anothers(space) ? WRONG : UNSTAMPED;
}

/* A directory that was moved in two passes has several stamps. Leaves the best one of `base` in the space. */
static Verdict
judge(Space *space)
{
	Space candidate = *space;
	char name[NAME_SIZE] = "";
	Verdict best = WRONG;
	bool ok;

	candidate.recorded = true;
	while ((ok = next_entry(space->base, space->prefix, name)) && name[0] != '\0')
	{
		Verdict verdict;

		if (!parse(space, name, &candidate.stamp))
			continue;
		verdict = compare(&candidate);
		if (verdict == UNREADABLE)
			return verdict;
		if (verdict >= best)
		{
			best = verdict;
			*space = candidate;
		}
	}
	return !ok ? UNREADABLE : space->recorded ? best : compare(space);
}

/* ---- Writing ---- */

static bool
record(Space *space, Stamp stamp)
{
	char old[PATH_MAX];
	char new[PATH_MAX];

	if (!path_of(old, space->base, space, space->stamp) || !path_of(new, space->base, space, stamp) ||
		(space->recorded ? rename(old, new) : mkdir(new, 0700)) != 0)
		return false;
	space->recorded = true;
	space->stamp = stamp;
	return ha_files_sync_directory(space->base, HA_FAULT_IGNORED);
}

static bool
record_new(Space *space, bool open)
{
	Stamp stamp = {.open = open};

	return ha_mac_random(&stamp.copy, sizeof(stamp.copy)) && record(space, stamp);
}

static void
remove_others(const char *directory, const Space *space)
{
	char name[NAME_SIZE] = "";
	char own[PATH_MAX];
	char path[PATH_MAX];

	while (next_entry(directory, space->prefix, name) && name[0] != '\0')
	{
		if (path_of(own, directory, space, space->stamp) && ha_files_path(path, directory, name) &&
			strcmp(path, own) != 0)
			(void) rmdir(path);
	}
}

static void
advance(Space *space)
{
	char path[PATH_MAX];
	Stamp next;

	/* PostgreSQL leaves the link of a new tablespace to the replay. */
	if (space->own[0] == '\0' || space->stamp.open)
		(void) ha_files_sync_directory(space->links, HA_FILE_WARN);

	/* The volume may not get ahead of what is durable in `base`: the process before may have ended before its flush. */
	if (space->recorded ? !ha_files_sync_directory(space->base, HA_FAULT_IGNORED) : !record_new(space, true))
		return;
	next = (Stamp){.copy = space->stamp.copy, .number = space->stamp.number + 1};

	/* A new name needs no room on a volume that is full. */
	if (!path_of(path, space->volume, space, next) ||
		(space->own[0] != '\0' ? rename(space->own, path) != 0 : mkdir(path, 0700) != 0 && errno != EEXIST) ||
		!ha_files_sync_directory(space->volume, HA_FAULT_IGNORED) || !record(space, next))
		return;
	remove_others(space->base, space);
	remove_others(space->volume, space);
	if (ha_files_path(path, space->volume, HA_STAMPS_ACCEPT) && remove(path) == 0)
		(void) ha_files_sync_directory(space->volume, HA_FILE_WARN);
}

/*
 * The stamps in `base` that have no link. An open one is of a tablespace that was dropped. False for any other: the
 * server would look whole without that tablespace.
 */
static bool
keep_lonely(const Space *any, HaStampsWork work, HaFault *fault)
{
	char name[NAME_SIZE] = "";
	char link[PATH_MAX];
	char path[PATH_MAX];
	char hint[sizeof(fault->hint)];
	struct stat about;

	while (next_entry(any->base, PREFIX, name) && name[0] != '\0')
	{
		if (!link_of(link, any, name) || lstat(link, &about) == 0 || errno != ENOENT ||
			!ha_files_path(path, any->base, name))
			continue;
		if (strstr(name, OPEN) == NULL && work != HA_STAMPS_TAKE)
		{
			snprintf(hint, sizeof(hint), "recreate the link; if the tablespace was dropped, remove base/%s", name);
			return ha_fault(fault, hint, "the link \"%s\" to a tablespace is missing", link);
		}
		if (work >= HA_STAMPS_TAKE)
			(void) rmdir(path);
	}
	return true;
}

/* ---- All tablespaces ---- */

/* A tablespace can be dropped without its volume. */
static void
open_blank(Space *space)
{
	char name[NAME_SIZE] = "";

	space->recorded = next_entry(space->base, space->prefix, name) && name[0] != '\0' &&
		parse(space, name, &space->stamp);
	if (space->recorded)
		(void) record(space, (Stamp){space->stamp.copy, space->stamp.number, true});
}

static bool
keep_one(Space *space, HaStampsWork work, HaFault *fault)
{
	Verdict verdict = judge(space);

	if (verdict == WRONG && work == HA_STAMPS_TAKE)
		verdict = UNSTAMPED;
	if (verdict == WRONG)
	{
		if (work >= HA_STAMPS_FILL)
			(void) record_new(space, false);
		return ha_fault(
			fault,
			"run pg_haops rejoin --clone; or mount the correct volume, but only if the server has not run with the "
			"wrong volume; to accept the mounted volume although rows may be missing, create the subdirectory "
			"\"" HA_STAMPS_ACCEPT "\" in that tablespace directory",
			"tablespace directory \"%s\" is on a wrong or outdated volume: it does not match the data directory",
			space->volume);
	}
	if (work == HA_STAMPS_OPEN && space->recorded && !space->stamp.open)
		(void) record(space, (Stamp){space->stamp.copy, space->stamp.number, true});
	else if (verdict == UNSTAMPED ? work >= HA_STAMPS_FILL : verdict == RIGHT && work == HA_STAMPS_RENEW)
		advance(space);
	return true;
}

bool
ha_stamps_keep(const char *directory, int major, HaStampsWork work, HaFault *fault)
{
	Space common = {.recorded = false};
	char path[PATH_MAX];
	char version[16];
	char oid[NAME_SIZE] = "";
	bool right = true;

	if (!ha_files_path(common.base, directory, "base") || !ha_files_path(common.links, directory, "pg_tblspc"))
		return true;
	snprintf(version, sizeof(version), "PG_%d_", major);
	while (next_entry(common.links, "", oid) && oid[0] != '\0')
	{
		Space space = common;
		char name[NAME_SIZE] = "";

		snprintf(space.prefix, sizeof(space.prefix), PREFIX "%.10s.", oid);
		if (strspn(oid, "0123456789") != strlen(oid) || !ha_files_path(path, common.links, oid))
			continue;
		if (next_entry(path, version, name) && name[0] != '\0' && ha_files_path(space.volume, path, name))
			right = keep_one(&space, work, fault) && right;
		else if (work == HA_STAMPS_OPEN)
			open_blank(&space);
	}
	return right && keep_lonely(&common, work, fault);
}
