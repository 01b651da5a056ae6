/*
 * common_wal.c: see common_wal.h.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rejoin/rewind/common_wal.h"
#include "pgtools/waldump.h"
#include "common/files.h"

/* The segment that ends at `end`, in the file of the last timeline in it. */
static bool
keep_one(const HaCommonWal *wal, const char *pg_wal, const HaHistory *history, HaLsn end)
{
	const HaHistoryEntry *entry = ha_history_at(history, end);
	char name[HA_WALDUMP_NAME_SIZE];
	char from[PATH_MAX];
	char to[PATH_MAX];
	struct stat about;

	if (entry == NULL)
		return false;
	ha_waldump_name(entry->tli, end - 1, wal->segment_bytes, name);
	return ha_files_path(from, pg_wal, name) && ha_files_path(to, wal->aside, name) && lstat(from, &about) == 0 &&
		S_ISREG(about.st_mode) && about.st_size == wal->segment_bytes && link(from, to) == 0;
}

void
ha_common_wal_keep(HaCommonWal *wal, const HaHistory *history, HaLsn common_end)
{
	char pg_wal[PATH_MAX];
	char above[PATH_MAX];
	HaLsn until = common_end - common_end % wal->segment_bytes;
	HaLsn from = until;

	wal->from = wal->until = 0;
	if (!ha_files_path(pg_wal, wal->directory, "pg_wal") || !ha_files_path(above, wal->aside, "..") ||
		!ha_files_make_directory(wal->aside, 0700))
		return;
	while (from > 0 && keep_one(wal, pg_wal, history, from))
		from -= wal->segment_bytes;
	if (ha_files_sync_directory(wal->aside) && ha_files_sync_directory(above))
	{
		wal->from = from;
		wal->until = until;
	}
}

bool
ha_common_wal_restore(const HaCommonWal *wal, HaFault *fault)
{
	char pg_wal[PATH_MAX];
	DIR *dir = opendir(wal->aside);
	const struct dirent *entry;
	bool ok = dir != NULL && ha_files_path(pg_wal, wal->directory, "pg_wal");

	if (dir == NULL && errno == ENOENT)
		return true;
	while (ok && (entry = readdir(dir)) != NULL)
	{
		char from[PATH_MAX];
		char to[PATH_MAX];

		ok = entry->d_name[0] == '.' ||
			(ha_files_path(from, wal->aside, entry->d_name) && ha_files_path(to, pg_wal, entry->d_name) &&
			 (link(from, to) == 0 || errno == EEXIST));
	}
	ok = (ok && ha_files_sync_directory(pg_wal) && ha_files_remove_tree(wal->aside)) ||
		ha_fault(fault, NULL, "could not restore the WAL saved in \"%s\": %s", wal->aside, strerror(errno));
	if (dir != NULL)
		closedir(dir);
	return ok;
}
