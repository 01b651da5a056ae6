/*
 * places.c: see places.h.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "drive/places.h"
#include "io/files.h"

#define WAL "pg_wal"
#define SPACES "pg_tblspc"
#define NEW "haops_new"
#define OLD "haops_old"

/* Is called for each place: `link` is what leads there, `place` where it lies. */
typedef bool (*Act)(const char *link, const char *place, void *self);

static bool
failed(const char *path, HaFault *fault)
{
	return ha_fault(fault, NULL, "\"%s\" can't be exchanged: %s", path, strerror(errno));
}

/* Without the folder of a copy that has not come in yet. */
static bool
read_place(const char *link, char place[PATH_MAX])
{
	char *name;

	if (realpath(link, place) == NULL)
	{
		ssize_t length = readlink(link, place, PATH_MAX - 1); /* the folder is gone already */

		if (length <= 0)
			return false;
		place[length] = '\0';
	}
	name = strrchr(place, '/');
	if (name != NULL && name != place && strcmp(name + 1, NEW) == 0)
		*name = '\0';
	return true;
}

static bool
for_each(const char *directory, Act act, void *self, HaFault *fault)
{
	char path[PATH_MAX];
	char link[PATH_MAX];
	char place[PATH_MAX];
	DIR *dir;
	struct dirent *entry;
	bool ok = true;

	if (ha_files_path(path, directory, WAL) && ha_files_is_apart(path))
		ok = (read_place(path, place) && act(path, place, self)) || failed(path, fault);
	dir = ok && ha_files_path(path, directory, SPACES) ? opendir(path) : NULL;
	while (ok && dir != NULL && (entry = readdir(dir)) != NULL)
	{
		if (entry->d_name[0] != '.' && ha_files_path(link, path, entry->d_name) && ha_files_is_apart(link))
			ok = (read_place(link, place) && act(link, place, self)) || failed(link, fault);
	}
	if (dir != NULL)
		closedir(dir);
	return ok;
}

/* ---- For the copy ---- */

static bool
is_wal(const char *link)
{
	const char *name = strrchr(link, '/');

	return name != NULL && strcmp(name + 1, WAL) == 0;
}

/* Keeps the place in `shared` when several versions have their folders there. */
static bool
count_versions(const char *link, const char *place, void *shared)
{
	DIR *dir = is_wal(link) ? NULL : opendir(place);
	const struct dirent *entry;
	int count = 0;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
		count += strncmp(entry->d_name, "PG_", 3) == 0;
	if (dir != NULL)
		closedir(dir);
	if (count > 1)
		snprintf(shared, PATH_MAX, "%s", place);
	return true;
}

bool
ha_places_are_own(const char *directory, HaFault *fault)
{
	char shared[PATH_MAX] = "";

	return for_each(directory, count_versions, shared, fault) &&
		(shared[0] == '\0' ||
		 ha_fault(fault, NULL, "another version of PostgreSQL has data in \"%s\", which would be lost: move it away",
				  shared));
}

/* pg_basebackup wants an equals sign escaped. */
static void
append_escaped(char *text, size_t size, const char *path)
{
	size_t used = strlen(text);

	for (; *path != '\0' && used + 2 < size; path++)
	{
		if (*path == '=')
			text[used++] = '\\';
		text[used++] = *path;
	}
	text[used] = '\0';
}

static bool
map(const char *link, const char *place, void *self)
{
	HaClone *clone = self;
	char text[2 * PATH_MAX + 32] = "";

	if (is_wal(link) && clone->wal != NULL)
		return true;
	if (is_wal(link))
	{
		snprintf(text, sizeof(text), "%s/" NEW, place);
		clone->wal = strdup(text);
		return clone->wal != NULL;
	}
	if (clone->mapping_count == HA_CLONE_MAPPINGS_MAX)
	{
		errno = ENOSPC;
		return false;
	}
	append_escaped(text, sizeof(text), place);
	strncat(text, "=", 2);
	append_escaped(text, sizeof(text), place);
	strncat(text, "/" NEW, sizeof(text) - strlen(text) - 1);
	clone->mapping[clone->mapping_count] = strdup(text);
	return clone->mapping[clone->mapping_count] != NULL && ++clone->mapping_count > 0;
}

bool
ha_places_map(const char *directory, HaClone *clone, HaFault *fault)
{
	return ha_places_are_own(directory, fault) && for_each(directory, map, clone, fault);
}

void
ha_places_forget(HaClone *clone)
{
	while (clone->mapping_count > 0)
		free((void *) (uintptr_t) clone->mapping[--clone->mapping_count]);
	free((void *) (uintptr_t) clone->wal);
	clone->wal = NULL;
}

/* ---- Changing places ---- */

/* A mounted folder also holds what belongs to the file system. */
static bool
belongs(const char *link, const char *name)
{
	return is_wal(link) ?
		name[0] != '.' && strcmp(name, NEW) != 0 && strcmp(name, OLD) != 0 && strcmp(name, "lost+found") != 0 :
		strncmp(name, "PG_", 3) == 0;
}

static bool
move_all(const char *link, const char *from, const char *to)
{
	char source[PATH_MAX];
	char target[PATH_MAX];
	DIR *dir = opendir(from);
	struct dirent *entry;
	bool ok = dir != NULL;

	while (ok && (entry = readdir(dir)) != NULL)
	{
		if (belongs(link, entry->d_name))
			ok = ha_files_path(source, from, entry->d_name) && ha_files_path(target, to, entry->d_name) &&
				rename(source, target) == 0;
	}
	if (dir != NULL)
		closedir(dir);
	return ok && ha_files_sync_directory(from) && ha_files_sync_directory(to);
}

static bool
out(const char *link, const char *place, void *self)
{
	char old[PATH_MAX];

	(void) self;
	return ha_files_path(old, place, OLD) && ha_files_make_directory(old, 0700) && move_all(link, place, old);
}

bool
ha_places_out(const char *directory, HaFault *fault)
{
	return for_each(directory, out, NULL, fault);
}

/* A link is replaced in one step. */
static bool
lead_to(const char *link, const char *place)
{
	char between[PATH_MAX];

	return snprintf(between, sizeof(between), "%s.new", link) < (int) sizeof(between) &&
		(unlink(between) == 0 || errno == ENOENT) && symlink(place, between) == 0 && rename(between, link) == 0;
}

static bool
in(const char *link, const char *place, void *self)
{
	char new[PATH_MAX];

	(void) self;
	if (!ha_files_path(new, place, NEW))
		return false;
	if (ha_files_exists(new) && (!move_all(link, new, place) || !ha_files_remove_tree(new)))
		return false;
	return lead_to(link, place);
}

bool
ha_places_in(const char *directory, HaFault *fault)
{
	return for_each(directory, in, NULL, fault);
}

static bool
clear(const char *link, const char *place, void *self)
{
	char path[PATH_MAX];

	(void) link;
	(void) self;
	return ha_files_path(path, place, OLD) && ha_files_remove_tree(path) && ha_files_path(path, place, NEW) &&
		ha_files_remove_tree(path);
}

bool
ha_places_clear(const char *directory, HaFault *fault)
{
	return for_each(directory, clear, NULL, fault);
}
