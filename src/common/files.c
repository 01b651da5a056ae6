/*
 * files.c: see files.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/path.h"
#include "common/files.h"

/* The temporary file replaces what has its name, and a DBA may keep a draft of his file as FILE.new. */
#define EDITED_SUFFIX ".pg_haops.new"

#define COPY_BYTES (256 * 1024)
#define DEPTH_MAX 64

#ifndef STATX_ATTR_MOUNT_ROOT
#define STATX_ATTR_MOUNT_ROOT 0x2000
#endif

bool
ha_files_path(char path[PATH_MAX], const char *directory, const char *name)
{
	int length = snprintf(path, PATH_MAX, "%s/%s", directory, name);

	if (length > 0 && length < PATH_MAX)
		return true;
	path[0] = '\0';
	errno = ENAMETOOLONG;
	return false;
}

bool
ha_files_exists(const char *path)
{
	struct stat about;

	return lstat(path, &about) == 0;
}

bool
ha_files_is_apart(const char *path)
{
	struct statx about;
	struct statx above;
	char parent[PATH_MAX];

	if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &about) != 0)
		return false;
	if (S_ISLNK(about.stx_mode))
		return true;
	if (about.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT)
		return (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
	/* Before Linux 5.8 only the device tells. */
	return ha_files_path(parent, path, "..") && statx(AT_FDCWD, parent, 0, STATX_TYPE, &above) == 0 &&
		(above.stx_dev_major != about.stx_dev_major || above.stx_dev_minor != about.stx_dev_minor);
}

bool
ha_files_is_directory(const char *path)
{
	struct stat about;

	return stat(path, &about) == 0 && S_ISDIR(about.st_mode);
}

static bool
is_dots(const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

bool
ha_files_is_empty(const char *path)
{
	DIR *dir = opendir(path);
	struct dirent *entry;
	bool empty = true;

	if (dir == NULL)
		return errno == ENOENT;
	while (empty && (entry = readdir(dir)) != NULL)
		empty = is_dots(entry->d_name);
	closedir(dir);
	if (!empty)
		errno = ENOTEMPTY;
	return empty;
}

/* An empty path is what ha_path() and ha_files_path() make of one that is too long. */
static bool
copy_path(char copy[PATH_MAX], const char *path, const char *suffix)
{
	if (path[0] != '\0' && snprintf(copy, PATH_MAX, "%s%s", path, suffix) < PATH_MAX)
		return true;
	errno = ENAMETOOLONG;
	return false;
}

static void
close_keeping_errno(int fd)
{
	int error = errno;

	close(fd);
	errno = error;
}

bool
ha_files_make_directory(const char *path, mode_t mode, HaFault *fault)
{
	char part[PATH_MAX];

	if (!copy_path(part, path, ""))
		return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, path);
	for (char *slash = strchr(part + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
	{
		*slash = '\0';
		if (mkdir(part, mode) != 0 && errno != EEXIST)
			return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, part);
		*slash = '/';
	}
	if (mkdir(part, mode) == 0 || (errno == EEXIST && ha_files_is_directory(part)))
		return true;
	return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, part);
}

/* A removal reaches each entry through its open directory. It keeps the entry's path only for the message. */
typedef struct Removal
{
	HaPath path;
	int depth;
	HaFault *fault;
} Removal;

static bool remove_entry(int parent, const char *name, Removal *removal);

/* Removes what is in the open directory; closes it. */
static bool
empty_open(int fd, Removal *removal)
{
	char *path = removal->path.text;
	size_t length = strlen(path);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	struct dirent *entry;
	bool ok = true;
	int error;

	if (dir == NULL)
	{
		if (fd >= 0)
			close_keeping_errno(fd);
		return ha_file_fault(removal->fault, HA_FILE_OPEN_DIRECTORY, path);
	}
	removal->depth++;
	while (ok && (entry = readdir(dir)) != NULL)
	{
		if (is_dots(entry->d_name))
			continue;
		snprintf(path + length, sizeof(removal->path.text) - length, "/%s", entry->d_name);
		ok = remove_entry(dirfd(dir), entry->d_name, removal);
		path[length] = '\0';
	}
	removal->depth--;
	error = errno;
	closedir(dir);
	errno = error;
	return ok;
}

static bool
remove_entry(int parent, const char *name, Removal *removal)
{
	if (unlinkat(parent, name, 0) == 0 || errno == ENOENT)
		return true;
	if ((errno == EISDIR || errno == EPERM) && removal->depth < DEPTH_MAX)
	{
		int refusal = errno;
		int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

		/* EPERM can also mean a file that we may not remove, and is then the reason to report. */
		if (fd < 0 && errno == ENOTDIR)
			errno = refusal;
		else if (!empty_open(fd, removal))
			return false;
		else if (unlinkat(parent, name, AT_REMOVEDIR) == 0)
			return true;
	}
	return ha_file_fault(removal->fault, HA_FILE_REMOVE, removal->path.text);
}

