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
#include "common/path.h"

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
		!ha_files_make_directory(wal->aside, 0700, HA_FAULT_IGNORED))
		return;
	while (from > 0 && keep_one(wal, pg_wal, history, from))
		from -= wal->segment_bytes;
	if (ha_files_sync_directory(wal->aside, HA_FAULT_IGNORED) && ha_files_sync_directory(above, HA_FAULT_IGNORED))
	{
		wal->from = from;
		wal->until = until;
	}
}

bool
ha_common_wal_restore(const HaCommonWal *wal, HaFault *fault)
{
	DIR *dir = opendir(wal->aside);
	const struct dirent *entry;
	bool ok = true;

	if (dir == NULL && errno == ENOENT)
		return true;
	if (dir == NULL)
		ok = ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, wal->aside);
	while (ok && (entry = readdir(dir)) != NULL)
	{
		HaPath from = ha_path("%s/%s", wal->aside, entry->d_name);
		HaPath to = ha_path("%s/pg_wal/%s", wal->directory, entry->d_name);

		ok = entry->d_name[0] == '.' || link(from.text, to.text) == 0 || errno == EEXIST ||
			ha_file_fault(fault, HA_FILE_LINK, to.text);
	}
	ok = (ok && ha_files_sync_directory(ha_path("%s/pg_wal", wal->directory).text, fault) &&
		  ha_files_remove_tree(wal->aside, fault)) ||
		ha_fault_prefix(fault, "could not restore the WAL saved in \"%s\": ", wal->aside);
	if (dir != NULL)
		closedir(dir);
	return ok;
}
