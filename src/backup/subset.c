/*
 * subset.c: see subset.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/subset.h"
#include "common/files.h"
#include "common/path.h"

/* A smaller file is copied faster than a restore is repeated for it. */
#define HOLE_BYTES_MIN ((uint64_t) 1 << 20)

/* Each hole is an argument of pg_verifybackup. */
#define HOLES_MAX 16384

/* A byte of WAL takes as long to replay as about so many take to copy. */
#define REPLAY_FACTOR 4

/* This is FirstNormalObjectId. A catalog has a lower number until it is rewritten. */
#define FIRST_USER_NUMBER 16384

#define DIGITS "0123456789"
#define MAP_ENTRIES_MAX 62

/* This is the start of a pg_filenode.map. */
typedef struct RelationMap
{
	uint32_t magic;
	uint32_t count;
	struct
	{
		uint32_t oid;
		uint32_t number;
	} entry[MAP_ENTRIES_MAX];
} RelationMap;

/* ---- Numbers ---- */

/* The name of a main fork is its number, and maybe a dot and its segment. This function returns 0 for other names. */
static uint32_t
number_of(const char *name)
{
	const char *rest = name + strspn(name, DIGITS);

	if (*rest == '.')
		rest += 1 + strspn(rest + 1, DIGITS);
	if (*rest != '\0')
		return 0;
	return (uint32_t) strtoul(name, NULL, 10);
}

static bool
has_number(const json_t *set, uint32_t number)
{
	return json_object_get(set, ha_path("%" PRIu32, number).text) != NULL;
}

static void
add_number(json_t **set, uint32_t number)
{
	if (*set == NULL)
		*set = json_pack("{}");
	(void) json_object_set_new(*set, ha_path("%" PRIu32, number).text, json_true());
}

void
ha_subset_want(HaSubset *subset, uint32_t number)
{
	if (number < FIRST_USER_NUMBER)
		return;
	add_number(&subset->wanted, number);
	subset->is_short |= has_number(subset->left_out, number);
}

void
ha_subset_want_lines(HaSubset *subset, const char *text)
{
	for (char *end;; text = end)
	{
		uint32_t number = (uint32_t) strtoul(text, &end, 10);

		if (end == text)
			return;
		ha_subset_want(subset, number);
	}
}

static void
want_mapped(HaSubset *subset, const char *data, const char *pattern)
{
	glob_t maps = {0};

	(void) ha_files_glob(data, pattern, 0, &maps);
	for (size_t i = 0; i < maps.gl_pathc; i++)
	{
		FILE *file = fopen(maps.gl_pathv[i], "re");
		RelationMap map = {0};

		if (file == NULL)
			continue;
		if (fread(&map, sizeof(map), 1, file) != 1)
			map.count = 0;
		(void) fclose(file);
		for (uint32_t entry = 0; entry < map.count && entry < MAP_ENTRIES_MAX; entry++)
			ha_subset_want(subset, map.entry[entry].number);
	}
	globfree(&maps);
}

void
ha_subset_want_mapped_catalogs(HaSubset *subset, const char *data)
{
	want_mapped(subset, data, "base/*/pg_filenode.map");
	want_mapped(subset, data, "pg_tblspc/*/*/*/pg_filenode.map");
}

/* ---- Choosing ---- */

bool
ha_subset_may_leave_out(const char *path, uint64_t bytes)
{
	bool is_in_database = strncmp(path, "base/", strlen("base/")) == 0 ||
		strncmp(path, "pg_tblspc/", strlen("pg_tblspc/")) == 0;

	return is_in_database && strstr(path, "..") == NULL && bytes >= HOLE_BYTES_MIN &&
		number_of(basename(path)) >= FIRST_USER_NUMBER;
}

void
ha_subset_offer(HaSubset *subset, const HaSubsetFile *file)
{
	json_t *hole = NULL;

	if (ha_subset_may_leave_out(file->path, file->bytes) &&
		!has_number(subset->wanted, number_of(basename(file->path))))
		hole = json_pack("{s:o, s:I, s:I}", "place", json_string_nocheck(file->place), "bytes",
						 (json_int_t) file->bytes, "modified_s", (json_int_t) file->modified_s);
	if (hole == NULL || json_object_set_new(subset->holes, file->path, hole) != 0)
		subset->kept_bytes += file->bytes;
}