bool
ha_files_empty(const char *path, HaFault *fault)
{
	Removal removal = {.path = ha_path("%s", path), .fault = fault};

	return empty_open(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), &removal);
}

bool
ha_files_remove_tree(const char *path, HaFault *fault)
{
	Removal removal = {.path = ha_path("%s", path), .fault = fault};

	return remove_entry(AT_FDCWD, path, &removal);
}

bool
ha_files_sync_directory(const char *path, HaFault *fault)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool ok;

	if (fd < 0)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, path);
	ok = fsync(fd) == 0 || ha_file_fault(fault, HA_FILE_SYNC, path);
	close_keeping_errno(fd);
	return ok;
}

static bool
sync_parent(const char *path, HaFault *fault)
{
	char parent[PATH_MAX] = ".";
	const char *slash = strrchr(path, '/');

	if (slash != NULL)
		snprintf(parent, sizeof(parent), "%.*s", slash == path ? 1 : (int) (slash - path), path);
	return ha_files_sync_directory(parent, fault);
}

static bool
write_all(int fd, const void *bytes, size_t count)
{
	const char *from = bytes;

	while (count > 0)
	{
		ssize_t written = write(fd, from, count);

		if (written < 0 && errno == EINTR)
			continue;
		if (written <= 0)
			return false;
		from += written;
		count -= (size_t) written;
	}
	return true;
}

/* Keeps errno, and returns false. */
static bool
drop(const char *path)
{
	int error = errno;

	(void) unlink(path);
	errno = error;
	return false;
}

/* This function closes a new file. The file is made durable if it is complete, and is removed otherwise. */
static bool
finish_file(int fd, const char *path, bool complete, HaFault *fault)
{
	if (complete && fsync(fd) != 0)
		complete = ha_file_fault(fault, HA_FILE_SYNC, path);
	if (!complete)
	{
		close_keeping_errno(fd);
		return drop(path);
	}
	if (close(fd) == 0)
		return true;
	ha_file_fault(fault, HA_FILE_WRITE, path);
	return drop(path);
}

/* `like`: the file whose mode and owner it gets; NULL = none. */
static bool
replace(const char *real, const void *bytes, size_t count, mode_t mode, const struct stat *like, HaFault *fault)
{
	const char *suffix = like != NULL ? EDITED_SUFFIX : ".new";
	char temporary[PATH_MAX];
	bool complete;
	int fd;

	if (!copy_path(temporary, real, suffix))
		return ha_file_fault(fault, HA_FILE_WRITE, real);
	(void) unlink(temporary);
	fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
	if (fd < 0)
		return ha_file_fault(fault, HA_FILE_WRITE, temporary);
	if (like != NULL &&
		(fchmod(fd, like->st_mode & 07777) != 0 || (geteuid() == 0 && fchown(fd, like->st_uid, like->st_gid) != 0)))
		complete = ha_file_fault(fault, HA_FILE_SET_PERMISSIONS, temporary);
	else
		complete = write_all(fd, bytes, count) || ha_file_fault(fault, HA_FILE_WRITE, temporary);
	if (!finish_file(fd, temporary, complete, fault))
		return false;
	if (!ha_files_rename(temporary, real, fault))
		return drop(temporary);
	return sync_parent(real, fault);
}

bool
ha_files_write(const char *path, const void *bytes, size_t count, mode_t mode, HaFault *fault)
{
	return replace(path, bytes, count, mode, NULL, fault);
}

bool
ha_files_edit(const char *path, const void *bytes, size_t count, HaFault *fault)
{
	char real[PATH_MAX];
	struct stat about;
	bool exists = realpath(path, real) != NULL && stat(real, &about) == 0;

	return replace(exists ? real : path, bytes, count, 0600, exists ? &about : NULL, fault);
}

bool
ha_files_write_line(const char *directory, const char *name, const char *text, HaFault *fault)
{
	char path[PATH_MAX];
	char line[2048];
	int length = snprintf(line, sizeof(line), "%.2000s\n", text);

	if (!ha_files_path(path, directory, name))
		return ha_file_fault(fault, HA_FILE_ACCESS, directory);
	return ha_files_write(path, line, (size_t) length, S_IRUSR | S_IWUSR, fault);
}

