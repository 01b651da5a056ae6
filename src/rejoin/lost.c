/*
 * lost.c: see lost.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rejoin/lost.h"
#include "pgtools/waldump.h"
#include "common/files.h"
#include "pgtools/pure/wal_reader.h"

#define FOLDER "lost"
#define WHOLE_MAX 2
#define NO_COMMITS ".no_commits"		 /* marks a folder that nobody will miss */
#define MARKED_XIDS_MAX 4096			 /* So many marked transactions can commit at the same time. */
#define MARK_DISTANCE_BYTES (256 * 1024) /* Others write at most about so much between a mark and its commit. */
#define KEEP_BYTES_MAX ((uint64_t) 2 * 1024 * 1024 * 1024)
#define SPARE_BYTES ((uint64_t) 256 * 1024 * 1024) /* that stay free on the disk */

static bool
is_history(const char *name)
{
	return strlen(name) == 16 && strspn(name, "0123456789ABCDEF") == 8 && strcmp(name + 8, ".history") == 0;
}

/* Segments and histories that are to be kept. */
static bool
wanted(const HaLost *lost, const char *name)
{
	HaTli tli;
	HaLsn start;

	if (is_history(name))
		return true;
	return ha_pgdata_segment(name, lost->segment_bytes, &tli, &start) && tli <= lost->tli &&
		start + lost->segment_bytes > lost->checkpoint && start <= lost->end;
}

/* Calls `each` for each wanted file of the directory (all files when `lost` is NULL). */
[[nodiscard]] static bool
for_each(const HaLost *lost, const char *directory, bool (*each)(void *self, const char *name, HaFault *fault),
		 void *self, HaFault *fault)
{
	DIR *dir = opendir(directory);
	struct dirent *entry;
	bool ok = true;

	if (dir == NULL)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, directory);
	while (ok && (entry = readdir(dir)) != NULL)
	{
		if (entry->d_name[0] != '.' && (lost == NULL || wanted(lost, entry->d_name)))
			ok = each(self, entry->d_name, fault);
	}
	closedir(dir);
	return ok;
}

typedef struct Copying
{
	const char *from;
	const char *to;
	uint64_t bytes; /* counted */
} Copying;

static bool
count_one(void *self, const char *name, HaFault *)
{
	Copying *copying = self;
	char path[PATH_MAX];
	struct stat about;

	if (ha_files_path(path, copying->from, name) && stat(path, &about) == 0)
		copying->bytes += (uint64_t) about.st_size;
	return true;
}

[[nodiscard]] static bool
copy_one(void *self, const char *name, HaFault *fault)
{
	Copying *copying = self;

	if (strcmp(name, HA_LOST_ROWS_FILE) == 0)
		return true;
	return ha_files_remove(copying->to, name, fault) &&
		ha_files_copy(ha_path("%s/%s", copying->from, name).text, ha_path("%s/%s", copying->to, name).text, fault);
}

bool
ha_lost_keep(HaLost *lost, const char *data, HaFault *fault)
{
	char from[PATH_MAX];
	char folder[PATH_MAX];
	char to[PATH_MAX];
	char name[HA_LOST_NAME_SIZE];
	Copying copying = {from, to, 0};

	lost->name[0] = '\0';
	snprintf(name, sizeof(name), "%u-%08X%08X", lost->tli, (unsigned) (lost->fork >> 32), (unsigned) lost->fork);
	if (!ha_files_path(from, data, "pg_wal") || !ha_files_path(folder, lost->state, FOLDER) ||
		!ha_files_path(to, folder, name))
		return ha_fault(fault, NULL, "the path of the state directory is too long");
	(void) for_each(lost, from, count_one, &copying, HA_FAULT_IGNORED);
	if ((copying.bytes > KEEP_BYTES_MAX && !lost->needed) || copying.bytes + SPARE_BYTES > ha_files_space(lost->state))
		return !lost->needed ||
			ha_fault(fault, NULL,
					 "not enough disk space to save the discarded commits: %llu MB must be free; a manual rejoin "
					 "or clone would lose these commits",
					 (unsigned long long) ((copying.bytes + SPARE_BYTES) >> 20));
	if (!ha_files_remove_tree(to, fault) || !ha_files_make_directory(to, 0700, fault) ||
		!for_each(lost, from, copy_one, &copying, fault) ||
		(lost->commits == 0 && !ha_files_write_line(to, NO_COMMITS, "", fault)) ||
		!ha_files_sync_directory(to, fault) || !ha_files_sync_directory(folder, fault))
		return ha_fault_prefix(fault, "could not save the diverged WAL in \"%s\": ", to);
	memcpy(lost->name, name, sizeof(name));
	return true;
}

[[nodiscard]] static bool
copy_missing(void *self, const char *name, HaFault *fault)
{
	char to[PATH_MAX];

	return (ha_files_path(to, ((Copying *) self)->to, name) && ha_files_exists(to)) || is_history(name) ||
		copy_one(self, name, fault);
}

