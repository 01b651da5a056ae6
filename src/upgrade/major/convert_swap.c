/*
 * convert_swap.c: puts the converted files into the data directory, and removes the old ones later.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "upgrade/major/convert_parts.h"
#include "common/files.h"
#include "rejoin/aside.h"

#define OLD_WAL "pg_wal/haops_old_version" /* The old WAL waits here if pg_wal is a link or a mount point. */
#define WAL_MOVED HA_WORK_OLD "/haops_wal_moved"
#define TRASH "trash"
#define UNARCHIVED HA_LOCAL_STATE "/unarchived_wal"
#define READY ".ready"

/* ---- Settings ---- */

bool
ha_convert_settings(const HaLocal *local, const char *programs, HaFault *fault)
{
	int major;

	return ha_pgdata_programs_major(programs, &major, fault) &&
		ha_work_adapt_auto_conf(ha_path("%s/postgresql.auto.conf", local->data).text, major, fault);
}

/* ---- The swap ---- */

/* A volume for WAL may also hold files of others, such as lost+found. */
static bool
belongs_to_wal(const char *name)
{
	size_t digits = strspn(name, "0123456789ABCDEF");

	return digits == 24 || (digits == 8 && strcmp(name + digits, ".history") == 0) ||
		strcmp(name, "archive_status") == 0 || strcmp(name, "summaries") == 0;
}

/* The new pg_wal has one segment and empty folders. A repeated call finds what the last one has left. */
[[nodiscard]] static bool
copy_entry(const char *from, const char *to, HaFault *fault)
{
	struct stat about;

	if (stat(from, &about) != 0)
		return ha_file_fault(fault, HA_FILE_ACCESS, from);
	if (S_ISDIR(about.st_mode))
		return ha_files_make_directory(to, about.st_mode & 0777, fault);
	return ha_files_remove_tree(to, fault) && ha_files_copy(from, to, fault);
}

static bool
transfer_wal(const char *from, const char *to, bool copies, HaFault *fault)
{
	DIR *directory;
	bool ok = true;

	if (!ha_files_make_directory(to, 0700, fault))
		return false;
	directory = opendir(from);
	if (directory == NULL)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, from);
	for (const struct dirent *entry; ok && (entry = readdir(directory)) != NULL;)
	{
		HaPath source = ha_path("%s/%s", from, entry->d_name);
		HaPath target = ha_path("%s/%s", to, entry->d_name);

		if (!belongs_to_wal(entry->d_name))
			continue;
		if (copies)
			ok = copy_entry(source.text, target.text, fault);
		else
			ok = ha_files_rename(source.text, target.text, fault);
	}
	closedir(directory);
	return ok && ha_files_sync_directory(to, fault) && ha_files_sync_directory(from, fault);
}

/* A link or a mount point stays where it is, and only its content changes. */
static bool
swap_wal_content(const HaLocal *local, HaFault *fault)
{
	HaPath wal = ha_path("%s/pg_wal", local->data);
	HaPath new = ha_work_path(local, HA_WORK_NEW "/pg_wal");
	HaPath copied = ha_work_path(local, HA_WORK_NEW "/pg_wal.copied");

	if (!ha_files_is_apart(wal.text) || !ha_files_exists(new.text))
		return true;
	if (!ha_work_has(local, WAL_MOVED) &&
		(!transfer_wal(wal.text, ha_path("%s/" OLD_WAL, local->data).text, false, fault) ||
		 !ha_work_write(ha_work_path(local, WAL_MOVED).text, "", fault)))
		return false;
	return transfer_wal(new.text, wal.text, true, fault) && ha_files_rename(new.text, copied.text, fault);
}

bool
ha_convert_swap(const HaLocal *local, const char *programs, HaFault *fault)
{
	HaPath new = ha_work_path(local, HA_WORK_NEW);
	HaPath version_file = ha_path("%s/PG_VERSION", local->data);
	HaPath version;
	int major;

	if (!ha_work_has(local, HA_WORK_CONVERTED))
		return ha_fault(fault, NULL, "the conversion of \"%s\" is not complete", local->data);
	if (!ha_pgdata_major(new.text, &major, fault) ||
		!ha_work_write(ha_work_path(local, HA_WORK_SWAP_BEGUN).text, "", fault))
		return false;
	version = ha_path("%d\n", major);
	if (!ha_files_edit(version_file.text, version.text, strlen(version.text), fault))
		return false;

	/* The control file arrives last, and no server starts without it. */
	return ha_convert_settings(local, programs, fault) && swap_wal_content(local, fault) &&
		ha_aside_in(new.text, local->data, fault);
}

