/*
 * aside.c: see aside.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "activity/query.h"
#include "activity/segment.h"
#include "rejoin/aside.h"
#include "common/files.h"

#define WAL "pg_wal"
#define SCRATCH "pg_stat_tmp" /* nothing in it outlasts a start, and it is often a link or a tmpfs: it stays */

/* All but WAL; `global`, which is exchanged, because it holds the control file; and SCRATCH. */
static const char *const own[] = {"base",			"pg_commit_ts",	   "pg_dynshmem",	 "pg_logical",
								  "pg_multixact",	"pg_notify",	   "pg_replslot",	 "pg_serial",
								  "pg_snapshots",	"pg_stat",		   "pg_subtrans",	 "pg_tblspc",
								  "pg_twophase",	"pg_xact",		   "backup_label",	 "tablespace_map",
								  "standby.signal", "recovery.signal", "promote.signal", NULL};

/* Moves what is there; a file of the same name gives way. */
static bool
move(const char *from, const char *to, const char *name, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, from, name) || !ha_files_path(target, to, name))
		return ha_file_fault_rename(fault, from, to);
	if (!ha_files_exists(source))
		return true;
	return ha_files_rename(source, target, fault);
}

/*
 * WAL that lies elsewhere, by a link or as a file system of its own, stays: a mount can't be moved, and a link that is
 * relative would lead nowhere. A link takes its place.
 */
static bool
wal_out(const char *data, const char *work, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];
	char real[PATH_MAX];

	if (!ha_files_path(source, data, WAL) || !ha_files_path(target, work, WAL))
		return ha_file_fault_rename(fault, data, work);
	if (!ha_files_is_apart(source))
		return move(data, work, WAL, fault);
	return (realpath(source, real) != NULL && (symlink(real, target) == 0 || errno == EEXIST)) ||
		ha_file_fault(fault, HA_FILE_LINK, target);
}

static bool
wal_in(const char *work, const char *data, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, work, WAL) || !ha_files_path(target, data, WAL))
		return ha_file_fault_rename(fault, work, data);
	if (ha_files_is_apart(source) && ha_files_is_apart(target))
		return unlink(source) == 0 || ha_file_fault(fault, HA_FILE_REMOVE, source);
	return move(work, data, WAL, fault);
}

/* The real `global` holds more than a control file. */
static bool
is_real(const char *global)
{
	char path[PATH_MAX];

	return ha_files_path(path, global, "pg_filenode.map") && ha_files_exists(path);
}

/* Two directories change places in one step where the file system can do that, else in two. */
static bool
exchange(const char *a, const char *b)
{
	char between[PATH_MAX];

	if (!ha_files_exists(b))
		return rename(a, b) == 0; /* cut off after the first of two steps */
	if (renameat2(AT_FDCWD, a, AT_FDCWD, b, RENAME_EXCHANGE) == 0)
		return true;
	if (errno != EINVAL && errno != ENOSYS)
		return false;
	return snprintf(between, sizeof(between), "%.*s.between", PATH_MAX - 16, b) > 0 && rename(b, between) == 0 &&
		rename(a, b) == 0 && rename(between, a) == 0;
}

/* A directory with nothing but a copy of the control file. */
[[nodiscard]] static bool
make_stand_in(const char *global, const char *stand_in, HaFault *fault)
{
	return ha_files_remove_tree(stand_in, fault) && ha_files_make_directory(stand_in, 0700, fault) &&
		ha_files_copy(ha_path("%s/pg_control", global).text, ha_path("%s/pg_control", stand_in).text, fault) &&
		ha_files_sync_directory(stand_in, fault);
}

static bool
global_out(const char *data, const char *work, HaFault *fault)
{
	char global[PATH_MAX];
	char moving[PATH_MAX];
	char moved[PATH_MAX];

	if (!ha_files_path(global, data, "global") || !ha_files_path(moving, work, "global.moving") ||
		!ha_files_path(moved, work, "global"))
		return ha_file_fault_rename(fault, data, work);
	if (is_real(moved))
		return true;
	if (!is_real(moving) && !make_stand_in(global, moving, fault))
		return false;
	if (!is_real(moving) && !exchange(global, moving))
		return ha_file_fault_rename(fault, global, moving);
	return ha_files_rename(moving, moved, fault);
}