/* All files, or those that are `missing` of these. */
static bool
put_back(const char *state, const char *name, const char *directory, const HaLost *missing, HaFault *fault)
{
	HaPath from = ha_path("%s/" FOLDER "/%s", state, name);
	HaPath to = ha_path("%s/pg_wal", directory);
	Copying copying = {from.text, to.text, 0};

	if (to.text[0] == '\0')
		return ha_fault(fault, NULL, "path \"%s\" is too long", directory);
	if (for_each(missing, from.text, missing != NULL ? copy_missing : copy_one, &copying, fault) &&
		ha_files_sync_directory(to.text, fault))
		return true;
	return ha_fault_prefix(fault, "could not restore the WAL saved in \"%s\": ", from.text);
}

bool
ha_lost_restore(const char *state, const char *name, const char *directory, HaFault *fault)
{
	return put_back(state, name, directory, NULL, fault);
}

bool
ha_lost_complete(const HaLost *lost, const char *directory, HaFault *fault)
{
	HaLost common = *lost;

	common.checkpoint = 0;
	common.end = lost->fork;
	return lost->name[0] == '\0' || put_back(lost->state, lost->name, directory, &common, fault);
}

static void
keep_redo(void *self, const char *line)
{
	const char *at = strstr(line, "desc: CHECKPOINT_");
	unsigned high;
	unsigned low;

	if (at != NULL && sscanf(at, "desc: %*s redo %8X/%8X", &high, &low) == 2)
		*(HaLsn *) self = (HaLsn) high << 32 | low;
}

HaLsn
ha_lost_redo(const HaLost *lost, const char *data, HaTli tli)
{
	HaLsn redo = lost->checkpoint;
	const HaWaldump dump = {lost->programs, data, lost->segment_bytes, keep_redo, &redo};

	(void) ha_waldump_read(&dump, tli, lost->checkpoint, "--limit=1", HA_FAULT_IGNORED);
	return redo;
}

/* ---- Counting ---- */

/* After a synchronous rule, only commits that are marked as relaxed count. Otherwise all but internal ones do. */
typedef struct CommitCount
{
	const HaLost *lost;
	HaLsn end; /* of the last record after the fork */
	long commits;
	uint32_t marked_xid[MARKED_XIDS_MAX]; /* These have such a mark, and have not ended yet. */
	unsigned marked_count;
	HaChanges *changes; /* This is NULL if the commits are only counted. */
} CommitCount;

static bool
take_mark(CommitCount *count, uint32_t xid)
{
	for (unsigned i = 0; i < count->marked_count; i++)
	{
		if (count->marked_xid[i] != xid)
			continue;
		count->marked_xid[i] = count->marked_xid[--count->marked_count];
		return true;
	}
	return false;
}

static bool
count_record(void *self, const HaWalRecord *record)
{
	CommitCount *count = self;
	bool was_synchronous = count->lost->was_synchronous;
	bool is_mark = record->kind == (was_synchronous ? HA_WAL_RELAXED : HA_WAL_INTERNAL);
	bool is_marked = false;

	if (is_mark && count->marked_count < MARKED_XIDS_MAX)
		count->marked_xid[count->marked_count++] = record->xid;
	if (record->kind == HA_WAL_COMMIT || record->kind == HA_WAL_ABORT)
		is_marked = take_mark(count, record->xid);
	if (record->end <= count->lost->fork)
		return true;
	count->end = record->end;
	if (record->kind == HA_WAL_COMMIT && is_marked == was_synchronous)
	{
		count->commits++;
		if (count->changes != NULL)
			ha_changes_add_commit(count->changes, record);
	}
	return true;
}

/* Finds the segment that contains `lsn` on the newest timeline that has it, as recovery does. */
static bool
find_segment(const HaLost *lost, const char *data, HaLsn lsn, HaPath *path)
{
	for (HaTli tli = lost->tli; tli > 0; tli--)
	{
		char name[HA_WALDUMP_NAME_SIZE];
		struct stat about;

		ha_waldump_name(tli, lsn, lost->segment_bytes, name);
		*path = ha_path("%s/pg_wal/%s", data, name);
		if (stat(path->text, &about) == 0 && about.st_size == (off_t) lost->segment_bytes)
			return true;
	}
	return false;
}

HaLsn
ha_lost_oldest(const HaLost *lost, const char *data)
{
	HaLsn start = lost->fork - lost->fork % lost->segment_bytes;
	HaPath path;

	while (start > 0 && find_segment(lost, data, start - lost->segment_bytes, &path))
		start -= lost->segment_bytes;
	return start;
}

