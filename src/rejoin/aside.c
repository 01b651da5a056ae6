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

static bool
failed(const char *from, const char *to, HaFault *fault)
{
	return ha_fault(fault, NULL, "could not move \"%s\" to \"%s\": %s", from, to, strerror(errno));
}

/* Moves what is there; a file of the same name gives way. */
static bool
move(const char *from, const char *to, const char *name, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, from, name) || !ha_files_path(target, to, name))
		return failed(from, to, fault);
	if (!ha_files_exists(source))
		return true;
	return rename(source, target) == 0 || failed(source, target, fault);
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
		return failed(data, work, fault);
	if (!ha_files_is_apart(source))
		return move(data, work, WAL, fault);
	return (realpath(source, real) != NULL && (symlink(real, target) == 0 || errno == EEXIST)) ||
		failed(source, target, fault);
}

static bool
wal_in(const char *work, const char *data, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, work, WAL) || !ha_files_path(target, data, WAL))
		return failed(work, data, fault);
	if (ha_files_is_apart(source) && ha_files_is_apart(target))
		return unlink(source) == 0 || failed(source, target, fault);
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
static bool
make_stand_in(const char *global, const char *stand_in)
{
	char from[PATH_MAX];
	char to[PATH_MAX];

	return ha_files_remove_tree(stand_in) && mkdir(stand_in, 0700) == 0 && ha_files_path(from, global, "pg_control") &&
		ha_files_path(to, stand_in, "pg_control") && ha_files_copy(from, to) && ha_files_sync_directory(stand_in);
}

static bool
global_out(const char *data, const char *work, HaFault *fault)
{
	char global[PATH_MAX];
	char moving[PATH_MAX];
	char moved[PATH_MAX];

	if (!ha_files_path(global, data, "global") || !ha_files_path(moving, work, "global.moving") ||
		!ha_files_path(moved, work, "global"))
		return failed(data, work, fault);
	if (is_real(moved))
		return true;
	if (!is_real(moving) && (!make_stand_in(global, moving) || !exchange(global, moving)))
		return failed(global, moving, fault);
	return rename(moving, moved) == 0 || failed(moving, moved, fault);
}

static bool
supply(const char *whole, const char *data, const char *name, HaFault *fault)
{
	char from[PATH_MAX];
	char to[PATH_MAX];

	return (ha_files_path(from, whole, name) && ha_files_path(to, data, name) &&
			(ha_files_exists(to) || ha_files_copy(from, to))) ||
		ha_fault(fault, NULL, "could not copy \"%s\" to \"%s\": %s", name, data, strerror(errno));
}

/* What an earlier exchange has left in `work` would be in the way of its namesake. */
static bool
make_way(const char *data, const char *work, const char *name, HaFault *fault)
{
	char source[PATH_MAX];
	char target[PATH_MAX];

	if (!ha_files_path(source, data, name) || !ha_files_path(target, work, name))
		return failed(data, work, fault);
	return !ha_files_exists(source) || ha_files_is_apart(source) || ha_files_remove_tree(target) ||
		failed(source, target, fault);
}

bool
ha_aside_give_up(const char *whole, const char *data, const char *work, HaFault *fault)
{
	char global[PATH_MAX];
	char moving[PATH_MAX];
	char moved[PATH_MAX];

	if (!ha_files_path(global, data, "global") || !ha_files_path(moving, work, "global.moving") ||
		!ha_files_path(moved, work, "global"))
		return failed(data, work, fault);
	for (int i = -1; i < 0 || own[i] != NULL; i++)
	{
		if (!make_way(data, work, i < 0 ? WAL : own[i], fault))
			return false;
	}
	if (!is_real(global) && (is_real(moved) || is_real(moving)))
		return true;
	(void) mkdir(global, 0700);
	if (!ha_files_remove_tree(moved) || !ha_files_remove_tree(moving))
		return failed(global, moved, fault);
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

	if (!ha_files_make_directory(work, 0700) || !ha_files_path(from, data, "PG_VERSION") ||
		!ha_files_path(to, work, "PG_VERSION"))
		return failed(data, work, fault);
	if (!ha_files_exists(to) && !ha_files_copy(from, to))
		return failed(from, to, fault);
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
	return (ha_files_sync_directory(work) && ha_files_sync_directory(data)) || failed(data, work, fault);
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
		return failed(work, data, fault);
	/* Last: with the real control file the directory is whole. */
	if (is_real(real) && (!ha_files_sync_directory(data) || !exchange(real, stand_in)))
		return failed(real, stand_in, fault);
	return (ha_files_sync_directory(data) && ha_files_sync_directory(work)) || failed(work, data, fault);
}
