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

#include "rejoin/clone/places.h"
#include "member/stamps.h"
#include "common/files.h"
#include "common/path.h"
#include "common/private.h"

#define WAL "pg_wal"
#define SPACES "pg_tblspc"
#define NEW "haops_new"
#define OLD "haops_old"
#define REWIND "haops_rewind"
#define WAL_NAME_DIGITS 24

/* Is called for each place: `link` is what leads there, `place` where it lies. */
typedef bool (*Act)(const char *link, const char *place, void *self, HaFault *fault);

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
	if (name != NULL && name != place && (strcmp(name + 1, NEW) == 0 || strcmp(name + 1, REWIND) == 0))
		*name = '\0';
	return true;
}

[[nodiscard]] static bool
visit(const char *link, Act act, void *self, HaFault *fault)
{
	char place[PATH_MAX];

	if ((read_place(link, place) || ha_file_fault(fault, HA_FILE_ACCESS, link)) && act(link, place, self, fault))
		return true;
	return ha_fault_prefix(fault, "could not replace the contents of \"%s\": ", link);
}

static bool
for_each(const char *directory, Act act, void *self, HaFault *fault)
{
	char path[PATH_MAX];
	char link[PATH_MAX];
	DIR *dir;
	struct dirent *entry;
	bool ok = true;

	if (ha_files_path(path, directory, WAL) && ha_files_is_apart(path))
		ok = visit(path, act, self, fault);
	dir = ok && ha_files_path(path, directory, SPACES) ? opendir(path) : NULL;
	while (ok && dir != NULL && (entry = readdir(dir)) != NULL)
	{
		if (entry->d_name[0] != '.' && ha_files_path(link, path, entry->d_name) && ha_files_is_apart(link))
			ok = visit(link, act, self, fault);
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

/* How many versions of PostgreSQL have their folders there. */
static int
count_versions(const char *place)
{
	DIR *dir = opendir(place);
	const struct dirent *entry;
	int count = 0;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
		count += strncmp(entry->d_name, "PG_", 3) == 0;
	if (dir != NULL)
		closedir(dir);
	return count;
}

static bool
find_shared(const char *link, const char *place, void *shared, HaFault *)
{
	if (!is_wal(link) && count_versions(place) > 1)
		snprintf(shared, PATH_MAX, "%s", place);
	return true;
}

bool
ha_places_are_own(const char *directory, HaFault *fault)
{
	char shared[PATH_MAX] = "";

	return for_each(directory, find_shared, shared, fault) &&
		(shared[0] == '\0' ||
		 ha_fault(fault, NULL,
				  "\"%s\" contains data of another PostgreSQL version, which would be lost; move that "
				  "data elsewhere",
				  shared));
}

static bool
find_blank(const char *link, const char *place, void *blank, HaFault *)
{
	char new[PATH_MAX];

	if (!is_wal(link) && count_versions(place) == 0 && !(ha_files_path(new, place, NEW) && count_versions(new) > 0))
		snprintf(blank, PATH_MAX, "%s", place);
	return true;
}

bool
ha_places_are_there(const char *directory, HaFault *fault)
{
	char blank[PATH_MAX] = "";

	return for_each(directory, find_blank, blank, fault) &&
		(blank[0] == '\0' ||
		 ha_fault(fault,
				  "mount the tablespace's volume; if the volume is permanently lost, run pg_haops rejoin "
				  "--clone",
				  "the tablespace in \"%s\" is missing", blank));
}

[[nodiscard]] static bool
drop_if_new(const char *link, const char *place, void *since, HaFault *fault)
{
	char blank[PATH_MAX] = "";
	struct stat about;

	find_blank(link, place, blank, fault);
	return blank[0] == '\0' || lstat(link, &about) != 0 || about.st_mtime < *(const time_t *) since ||
		unlink(link) == 0 || ha_file_fault(fault, HA_FILE_REMOVE, link);
}

void
ha_places_drop_new(const char *directory, time_t since)
{
	(void) for_each(directory, drop_if_new, &since, HA_FAULT_IGNORED);
}

[[nodiscard]] static bool
drop_if_unlisted(const char *link, const char *place, void *self, HaFault *fault)
{
	const HaClone *clone = self;
	time_t ever = 0;

	for (int i = 0; i < clone->tablespace_count; i++)
	{
		if (strtoul(strrchr(link, '/') + 1, NULL, 10) == clone->tablespace[i].oid)
			return true;
	}
	return drop_if_new(link, place, &ever, fault);
}

bool
ha_places_settle_copy(HaClone *clone, HaFault *fault)
{
	struct stat about;

	/* pg_basebackup leaves the mode of a directory that was there, and PostgreSQL takes only two. */
	if (stat(clone->target, &about) == 0 && (about.st_mode & S_IRWXO) != 0)
		(void) chmod(clone->target, 0700);
	return for_each(clone->target, drop_if_unlisted, clone, fault) && ha_places_are_there(clone->target, fault) &&
		ha_stamps_keep(clone->target, clone->major, HA_STAMPS_FILL, fault);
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

[[nodiscard]] static bool
map_wal(const char *link, const char *place, void *self, HaFault *fault)
{
	HaClone *clone = self;
	char path[PATH_MAX];

	if (!is_wal(link) || clone->wal != NULL)
		return true;
	if (!ha_files_path(path, place, NEW))
		return ha_file_fault(fault, HA_FILE_ACCESS, place);
	clone->wal = strdup(path);
	return clone->wal != NULL || ha_fault(fault, NULL, "out of memory");
}

typedef struct Mapping
{
	const char *data; /* one of the two has the links */
	const char *work;
	uint32_t oid;		  /* of the leader's tablespace at hand */
	char place[PATH_MAX]; /* where it is to lie */
	bool own;			  /* this member has a tablespace there, which will make room */
} Mapping;

static bool
find_by_oid(const char *link, const char *place, void *self, HaFault *)
{
	Mapping *mapping = self;

	if (strtoul(strrchr(link, '/') + 1, NULL, 10) == mapping->oid)
		snprintf(mapping->place, PATH_MAX, "%s", place);
	return true;
}

static bool
find_by_place(const char *link, const char *place, void *self, HaFault *)
{
	Mapping *mapping = self;

	mapping->own = mapping->own || (!is_wal(link) && strcmp(place, mapping->place) == 0);
	return true;
}

static bool
for_each_own(Act act, Mapping *mapping, HaFault *fault)
{
	return for_each(mapping->data, act, mapping, fault) && for_each(mapping->work, act, mapping, fault);
}

/* To where this member has it, under whatever path; a new one to where the leader has it. */
static bool
map_tablespace(const char *data, const char *work, HaClone *clone, const HaCloneTablespace *tablespace, HaFault *fault)
{
	Mapping mapping = {.data = data, .work = work, .oid = tablespace->oid};
	char text[4 * PATH_MAX] = "";
	char new[PATH_MAX];
	char hint[sizeof(fault->hint)];
	size_t equals;

	if (tablespace->location == NULL)
		return true;
	if (realpath(tablespace->location, mapping.place) == NULL)
		snprintf(mapping.place, PATH_MAX, "%s", tablespace->location);
	if (!for_each_own(find_by_oid, &mapping, fault) || !for_each_own(find_by_place, &mapping, fault))
		return false;
	append_escaped(text, sizeof(text), tablespace->location);
	equals = strlen(text);
	strncat(text, "=", 2);
	if (!ha_files_path(new, mapping.place, NEW))
		return ha_file_fault(fault, HA_FILE_ACCESS, mapping.place);
	append_escaped(text, sizeof(text), new);
	for (int i = 0; i < clone->mapping_count; i++)
		mapping.own = mapping.own && strcmp(strrchr(clone->mapping[i], '='), text + equals) != 0;
	snprintf(hint, sizeof(hint),
			 "empty that directory, or choose another location by creating the link pg_tblspc/%u in "
			 "the data directory",
			 tablespace->oid);
	if (!mapping.own && count_versions(mapping.place) > 0)
		return ha_fault(fault, hint,
						"cannot copy a tablespace of the leader to \"%s\": the directory contains another "
						"tablespace",
						mapping.place);

	if (!ha_private_claim_if_there(mapping.place, fault))
		return false;

	/* A copy that was cut off has left no link to it: pg_basebackup makes those last. */
	if (!ha_files_remove_tree(new, fault))
		return false;
	clone->mapping[clone->mapping_count] = strdup(text);
	if (clone->mapping[clone->mapping_count] == NULL)
		return ha_fault(fault, NULL, "out of memory");
	clone->mapping_count++;
	return true;
}

bool
ha_places_map(const char *data, const char *work, HaClone *clone, HaFault *fault)
{
	bool ok = ha_places_are_own(data, fault) && ha_places_are_own(work, fault) &&
		for_each(data, map_wal, clone, fault) && for_each(work, map_wal, clone, fault);

	if (ok && clone->wal != NULL)
	{
		char place[PATH_MAX];

		snprintf(place, sizeof(place), "%.*s", (int) (strrchr(clone->wal, '/') - clone->wal), clone->wal);
		ok = ha_private_claim_if_there(place, fault);
	}
	for (int i = 0; ok && i < clone->tablespace_count; i++)
		ok = map_tablespace(data, work, clone, &clone->tablespace[i], fault);
	return ok;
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

/* A folder may also hold what belongs to the file system, or to people. */
static bool
belongs(const char *link, const char *name)
{
	static const char *const in_wal[] = {"archive_status", "summaries", "xlogtemp.", "RECOVERY", "pgsql_tmp"};
	size_t digits = strspn(name, "0123456789ABCDEF");
	bool own = digits == WAL_NAME_DIGITS || strncmp(name + digits, ".history", strlen(".history")) == 0;

	if (!is_wal(link))
		return strncmp(name, "PG_", 3) == 0;
	for (size_t i = 0; i < sizeof(in_wal) / sizeof(in_wal[0]); i++)
		own = own || strncmp(name, in_wal[i], strlen(in_wal[i])) == 0;
	return own;
}

[[nodiscard]] static bool
move_all(const char *link, const char *from, const char *to, HaFault *fault)
{
	DIR *dir = opendir(from);
	struct dirent *entry;
	bool ok = dir != NULL || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, from);

	while (ok && (entry = readdir(dir)) != NULL)
	{
		if (belongs(link, entry->d_name))
			ok = ha_files_rename(ha_path("%s/%s", from, entry->d_name).text, ha_path("%s/%s", to, entry->d_name).text,
								 fault);
	}
	if (dir != NULL)
		closedir(dir);
	return ok && ha_files_sync_directory(from, fault) && ha_files_sync_directory(to, fault);
}

[[nodiscard]] static bool
out(const char *link, const char *place, void *self, HaFault *fault)
{
	HaPath old = ha_path("%s/" OLD, place);

	(void) self;
	return ha_files_make_directory(old.text, 0700, fault) && move_all(link, place, old.text, fault);
}

bool
ha_places_out(const char *directory, HaFault *fault)
{
	return for_each(directory, out, NULL, fault);
}

/* A link is replaced in one step. */
[[nodiscard]] static bool
lead_to(const char *link, const char *place, HaFault *fault)
{
	HaPath between = ha_path("%s.new", link);

	if ((unlink(between.text) != 0 && errno != ENOENT) || symlink(place, between.text) != 0)
		return ha_file_fault(fault, HA_FILE_LINK, between.text);
	return ha_files_rename(between.text, link, fault);
}

[[nodiscard]] static bool
in(const char *link, const char *place, void *self, HaFault *fault)
{
	char new[PATH_MAX];

	(void) self;
	if (!ha_files_path(new, place, NEW))
		return ha_file_fault(fault, HA_FILE_ACCESS, place);
	if (ha_files_exists(new) && (!move_all(link, new, place, fault) || !ha_files_remove_tree(new, fault)))
		return false;
	return lead_to(link, place, fault);
}

bool
ha_places_in(const char *directory, HaFault *fault)
{
	return for_each(directory, in, NULL, fault);
}

[[nodiscard]] static bool
clear(const char *link, const char *place, void *self, HaFault *fault)
{
	(void) link;
	(void) self;
	return ha_files_remove_tree(ha_path("%s/" OLD, place).text, fault) &&
		ha_files_remove_tree(ha_path("%s/" NEW, place).text, fault);
}

bool
ha_places_clear(const char *directory, HaFault *fault)
{
	return for_each(directory, clear, NULL, fault);
}

/* ---- During pg_rewind ---- */

static bool
has_foreign_files(const char *link, const char *place)
{
	DIR *dir = opendir(place);
	const struct dirent *entry;
	bool found = false;

	while (!found && dir != NULL && (entry = readdir(dir)) != NULL)
		found = strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 && !belongs(link, entry->d_name);
	if (dir != NULL)
		closedir(dir);
	return found;
}

/* The text of the link without the folder for pg_rewind. It may differ from the place, and PostgreSQL shows it. */
[[nodiscard]] static bool
read_link(const char *link, char text[PATH_MAX], HaFault *fault)
{
	ssize_t length = readlink(link, text, PATH_MAX - 1);
	char *name;

	text[length > 0 ? length : 0] = '\0';
	name = strrchr(text, '/');
	if (name != NULL && strcmp(name + 1, REWIND) == 0)
		*name = '\0';
	return length > 0 || ha_file_fault(fault, HA_FILE_ACCESS, link);
}

[[nodiscard]] static bool
isolate(const char *link, const char *place, void *self, HaFault *fault)
{
	HaPath folder = ha_path("%s/" REWIND, place);
	char text[PATH_MAX];

	(void) self;
	return !has_foreign_files(link, place) ||
		(read_link(link, text, fault) && ha_files_make_directory(folder.text, 0700, fault) &&
		 move_all(link, place, folder.text, fault) && lead_to(link, ha_path("%s/" REWIND, text).text, fault));
}

bool
ha_places_isolate(const char *directory, HaFault *fault)
{
	return for_each(directory, isolate, NULL, fault);
}

/* The link must be durable before its old target goes. */
[[nodiscard]] static bool
end_isolation(const char *link, const char *place, void *self, HaFault *fault)
{
	char folder[PATH_MAX];
	char text[PATH_MAX];

	(void) self;
	if (!ha_files_path(folder, place, REWIND))
		return ha_file_fault(fault, HA_FILE_ACCESS, place);
	return !ha_files_exists(folder) ||
		(read_link(link, text, fault) && move_all(link, folder, place, fault) && lead_to(link, text, fault) &&
		 ha_files_sync_directory(ha_path("%.*s", (int) (strrchr(link, '/') - link), link).text, fault) &&
		 ha_files_remove_tree(folder, fault));
}

bool
ha_places_end_isolation(const char *directory, HaFault *fault)
{
	return for_each(directory, end_isolation, NULL, fault);
}