void
ha_lost_read(const HaLost *lost, const char *data, HaLsn from, HaWalVisit visit, void *self)
{
	HaWalEnd state = HA_WAL_MORE;
	HaWalReader reader;
	HaPath path;

	ha_wal_reader_begin(&reader, lost->segment_bytes, lost->system_id, from);
	reader.spare = malloc(HA_WAL_SPARE_BYTES);
	reader.spare_bytes = reader.spare != NULL ? HA_WAL_SPARE_BYTES : 0;
	while (state == HA_WAL_MORE && find_segment(lost, data, reader.position, &path))
	{
		size_t size = 0;
		char *bytes = ha_files_read(path.text, lost->segment_bytes, &size);

		state = bytes == NULL || size != lost->segment_bytes ?
			HA_WAL_DAMAGED :
			ha_wal_reader_read(&reader, (const uint8_t *) bytes, false, visit, self);
		free(bytes);
	}
	free(reader.spare);
}

/* The mark of a commit just after the fork may lie in the segment before. */
static void
count_commits(CommitCount *count, const char *data)
{
	const HaLost *lost = count->lost;
	HaLsn from = lost->fork - lost->fork % lost->segment_bytes;

	if (lost->fork - from < MARK_DISTANCE_BYTES && ha_lost_oldest(lost, data) < from)
		from -= lost->segment_bytes;
	ha_lost_read(lost, data, from, count_record, count);
}

void
ha_lost_add_commits(const HaLost *lost, const char *data, HaChanges *changes)
{
	CommitCount count = {.lost = lost, .changes = changes};

	count_commits(&count, data);
}

void
ha_lost_count(HaLost *lost, const char *data)
{
	CommitCount count = {.lost = lost, .end = lost->fork};

	count_commits(&count, data);
	lost->commits = count.end >= lost->end ? count.commits : -1;
	if (count.end > lost->end)
		lost->end = count.end;
}

/* ---- Bounding ---- */

typedef struct Pruning
{
	const char *folder;
	const char *keep;
	uint32_t segment_bytes;
	time_t changed; /* of the folder that is looked at */
	const char *name;
	HaLsn fork;
	int newer_count;
} Pruning;

static bool
count_newer(void *self, const char *name, HaFault *)
{
	Pruning *pruning = self;
	struct stat about;

	if (strcmp(name, pruning->name) != 0 && lstat(ha_path("%s/%s", pruning->folder, name).text, &about) == 0 &&
		(about.st_mtime > pruning->changed || strcmp(name, pruning->keep) == 0))
		pruning->newer_count++;
	return true;
}

static bool
remove_common(void *self, const char *name, HaFault *)
{
	const Pruning *pruning = self;
	HaTli tli;
	HaLsn start;

	if (ha_pgdata_segment(name, pruning->segment_bytes, &tli, &start) &&
		start + pruning->segment_bytes <= pruning->fork)
		ha_files_discard(ha_path("%s/%s/%s", pruning->folder, pruning->name, name).text);
	return true;
}

static bool
prune_folder(void *self, const char *name, HaFault *)
{
	Pruning pruning = *(Pruning *) self;
	HaPath path = ha_path("%s/%s", pruning.folder, name);
	const char *dash = strchr(name, '-');
	struct stat about;

	if (dash == NULL || strcmp(name, pruning.keep) == 0 || lstat(path.text, &about) != 0 || !S_ISDIR(about.st_mode))
		return true;
	pruning.name = name;
	pruning.changed = about.st_mtime;
	pruning.fork = strtoull(dash + 1, NULL, 16);
	(void) for_each(NULL, pruning.folder, count_newer, &pruning, HA_FAULT_IGNORED);
	if (pruning.newer_count < WHOLE_MAX)
		return true;
	if (ha_files_exists(ha_path("%s/" NO_COMMITS, path.text).text))
		(void) ha_files_remove_tree(path.text, HA_FILE_WARN);
	else if (pruning.segment_bytes != 0 && for_each(NULL, path.text, remove_common, &pruning, HA_FAULT_IGNORED))
		(void) utimensat(AT_FDCWD, path.text, (struct timespec[]){about.st_atim, about.st_mtim}, 0); /* its age */
	return true;
}

void
ha_lost_prune(const char *state, const char *name, uint32_t segment_bytes)
{
	HaPath folder = ha_path("%s/" FOLDER, state);

	(void) for_each(NULL, folder.text, prune_folder,
					&(Pruning){.folder = folder.text, .keep = name, .segment_bytes = segment_bytes}, HA_FAULT_IGNORED);
}

static bool
count_folder(void *self, const char *name, HaFault *)
{
	Copying *all = self;
	HaPath path = ha_path("%s/%s", all->from, name);
	Copying one = {.from = path.text};

	if (!ha_files_exists(ha_path("%s/" NO_COMMITS, path.text).text) &&
		for_each(NULL, path.text, count_one, &one, HA_FAULT_IGNORED))
		all->bytes += one.bytes;
	return true;
}

uint64_t
ha_lost_bytes(const char *state, HaPath *folder)
{
	Copying all = {.from = folder->text};

	*folder = ha_path("%s/" FOLDER, state);
	return for_each(NULL, folder->text, count_folder, &all, HA_FAULT_IGNORED) ? all.bytes : 0;
}
