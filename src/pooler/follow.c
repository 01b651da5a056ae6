/*
 * follow.c: see follow.h.
 */
#include "pooler/follow.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/files.h"
#include "common/path.h"
#include "common/signals.h"

#define FILE_BYTES_MAX ((size_t) 16 * 1024 * 1024)
#define INCLUDED_FILES_MAX 32
#define LOCK_TRIES 500
#define LOCK_AGAIN_US (2 * HA_US_PER_MS)

/* The file itself may be replaced, so its directory is locked. The result is a descriptor to be closed, or -1. */
static int
lock_directory(const char *path)
{
	HaPath copy = ha_path("%s", path);
	int directory = open(dirname(copy.text), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	for (int i = 0; directory >= 0 && i < LOCK_TRIES && flock(directory, LOCK_EX | LOCK_NB) != 0; i++)
		(void) ha_process_pause(LOCK_AGAIN_US);
	return directory;
}

/*
 * The file is valid after each step: it grows by empty lines, is overwritten at that size, and loses the empty lines.
 * A full disk stops the first step.
 */
static bool
overwrite(const char *path, const char *text)
{
	int file = open(path, O_WRONLY | O_CLOEXEC);
	off_t before = file >= 0 ? lseek(file, 0, SEEK_END) : -1;
	off_t after = (off_t) strlen(text);
	off_t size = before > after ? before : after;
	char *padded = before >= 0 ? malloc((size_t) size + 1) : NULL;
	bool written = padded != NULL &&
		write(file, memset(padded, '\n', (size_t) size), (size_t) (size - before)) == size - before &&
		fsync(file) == 0 && pwrite(file, memcpy(padded, text, (size_t) after), (size_t) size, 0) == size &&
		fsync(file) == 0 && ftruncate(file, after) == 0 && fsync(file) == 0;
	int error = errno;

	free(padded);
	if (file >= 0)
		close(file);
	errno = error;
	return written;
}

/* A new file is safer in a crash, but it would belong to this user and group, and needs a writable directory. */
static bool
write_file(const char *path, const char *text)
{
	struct stat about;

	return (stat(path, &about) == 0 && about.st_uid == geteuid() && about.st_gid == getegid() && about.st_nlink == 1 &&
			ha_files_edit(path, text, strlen(text), HA_FAULT_IGNORED)) ||
		overwrite(path, text);
}

/* This function returns the new text, to be freed, or NULL with a fault. */
static char *
read_and_rewrite(const char *path, HaIniRewrite *rewrite, bool *changed, HaFault *fault)
{
	size_t size;
	char *before = access(path, W_OK) == 0 ? ha_files_read(path, FILE_BYTES_MAX, &size) : NULL;
	char *after = before != NULL ? ha_ini_rewrite(before, rewrite) : NULL;
	bool usable = after != NULL && strlen(before) == size && rewrite->followers > 0;

	if (after == NULL)
	{
		ha_file_fault(fault, HA_FILE_OPEN, path);
		ha_fault_hint(fault, "let the server's user read and write that file");
	}
	else if (strlen(before) != size)
		ha_fault(fault, "save it as UTF-8", "file \"%s\" contains a zero byte", path);
	else if (!usable)
		ha_fault(fault, "set host and port of its databases to those of a member, as pg_haops status shows them",
				 "no database in file \"%s\" points at a member", path);
	*changed = usable && strcmp(before, after) != 0;
	free(before);
	if (usable)
		return after;
	free(after);
	return NULL;
}

bool
ha_follow_check(const HaPooler *pooler, HaIniRewrite *rewrite, HaFault *fault)
{
	bool changed;
	char *text = read_and_rewrite(pooler->value[HA_POOLER_FILE], rewrite, &changed, fault);
	bool usable = text != NULL;

	free(text);
	return usable;
}

bool
ha_follow_rewrite(const HaPooler *pooler, HaIniRewrite *rewrite, bool *changed, HaFault *fault)
{
	const char *path = pooler->value[HA_POOLER_FILE];
	int lock = lock_directory(path);
	char *text = read_and_rewrite(path, rewrite, changed, fault);
	bool done = text != NULL && (!*changed || write_file(path, text) || ha_file_fault(fault, HA_FILE_WRITE, path));

	free(text);
	if (lock >= 0)
		close(lock);
	return done;
}

/* PgBouncer does not list the fallback "*", only the databases that clients have used through it. */
static bool
is_in_effect(const HaPoolerDatabases *databases, const HaIniRewrite *rewrite)
{
	bool any_at_member = false;

	for (int i = 0; i < databases->count; i++)
	{
		const HaPoolerDatabase *database = &databases->database[i];

		if (ha_endpoint_equal(&database->server, &rewrite->leader) &&
			(rewrite->sample[0] == '\0' || strcmp(rewrite->sample, database->name) == 0))
			return true;
		any_at_member |= ha_endpoint_is_member(&database->server, rewrite->config);
	}
	return rewrite->sample[0] == '\0' && !any_at_member;
}

bool
ha_follow_look(HaConsole *console, bool reloads, HaPoolerDatabases *databases)
{
	/* A pooler that rejects the reload still says where it leads. */
	if (reloads && !ha_console_command(console, "RELOAD", NULL, HA_CONSOLE_LIMIT_US) &&
		!ha_console_was_refused(console))
		return false;
	return ha_console_databases(console, databases);
}

bool
ha_follow_reload(HaConsole *console, const HaIniRewrite *rewrite, bool changed)
{
	HaPoolerDatabases databases = {0};
	bool done = changed || ha_console_databases(console, &databases);

	if (done && (changed || rewrite->sample[0] == '\0' || !is_in_effect(&databases, rewrite)))
		done = ha_console_command(console, "RELOAD", NULL, HA_CONSOLE_LIMIT_US) &&
			ha_console_databases(console, &databases);
	if (done && !is_in_effect(&databases, rewrite))
		done = ha_fault(&console->fault, HA_FOLLOW_INCLUDE_HINT,
						"the pooler does not use file \"%s\" after a reload; see its log",
						console->pooler->value[HA_POOLER_FILE]);
	ha_console_free_databases(&databases);
	return done;
}

/* A relative path starts at the pooler's working directory, which is not known, so it could name any file. */
bool
ha_follow_is_left_out(HaConsole *console)
{
	HaPath *files = calloc(INCLUDED_FILES_MAX + 1, sizeof(HaPath));
	int count = 1;
	struct stat wanted;
	bool left_out = files != NULL && stat(console->pooler->value[HA_POOLER_FILE], &wanted) == 0 &&
		ha_console_setting(console, "conffile", files[0].text, sizeof(files[0].text));

	for (int i = 0; left_out && i < count; i++)
	{
		size_t size;
		struct stat about;
		bool is_other = files[i].text[0] == '/' && stat(files[i].text, &about) == 0 && S_ISREG(about.st_mode) &&
			(about.st_dev != wanted.st_dev || about.st_ino != wanted.st_ino);
		char *text = is_other ? ha_files_read(files[i].text, FILE_BYTES_MAX, &size) : NULL;
		const char *at = text;

		left_out = text != NULL;
		while (left_out && ha_ini_next_include(&at, files[count].text, sizeof(files[count].text)))
			left_out = ++count <= INCLUDED_FILES_MAX;
		free(text);
	}
	free(files);
	return left_out;
}