static bool
supply(const char *whole, const char *data, const char *name, HaFault *fault)
{
	HaPath to = ha_path("%s/%s", data, name);

	return ha_files_exists(to.text) || ha_files_copy(ha_path("%s/%s", whole, name).text, to.text, fault);
}

/* What an earlier exchange has left in `work` would be in the way of its namesake. */
static bool
make_way(const char *data, const char *work, const char *name, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, data, name) || !ha_files_path(target, work, name))
		return ha_file_fault_rename(fault, data, work);
	return !ha_files_exists(source) || ha_files_is_apart(source) || ha_files_remove_tree(target, fault);
}

bool
ha_aside_give_up(const char *whole, const char *data, const char *work, HaFault *fault)
{
	char global[PATH_MAX];
	char moving[PATH_MAX];
	char moved[PATH_MAX];

	if (!ha_files_path(global, data, "global") || !ha_files_path(moving, work, "global.moving") ||
		!ha_files_path(moved, work, "global"))
		return ha_file_fault_rename(fault, data, work);
	for (int i = -1; i < 0 || own[i] != NULL; i++)
	{
		if (!make_way(data, work, i < 0 ? WAL : own[i], fault))
			return false;
	}
	if (!is_real(global) && (is_real(moved) || is_real(moving)))
		return true;
	(void) mkdir(global, 0700);
	if (!ha_files_remove_tree(moved, fault) || !ha_files_remove_tree(moving, fault))
		return false;
	return supply(whole, data, "global/pg_control", fault) && supply(whole, data, "global/pg_filenode.map", fault);
}

bool
ha_aside_moves(const char *name)
{
	bool moves = strcmp(name, WAL) == 0 || strcmp(name, "global") == 0;

	for (int i = 0; own[i] != NULL; i++)
		moves = moves || strcmp(name, own[i]) == 0;
	return moves;
}

bool
ha_aside_possible(const char *data, HaFault *fault)
{
	char path[PATH_MAX];

	for (int i = -1; i < 0 || own[i] != NULL; i++)
	{
		if (ha_files_path(path, data, i < 0 ? "global" : own[i]) && ha_files_is_apart(path))
			return ha_fault(fault,
							"stop the server, and replace the link or mount point with an ordinary "
							"directory that has the same files",
							"cannot move \"%s\" for a rewind or clone, because it is a symbolic link or a mount "
							"point",
							path);
	}
	return true;
}

bool
ha_aside_out(const char *data, const char *work, HaFault *fault)
{
	char from[PATH_MAX];
	char to[PATH_MAX];

	if (!ha_files_path(from, data, "PG_VERSION") || !ha_files_path(to, work, "PG_VERSION"))
		return ha_file_fault_rename(fault, data, work);
	if (!ha_files_make_directory(work, 0700, fault) || (!ha_files_exists(to) && !ha_files_copy(from, to, fault)))
		return false;
	/* From here on no server starts on what is left. */
	if (!global_out(data, work, fault))
		return false;
	for (int i = 0; own[i] != NULL; i++)
	{
		if (!move(data, work, own[i], fault))
			return false;
	}
	if (!wal_out(data, work, fault))
		return false;
	return ha_files_sync_directory(work, fault) && ha_files_sync_directory(data, fault);
}

bool
ha_aside_in(const char *work, const char *data, HaFault *fault)
{
	char real[PATH_MAX];
	char stand_in[PATH_MAX];

	if (ha_files_path(real, data, SCRATCH))
		(void) mkdir(real, 0700); /* of a damaged directory that is cloned */
	ha_activity_adopt(ha_path("%s/" HA_ACTIVITY_DIRECTORY, work).text, ha_path("%s/" HA_ACTIVITY_DIRECTORY, data).text);
	if (!wal_in(work, data, fault))
		return false;
	for (int i = 0; own[i] != NULL; i++)
	{
		if (!move(work, data, own[i], fault))
			return false;
	}
	if (!ha_files_path(real, work, "global") || !ha_files_path(stand_in, data, "global"))
		return ha_file_fault_rename(fault, work, data);
	/* Last: with the real control file the directory is whole. */
	if (is_real(real) &&
		!(ha_files_sync_directory(data, fault) &&
		  (exchange(real, stand_in) || ha_file_fault_rename(fault, real, stand_in))))
		return false;
	return ha_files_sync_directory(data, fault) && ha_files_sync_directory(work, fault);
}
