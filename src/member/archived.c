/*
 * archived.c: see archived.h.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "member/archived.h"
#include "common/files.h"
#include "common/path.h"
#include "common/process.h"

#define SEGMENT_NAME_LENGTH 24
#define NO_SEGMENT "000000000000000000000000"
#define FETCHED "pg_wal/RECOVERYHISTORY"
#define FETCH_LIMIT_US (20 * 1000 * HA_US_PER_MS)
#define SPARE_BYTES ((uint64_t) 4 << 30) /* for the rewind and the server */
#define TIMELINES_MAX 1000				 /* a command that never fails */

bool
ha_archived_mark(const char *data, const char *below, HaFault *fault)
{
	char wal[PATH_MAX];
	DIR *dir = ha_files_path(wal, data, "pg_wal") ? opendir(wal) : NULL;
	const struct dirent *entry;
	bool ok = dir != NULL || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, wal);

	while (ok && (entry = readdir(dir)) != NULL)
	{
		const char *name = entry->d_name;
		char ready[PATH_MAX + 64];
		char done[PATH_MAX + 64];

		snprintf(ready, sizeof(ready), "%s/archive_status/%.24s.ready", wal, name);
		snprintf(done, sizeof(done), "%s/archive_status/%.24s.done", wal, name);
		if (strlen(name) == SEGMENT_NAME_LENGTH && (below == NULL || strcmp(name, below) < 0))
			ok = ha_files_exists(ready) || ha_files_exists(done) || mknod(done, S_IFREG | 0600, 0) == 0 ||
				ha_file_fault(fault, HA_FILE_WRITE, done);
	}
	if (dir != NULL)
		closedir(dir);
	return ok;
}

void
ha_archived_offer_histories(const char *data)
{
	char path[PATH_MAX + 64];
	glob_t found = {0};

	(void) ha_files_glob(data, "pg_wal/*.history", 0, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *name = strrchr(found.gl_pathv[i], '/') + 1;
		struct stat about;

		/* An empty one only reserves a number. */
		snprintf(path, sizeof(path), "%s/pg_wal/archive_status/%s.done", data, name);
		if (stat(found.gl_pathv[i], &about) != 0 || about.st_size == 0 || ha_files_exists(path))
			continue;
		snprintf(path, sizeof(path), "%s/pg_wal/archive_status/%s.ready", data, name);
		(void) mknod(path, S_IFREG | 0600, 0);
	}
	globfree(&found);
}

void
ha_archived_keep_pending(const HaLocal *local, HaLsn fork, uint32_t segment_bytes)
{
	HaPath folder = ha_path("%s/" HA_LOCAL_PENDING_WAL, local->state);
	struct dirent **marks = NULL;
	int count = scandir(ha_path("%s/pg_wal/archive_status", local->data).text, &marks, NULL, alphasort);

	for (int i = 0; i < count; free(marks[i++]))
	{
		const char *name = marks[i]->d_name;
		HaPath from = ha_path("%s/pg_wal/%.24s", local->data, name);
		HaPath to = ha_path("%s/%.24s", folder.text, name);
		unsigned high;
		unsigned low;

		if (strlen(name) < SEGMENT_NAME_LENGTH || strcmp(name + SEGMENT_NAME_LENGTH, ".ready") != 0 ||
			sscanf(name, "%*8X%8X%8X", &high, &low) != 2 || ((HaLsn) high << 32) + (low + 1ULL) * segment_bytes > fork)
			continue;
		if (ha_files_make_directory(folder.text, 0700, HA_FAULT_IGNORED) && link(from.text, to.text) != 0 &&
			errno != EEXIST && ha_files_space(folder.text) > SPARE_BYTES)
			(void) ha_files_copy(from.text, to.text, HA_FILE_WARN);
	}
	free(marks);
	(void) ha_files_sync_directory(folder.text, HA_FILE_WARN);
}

void
ha_archived_expand(const char *command, const char *name, const char *path, char line[HA_ARCHIVED_LINE_SIZE])
{
	line[0] = '\0';
	for (const char *c = command; *c != '\0'; c++)
	{
		size_t used = strlen(line);
		char letter = c[0] == '%' && c[1] != '\0' && strchr("fpr%", c[1]) != NULL ? *++c : '\0';
		const char *word = letter == 'f' ? name : letter == 'p' ? path : letter == 'r' ? NO_SEGMENT : NULL;

		snprintf(line + used, HA_ARCHIVED_LINE_SIZE - used, "%.*s", word != NULL ? (int) strlen(word) : 1,
				 word != NULL ? word : c);
	}
}

bool
ha_archived_fetch(const HaLocal *local, const char *command, const char *name, const char *path, HaUs limit_us)
{
	char line[HA_ARCHIVED_LINE_SIZE];
	const char *const argv[] = {"/bin/sh", "-c", line, NULL};
	const HaProcessJob job = {.argv = argv, .keep_environment = true, .directory = local->data, .limit_us = limit_us};
	HaProcessEnd end;

	ha_archived_expand(command, name, path, line);
	return ha_process_run(&job, &end) &&
		ha_files_exists(ha_path("%s/%s", path[0] == '/' ? "" : local->data, path).text);
}

static bool
has_history(const HaLocal *local, const char *command, HaTli tli)
{
	bool found = ha_archived_fetch(local, command, ha_path("%08X.history", tli).text, FETCHED, FETCH_LIMIT_US);

	(void) ha_files_remove(local->data, FETCHED, HA_FILE_WARN);
	return found;
}

HaTli
ha_archived_tli_max(const HaLocal *local, HaTli tli)
{
	char command[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, "restore_command", command, HA_FAULT_IGNORED) ||
		command[0] == '\0')
		return tli;
	for (int i = 0; i < TIMELINES_MAX && has_history(local, command, tli + 1); i++)
		tli++;
	return tli;
}