static uint64_t
bytes_of(const json_t *hole)
{
	return (uint64_t) json_integer_value(json_object_get(hole, "bytes"));
}

static void
keep_smallest(HaSubset *subset)
{
	for (uint64_t limit = 2 * HOLE_BYTES_MIN; json_object_size(subset->holes) > HOLES_MAX; limit *= 2)
	{
		const char *path;
		json_t *hole;
		void *next;

		json_object_foreach_safe(subset->holes, next, path, hole)
		{
			if (bytes_of(hole) >= limit || json_object_size(subset->holes) == HOLES_MAX)
				continue;
			subset->kept_bytes += bytes_of(hole);
			(void) json_object_del(subset->holes, path);
		}
	}
}

static void
forget_attempt(HaSubset *subset)
{
	json_decref(subset->holes);
	json_decref(subset->left_out);
	*subset = (HaSubset){subset->wanted};
}

void
ha_subset_begin(HaSubset *subset)
{
	forget_attempt(subset);
	subset->holes = json_pack("{}");
}

/* If no file is known to be wanted, a second attempt is likely, which replays the WAL again. */
bool
ha_subset_choose(HaSubset *subset, uint64_t wal_bytes)
{
	const char *path;
	json_t *hole;

	keep_smallest(subset);
	json_object_foreach(subset->holes, path, hole)
	{
		add_number(&subset->left_out, number_of(basename(path)));
		subset->hole_bytes += bytes_of(hole);
	}
	if (subset->wanted == NULL)
		return subset->hole_bytes > subset->kept_bytes + REPLAY_FACTOR * wal_bytes;
	return subset->hole_bytes > subset->kept_bytes;
}

void
ha_subset_free(HaSubset *subset)
{
	forget_attempt(subset);
	json_decref(subset->wanted);
	subset->wanted = NULL;
}

/* ---- Holes ---- */

[[nodiscard]] static bool
make_hole(const json_t *hole, HaFault *fault)
{
	const char *place = json_string_value(json_object_get(hole, "place"));
	struct timespec modified = {json_integer_value(json_object_get(hole, "modified_s"))};
	HaPath folder = ha_path("%.*s", (int) (basename(place) - place - 1), place);
	bool is_made;
	int file;

	if (!ha_files_make_directory(folder.text, 0700, fault))
		return false;
	file = open(place, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (file < 0)
		return ha_file_fault(fault, HA_FILE_WRITE, place);
	is_made = (ftruncate(file, (off_t) bytes_of(hole)) == 0 &&
			   futimens(file, (struct timespec[]){modified, modified}) == 0) ||
		ha_file_fault(fault, HA_FILE_WRITE, place);
	close(file);
	return is_made;
}

bool
ha_subset_make_holes(const HaSubset *subset, HaFault *fault)
{
	const char *path;
	json_t *hole;

	json_object_foreach(subset->holes, path, hole)
	{
		if (!make_hole(hole, fault))
			return false;
	}
	return true;
}

/* The restored server is not trusted and may be running, so no link is followed. */
[[nodiscard]] static bool
remove_below(const HaSubset *subset, int parent, const char *name)
{
	int descriptor = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *folder = fdopendir(descriptor);
	bool ok = folder != NULL;

	for (const struct dirent *entry; ok && (entry = readdir(folder)) != NULL;)
	{
		struct stat about;

		if (entry->d_name[0] == '.' || fstatat(descriptor, entry->d_name, &about, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISDIR(about.st_mode))
			ok = remove_below(subset, descriptor, entry->d_name);
		else if (has_number(subset->left_out, number_of(entry->d_name)))
			ok = unlinkat(descriptor, entry->d_name, 0) == 0;
	}
	if (folder != NULL)
		closedir(folder);
	return ok;
}

bool
ha_subset_remove_holes(const HaSubset *subset, const char *folder, HaFault *fault)
{
	return !ha_files_exists(folder) || remove_below(subset, AT_FDCWD, folder) ||
		ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, folder);
}
