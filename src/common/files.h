/*
 * files.h: small files and folders, written so that a crash leaves either the old content or the new one.
 *
 * These functions wait for the disk, so the ha worker never calls them. Functions that remove or copy do not follow
 * symbolic links below the named path.
 *
 * Errors are in errno unless a function says otherwise. A function that changes something also fills in a fault, with
 * the step and the path that failed, such as a file deep in a tree. A function that only looks takes no fault, because
 * a missing file is an answer for most callers; the others call ha_file_fault().
 */
#ifndef HA_COMMON_FILES_H
#define HA_COMMON_FILES_H

#include <glob.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/file_fault.h"

/* directory/name into path[PATH_MAX]; false (and an empty path) when it is too long. */
extern bool ha_files_path(char path[PATH_MAX], const char *directory, const char *name);

/* Is there something under this name, a dangling link too? */
extern bool ha_files_exists(const char *path);
extern bool ha_files_is_directory(const char *path);

/* Is it a link, or a file system that is mounted there? Before Linux 5.8 mounts are not seen. */
extern bool ha_files_is_apart(const char *path);

/* True when there is no such directory, or nothing is in it. False with errno otherwise (ENOTEMPTY, ENOTDIR, ...). */
extern bool ha_files_is_empty(const char *path);

/* May every account enter all directories above this absolute path? By their modes only. */
extern bool ha_files_lets_others_reach(const char *path);

/* May every account enter one of these directories, as unix_socket_directories lists them? By their modes only. */
extern bool ha_files_lets_others_in(const char *directories);

/* May we write in that directory; or make it, when only its last part is missing? False with errno. */
extern bool ha_files_can_fill(const char *path);

/* Makes the directory and what is missing above it. An existing one is fine. */
[[nodiscard]] extern bool ha_files_make_directory(const char *path, mode_t mode, HaFault *fault);

/* Removes it and all that is below; a missing one is fine. */
[[nodiscard]] extern bool ha_files_remove_tree(const char *path, HaFault *fault);

/* Removes all that is in the directory, which stays. */
[[nodiscard]] extern bool ha_files_empty(const char *path, HaFault *fault);

[[nodiscard]] extern bool ha_files_rename(const char *from, const char *to, HaFault *fault);

/* This function removes a file if it is there, and warns as with HA_FILE_WARN if it cannot. */
extern void ha_files_discard(const char *path);

/* Makes names in the directory durable. */
[[nodiscard]] extern bool ha_files_sync_directory(const char *path, HaFault *fault);

/*
 * Writes the whole file: to path.new, durable, then renamed into place, and that durable too. It replaces whatever has
 * the name, a symbolic link too.
 */
[[nodiscard]] extern bool
ha_files_write(const char *path, const void *bytes, size_t count, mode_t mode, HaFault *fault);

/* The same for a file of the DBA's: a symbolic link is followed, and mode and owner are kept; a new one gets 0600. */
[[nodiscard]] extern bool ha_files_edit(const char *path, const void *bytes, size_t count, HaFault *fault);

/* directory/name with one line of text, 0600; and gone, if it was there. */
[[nodiscard]] extern bool
ha_files_write_line(const char *directory, const char *name, const char *text, HaFault *fault);
[[nodiscard]] extern bool ha_files_remove(const char *directory, const char *name, HaFault *fault);

/* Reads all of a regular file, up to `limit` bytes (EFBIG beyond), with a zero after it. NULL with errno; to be freed.
 */
extern char *ha_files_read(const char *path, size_t limit, size_t *count);

/* Copies one regular file, durable; `to` must not exist. */
[[nodiscard]] extern bool ha_files_copy(const char *from, const char *to, HaFault *fault);

/*
 * This function is glob() for a pattern below a directory, whose name may have any characters. Either may be empty,
 * and the other then stands alone. The caller runs globfree() in any case.
 */
extern int ha_files_glob(const char *directory, const char *pattern, int flags, glob_t *found);

/* Bytes that we may still write where the path is; 0 with errno when that can't be said. */
extern uint64_t ha_files_space(const char *path);

#endif
