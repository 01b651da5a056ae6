/*
 * private.c: see private.h.
 */
#include "common/private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <ftw.h>
#include <stdlib.h>

#include "common/files.h"

/* Keeps errno. */
static void
close_kept(int fd)
{
	int saved = errno;

	close(fd);
	errno = saved;
}

HaPrivate
ha_private_open_directory(const char *path, int *fd, const char **name)
{
	char directory[PATH_MAX] = ".";
	const char *slash = strrchr(path, '/');
	size_t length = slash == NULL ? 0 : (size_t) (slash - path) + 1;
	struct stat about;

	*fd = -1;
	*name = path + length;
	if (length >= sizeof(directory))
	{
		errno = ENAMETOOLONG;
		return HA_PRIVATE_FAILED;
	}
	if (length > 0)
	{
		memcpy(directory, path, length);
		directory[length] = '\0';
	}
	*fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (*fd < 0)
		return errno == ENOENT ? HA_PRIVATE_MISSING : HA_PRIVATE_FAILED;
	if (fstat(*fd, &about) == 0 && (about.st_mode & S_IWOTH) == 0)
		return HA_PRIVATE_OK;
	close(*fd);
	*fd = -1;
	return HA_PRIVATE_DIRECTORY;
}

/* What it means that the file could not be opened. */
static HaPrivate
open_error(int error_number)
{
	switch (error_number)
	{
		case ENOENT:
			return HA_PRIVATE_MISSING;
		case ELOOP:
			return HA_PRIVATE_LINK;
		case ENXIO:
			return HA_PRIVATE_NOT_A_FILE;
		default:
			return HA_PRIVATE_FAILED;
	}
}

/* Root trusts the files of the account that has become root for this command. */
static bool
has_run_sudo(uid_t account)
{
	const char *caller = getenv("SUDO_UID");

	return getuid() == 0 && geteuid() == 0 && caller != NULL && strtoul(caller, NULL, 10) == account;
}

static HaPrivate
check_file(int fd)
{
	struct stat about;

	if (fstat(fd, &about) != 0)
		return HA_PRIVATE_FAILED;
	if (!S_ISREG(about.st_mode))
		return HA_PRIVATE_NOT_A_FILE;
	if (about.st_uid != geteuid() && about.st_uid != 0 && !has_run_sudo(about.st_uid))
		return HA_PRIVATE_OWNER;
	return (about.st_mode & 0077) != 0 ? HA_PRIVATE_RIGHTS : HA_PRIVATE_OK;
}

HaPrivate
ha_private_open(const char *path, int *fd)
{
	const char *name;
	int directory;
	HaPrivate found = ha_private_open_directory(path, &directory, &name);

	*fd = -1;
	if (found != HA_PRIVATE_OK)
		return found;
	*fd = openat(directory, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	found = *fd < 0 ? open_error(errno) : check_file(*fd);
	close_kept(directory);
	if (found != HA_PRIVATE_OK && *fd >= 0)
	{
		close_kept(*fd);
		*fd = -1;
	}
	return found;
}

bool
ha_private_may_claim(const char *directory, HaFault *fault)
{
	char name[PATH_MAX];
	size_t length = strnlen(directory, sizeof(name) - 1);
	struct stat link;
	struct stat about;

	while (length > 1 && (directory[length - 1] == '/' || memcmp(directory + length - 2, "/.", 2) == 0))
		length--; /* lstat() would follow the link */
	snprintf(name, sizeof(name), "%.*s", (int) length, directory);
	if (lstat(name, &link) != 0)
		return errno == ENOENT || ha_file_fault(fault, HA_FILE_ACCESS, name);
	if ((link.st_uid == geteuid() || link.st_uid == 0) && (stat(name, &about) != 0 || about.st_uid == geteuid()))
		return true;
	return ha_fault(fault,
					"change the directory's owner to the account that runs the member, and run pg_haops as "
					"that account",
					"directory \"%s\" belongs to another account", name);
}

/* What another account has put there while it was open to him. */
static bool
holds_ours_only(const char *directory, HaFault *fault)
{
	DIR *dir = opendir(directory);
	const struct dirent *entry;
	struct stat about;
	bool ok = dir != NULL || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, directory);

	while (ok && (entry = readdir(dir)) != NULL)
	{
		if (strcmp(entry->d_name, "..") != 0 && fstatat(dirfd(dir), entry->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0 &&
			about.st_uid != geteuid() && about.st_uid != 0)
			ok = ha_fault(fault, "list the files with ls -la, and remove those of other accounts",
						  "directory \"%s\" contains files that belong to another account", directory);
	}
	if (dir != NULL)
		closedir(dir);
	return ok;
}

bool
ha_private_claim(const char *directory, HaFault *fault)
{
	struct stat about;

	if (!ha_files_make_directory(directory, 0700, fault))
		return false;
	if (!ha_private_may_claim(directory, fault))
		return false;
	if (stat(directory, &about) == 0 && ((about.st_mode & 0022) == 0 || chmod(directory, about.st_mode & 07755) == 0))
		return holds_ours_only(directory, fault);
	return ha_fault(fault, NULL, "could not remove write permission for group and others from directory \"%s\": %s",
					directory, strerror(errno));
}

bool
ha_private_claim_if_there(const char *directory, HaFault *fault)
{
	return !ha_files_exists(directory) || ha_private_claim(directory, fault);
}

bool
ha_private_is_ours(const char *directory, HaFault *fault)
{
	struct stat about;

	if (stat(directory, &about) == 0 && (about.st_mode & S_IWOTH) != 0)
		return ha_fault(fault, "check the directory's contents, then run chmod o-w on the directory",
						"directory \"%s\" is writable by all users", directory);
	return holds_ours_only(directory, fault);
}

/* By descriptor: the group could still put a link in its place. */
static int
revoke_one(const char *path, const struct stat *seen, int type, struct FTW *place)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat about;

	(void) type;
	(void) place;
	if (fd < 0)
		return 0;
	if (fstat(fd, &about) == 0 && about.st_ino == seen->st_ino && about.st_uid == geteuid())
		(void) fchmod(fd, about.st_mode & 0707);
	close(fd);
	return 0;
}

bool
ha_private_revoke_group(const char *path)
{
	char real[PATH_MAX];
	struct stat about;

	if (realpath(path, real) == NULL || stat(real, &about) != 0 || about.st_uid != geteuid() ||
		(about.st_mode & (S_IWGRP | S_IWOTH)) != S_IWGRP ||
		(S_ISDIR(about.st_mode) && !holds_ours_only(real, HA_FAULT_IGNORED)))
		return false;
	/* The directory comes last, so that an interrupted run is repeated. */
	(void) nftw(real, revoke_one, 8, FTW_PHYS | FTW_DEPTH);
	return stat(real, &about) == 0 && (about.st_mode & S_IWGRP) == 0;
}

bool
ha_private_output(HaFault *fault)
{
	char path[PATH_MAX] = "";
	struct stat about;

	if (fstat(STDOUT_FILENO, &about) != 0 || !S_ISREG(about.st_mode) || fchmod(STDOUT_FILENO, 0600) == 0)
		return true;

	/* Under sudo, the file belongs to the account of the shell. */
	if ((about.st_mode & S_IROTH) == 0 ||
		(readlink("/proc/self/fd/1", path, sizeof(path) - 1) > 0 && !ha_files_lets_others_reach(path)))
		return true;
	return ha_fault(fault, "run chmod 600 on that file; if root runs pg_haops, this is not needed",
					"every account can read the file of standard output, and this account cannot change that");
}