static bool
remove_file(const char *path, HaFault *fault)
{
	return unlink(path) == 0 || errno == ENOENT || ha_file_fault(fault, HA_FILE_REMOVE, path);
}

bool
ha_files_remove(const char *directory, const char *name, HaFault *fault)
{
	char path[PATH_MAX];

	if (!ha_files_path(path, directory, name))
		return ha_file_fault(fault, HA_FILE_ACCESS, directory);
	return remove_file(path, fault);
}

bool
ha_files_rename(const char *from, const char *to, HaFault *fault)
{
	return rename(from, to) == 0 || ha_file_fault_rename(fault, from, to);
}

void
ha_files_discard(const char *path)
{
	(void) remove_file(path, HA_FILE_WARN);
}

int
ha_files_glob(const char *directory, const char *pattern, int flags, glob_t *found)
{
	char whole[3 * PATH_MAX];
	size_t used = 0;

	for (const char *c = directory; *c != '\0' && c < directory + PATH_MAX; c++)
	{
		if (strchr("\\*?[]{},~", *c) != NULL)
			whole[used++] = '\\';
		whole[used++] = *c;
	}
	snprintf(whole + used, sizeof(whole) - used, "%s%s", used > 0 && pattern[0] != '\0' ? "/" : "", pattern);
	return glob(whole, flags, NULL, found);
}

char *
ha_files_read(const char *path, size_t limit, size_t *count)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat about = {0};
	char *bytes = NULL;
	size_t used = 0;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &about) != 0 || !S_ISREG(about.st_mode) || (size_t) about.st_size > limit)
	{
		errno = S_ISREG(about.st_mode) ? EFBIG : EINVAL;
		close(fd);
		return NULL;
	}
	bytes = malloc((size_t) about.st_size + 1);
	while (bytes != NULL && used < (size_t) about.st_size)
	{
		ssize_t got = read(fd, bytes + used, (size_t) about.st_size - used);

		if (got < 0 && errno != EINTR)
		{
			free(bytes);
			bytes = NULL;
		}
		else if (got == 0)
			break;
		else if (got > 0)
			used += (size_t) got;
	}
	close(fd);
	if (bytes == NULL)
		return NULL;
	bytes[used] = '\0';
	if (count != NULL)
		*count = used;
	return bytes;
}

static bool
copy_bytes(int in, const char *from, int out, const char *to, HaFault *fault)
{
	char *bytes = malloc(COPY_BYTES);
	bool ok = bytes != NULL || ha_file_fault(fault, HA_FILE_READ, from);

	while (ok)
	{
		ssize_t got = read(in, bytes, COPY_BYTES);

		if (got == 0)
			break;
		if (got > 0)
			ok = write_all(out, bytes, (size_t) got) || ha_file_fault(fault, HA_FILE_WRITE, to);
		else if (errno != EINTR)
			ok = ha_file_fault(fault, HA_FILE_READ, from);
	}
	free(bytes);
	return ok;
}

bool
ha_files_copy(const char *from, const char *to, HaFault *fault)
{
	int in = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	int out;
	bool ok;

	if (in < 0)
		return ha_file_fault(fault, HA_FILE_READ, from);
	out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (out < 0)
		ok = ha_file_fault(fault, HA_FILE_WRITE, to);
	else
		ok = finish_file(out, to, copy_bytes(in, from, out, to, fault), fault);
	close_keeping_errno(in);
	return ok;
}

uint64_t
ha_files_space(const char *path)
{
	struct statvfs about;

	if (statvfs(path, &about) != 0)
		return 0;
	if (about.f_blocks == 0)
		errno = ENOTSUP;
	return (uint64_t) about.f_bavail * about.f_frsize;
}

bool
ha_files_can_fill(const char *path)
{
	char above[PATH_MAX];

	snprintf(above, sizeof(above), "%s", path);
	return access(ha_files_exists(path) ? path : dirname(above), W_OK) == 0;
}

bool
ha_files_lets_others_reach(const char *path)
{
	HaPath above = ha_path("%s", path);
	struct stat about;

	for (char *end; (end = strrchr(above.text, '/')) != NULL;)
	{
		*end = '\0';
		if (stat(above.text, &about) == 0 && (about.st_mode & S_IXOTH) == 0)
			return false;
	}
	return true;
}

bool
ha_files_lets_others_in(const char *directories)
{
	size_t length;

	for (const char *item = directories + strspn(directories, ", \""); *item != '\0';
		 item += length + strspn(item + length, ", \""))
	{
		length = strcspn(item, ", \"");
		if ((*item == '/' || *item == '@') && ha_files_lets_others_reach(ha_path("%.*s/", (int) length, item).text))
			return true;
	}
	return false;
}
