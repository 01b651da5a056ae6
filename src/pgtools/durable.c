/*
 * durable.c: see durable.h.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "pgtools/durable.h"
#include "common/files.h"

#define TELLS_MAJOR 5
#define TELLS_MINOR 8

bool
ha_durable_release_tells(const char *release)
{
	int major;
	int minor;

	return sscanf(release, "%5d.%5d", &major, &minor) == 2 &&
		(major > TELLS_MAJOR || (major == TELLS_MAJOR && minor >= TELLS_MINOR));
}

/* Takes the path's file system in; with `adding` false only asks whether it was taken. */
static bool
take(HaDurable *durable, const char *path, bool adding)
{
	struct stat about;
	int fd;

	if (stat(path, &about) != 0)
		return false;
	for (int i = 0; i < durable->count; i++)
	{
		if (durable->device[i] == about.st_dev)
			return true;
	}
	if (!adding || durable->count == HA_DURABLE_SYSTEMS_MAX)
		return false;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return false;
	durable->fd[durable->count] = fd;
	durable->device[durable->count++] = about.st_dev;
	return true;
}

/* The directory itself, and every directory in it: some are links or mount points. */
static bool
take_below(HaDurable *durable, const char *directory, bool adding)
{
	DIR *dir = take(durable, directory, adding) ? opendir(directory) : NULL;
	bool ok = dir != NULL;
	struct dirent *entry;

	while (ok && (entry = readdir(dir)) != NULL)
	{
		char path[PATH_MAX];
		struct stat about;

		if (entry->d_name[0] == '.')
			continue;
		ok = ha_files_path(path, directory, entry->d_name) && stat(path, &about) == 0 &&
			(!S_ISDIR(about.st_mode) || take(durable, path, adding));
	}
	if (dir != NULL)
		closedir(dir);
	return ok;
}

static bool
take_all(HaDurable *durable, const char *directory, bool adding)
{
	char spaces[PATH_MAX];

	return take_below(durable, directory, adding) && ha_files_path(spaces, directory, "pg_tblspc") &&
		take_below(durable, spaces, adding);
}

bool
ha_durable_has_mounts(const char *directory)
{
	struct stat own;
	struct stat about;
	struct dirent *entry;
	bool mounts = false;
	DIR *dir = stat(directory, &own) == 0 ? opendir(directory) : NULL;

	while (dir != NULL && !mounts && (entry = readdir(dir)) != NULL)
		mounts = strcmp(entry->d_name, "..") != 0 &&
			fstatat(dirfd(dir), entry->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0 && about.st_dev != own.st_dev;
	if (dir != NULL)
		closedir(dir);
	return mounts;
}

void
ha_durable_begin(HaDurable *durable, const char *directory)
{
	struct utsname system;

	*durable = (HaDurable){.possible = false};
	durable->possible = uname(&system) == 0 && ha_durable_release_tells(system.release) &&
		take_all(durable, directory, true);
}

bool
ha_durable_end(HaDurable *durable, const char *directory)
{
	bool ok = durable->possible && take_all(durable, directory, false);

	for (int i = 0; i < durable->count; i++)
	{
		ok = ok && syncfs(durable->fd[i]) == 0;
		close(durable->fd[i]);
	}
	durable->count = 0;
	return ok;
}