/* ---- Afterwards ---- */

static bool
keep_file(const char *wal, const char *folder, const char *name, HaFault *fault)
{
	HaPath from = ha_path("%s/%s", wal, name);
	HaPath to = ha_path("%s/%s", folder, name);

	return !ha_files_exists(from.text) ||
		(ha_files_make_directory(folder, 0700, fault) && ha_files_remove_tree(to.text, fault) &&
		 (link(from.text, to.text) == 0 || ha_files_copy(from.text, to.text, fault)) &&
		 ha_files_sync_directory(folder, fault));
}

/* The new server must not archive these files, because an archive may refuse the WAL of another system. */
static bool
keep_unarchived(const HaLocal *local, const char *wal, HaFault *fault)
{
	HaPath folder = ha_path("%s/" UNARCHIVED, local->data);
	DIR *marks = opendir(ha_path("%s/archive_status", wal).text);
	HaFault warning;
	int count = 0;
	bool ok = true;

	if (marks == NULL)
		return true;
	for (const struct dirent *entry; ok && (entry = readdir(marks)) != NULL;)
	{
		const char *suffix = strrchr(entry->d_name, '.');

		if (suffix == NULL || strcmp(suffix, READY) != 0)
			continue;
		ok = keep_file(wal, folder.text, ha_path("%.*s", (int) (suffix - entry->d_name), entry->d_name).text, fault);
		count++;
	}
	closedir(marks);
	if (ok && count > 0)
	{
		ha_fault(&warning, "copy them into the old version's archive, then remove that directory",
				 "the old version had not archived %d of its WAL files; they are kept in \"%s\"", count, folder.text);
		ha_command_warn(&warning);
	}
	return ok;
}

static bool
clear_old(const HaLocal *local, HaFault *fault)
{
	HaPath old = ha_work_path(local, HA_WORK_OLD);
	HaPath trash = ha_work_path(local, TRASH);
	HaPath wal = ha_work_has(local, WAL_MOVED) ? ha_path("%s/" OLD_WAL, local->data) : ha_path("%s/pg_wal", old.text);
	int major;

	if (!ha_work_has(local, HA_WORK_SWAP_BEGUN) || ha_work_has(local, HA_WORK_NEW "/global"))
		return ha_fault(fault, NULL, "the conversion of \"%s\" is not complete", local->data);
	return ha_pgdata_major(old.text, &major, fault) && keep_unarchived(local, wal.text, fault) &&
		ha_work_visit_tablespaces(old.text, major, ha_files_remove_tree, fault) &&
		ha_files_rename(old.text, trash.text, fault);
}

bool
ha_convert_clear(const HaLocal *upgraded, HaFault *fault)
{
	return ha_work_remove(upgraded, TRASH, fault) &&
		(!ha_work_has(upgraded, HA_WORK_OLD) || clear_old(upgraded, fault)) &&
		ha_files_remove_tree(ha_path("%s/" OLD_WAL, upgraded->data).text, fault) &&
		ha_work_remove(upgraded, TRASH, fault) && ha_work_remove(upgraded, HA_WORK_NEW, fault) &&
		ha_work_remove(upgraded, HA_WORK_SCRATCH, fault) && ha_work_remove(upgraded, HA_WORK_LOG, fault);
}

/* The control file goes first, so that no server starts on the rest. */
bool
ha_convert_discard(const HaLocal *local, HaFault *fault)
{
	HaPath global = ha_path("%s/global", local->data);

	ha_command_say("removing this node's old data");
	if (!ha_files_remove(global.text, "pg_control", fault) || !ha_files_sync_directory(global.text, fault) ||
		!ha_files_empty(ha_path("%s/base", local->data).text, fault))
		return ha_fault_prefix(fault, "could not remove the old data in \"%s\": ", local->data);
	return ha_work_visit_tablespaces(local->data, local->major, ha_files_remove_tree, fault);
}
