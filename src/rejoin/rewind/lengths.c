/*
 * lengths.c: see lengths.h.
 *
 * One line for each file: its length and its path, base/5/1259 for instance.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rejoin/rewind/lengths.h"
#include "common/files.h"
#include "common/path.h"

#define DEPTH_MAX 5 /* pg_tblspc/16384/PG_15_202209061/5/16385 */
#define LIST_BYTES_MAX ((size_t) 4 * 1024 * 1024 * 1024)

typedef struct Walk
{
	const char *root;
	bool (*each)(void *self, const char *path, const char *name, uint64_t length); /* name: below the root */
	void *self;
} Walk;

/* The main fork of a relation or one of its segments: 1259, 1259.1. All other files pg_rewind copies whole. */
static bool
is_relation(const char *name)
{
	size_t digits = strspn(name, "0123456789");

	return digits > 0 &&
		(name[digits] == '\0' ||
		 (name[digits] == '.' && name[digits + 1] != '\0' &&
		  name[digits + 1 + strspn(name + digits + 1, "0123456789")] == '\0'));
}

/* Tablespaces are links, and pg_rewind follows them. */
static bool
walk(const Walk *w, const char *below, int depth)
{
	char directory[PATH_MAX];
	DIR *dir = ha_files_path(directory, w->root, below) ? opendir(directory) : NULL;
	struct dirent *entry;
	bool ok = dir != NULL;

	while (ok && (entry = readdir(dir)) != NULL)
	{
		char name[PATH_MAX];
		char path[PATH_MAX];
		struct stat about;

		if (entry->d_name[0] == '.' || !ha_files_path(name, below, entry->d_name) ||
			!ha_files_path(path, w->root, name) || stat(path, &about) != 0)
			continue;
		if (S_ISDIR(about.st_mode))
			ok = depth >= DEPTH_MAX || walk(w, name, depth + 1);
		else if (S_ISREG(about.st_mode) && is_relation(entry->d_name))
			ok = w->each(w->self, path, name, (uint64_t) about.st_size);
	}
	if (dir != NULL)
	{
		int error = errno;

		closedir(dir);
		errno = error;
	}
	return ok;
}

static bool
walk_all(const Walk *w)
{
	return walk(w, "global", 1) && walk(w, "base", 1) && walk(w, "pg_tblspc", 1);
}

/* ---- Before ---- */

static bool
write_one(void *self, const char *path, const char *name, uint64_t length)
{
	(void) path;
	return fprintf(self, "%" PRIu64 " %s\n", length, name) > 0;
}

bool
ha_lengths_keep(const char *state, const char *data, HaFault *fault)
{
	char *text = NULL;
	size_t size = 0;
	FILE *list = open_memstream(&text, &size);
	const Walk w = {data, write_one, list};
	bool ok = list != NULL && walk_all(&w);

	if (list != NULL && fclose(list) != 0)
		ok = false;
	if (ok)
		ok = ha_files_write(ha_path("%s/" HA_LENGTHS_FILE, state).text, text, size, 0600, fault);
	else
		ha_fault(fault, NULL, "%s", strerror(errno));
	free(text);
	return ok || ha_fault_prefix(fault, "could not record the sizes of the relation files: ");
}

/* ---- After ---- */

typedef struct Entry
{
	const char *name;
	uint64_t length;
} Entry;

typedef struct Entries
{
	size_t count;
	Entry *entry;
} Entries;

static int
compare(const void *a, const void *b)
{
	return strcmp(((const Entry *) a)->name, ((const Entry *) b)->name);
}

/* The entries point into the text. */
static bool
read_entries(char *text, Entries *entries)
{
	size_t lines = 0;
	char *line;

	for (const char *c = text; *c != '\0'; c++)
		lines += *c == '\n';
	entries->count = 0;
	entries->entry = malloc((lines + 1) * sizeof(Entry));
	while (entries->entry != NULL && entries->count < lines && (line = strsep(&text, "\n")) != NULL)
	{
		Entry *entry = &entries->entry[entries->count++];
		char *name;

		entry->length = strtoull(line, &name, 10);
		entry->name = name + strspn(name, " ");
	}
	if (entries->entry != NULL)
		qsort(entries->entry, entries->count, sizeof(Entry), compare);
	return entries->entry != NULL;
}

static bool
cut_one(void *self, const char *path, const char *name, uint64_t length)
{
	const Entries *entries = self;
	const Entry wanted = {name, 0};
	const Entry *was = bsearch(&wanted, entries->entry, entries->count, sizeof(Entry), compare);
	uint64_t before = was != NULL ? was->length : 0;

	return length <= before || truncate(path, (off_t) before) == 0;
}

bool
ha_lengths_restore(const char *state, const char *directory, HaFault *fault)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, HA_LENGTHS_FILE) ? ha_files_read(path, LIST_BYTES_MAX, NULL) : NULL;
	Entries entries = {0, NULL};
	const Walk w = {directory, cut_one, &entries};
	bool ok = text != NULL && read_entries(text, &entries) && walk_all(&w);

	if (text == NULL)
		ha_file_fault(fault, HA_FILE_READ, path);
	else if (!ok)
		ha_fault(fault, NULL, "%s", strerror(errno));
	free(entries.entry);
	free(text);
	return ok || ha_fault_prefix(fault, "could not restore the sizes of the relation files in \"%s\": ", directory);
}

bool
ha_lengths_empty(const char *directory, const char *name)
{
	const char *file = strrchr(name, '/');
	bool ok = true;

	for (unsigned segment = 0; ok && file != NULL && is_relation(file + 1); segment++)
	{
		char path[PATH_MAX];
		int fd;

		snprintf(path, sizeof(path), segment == 0 ? "%s/%s" : "%s/%s.%u", directory, name, segment);
		fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
		if (fd < 0)
			return errno == ENOENT;
		ok = fsync(fd) == 0;
		close(fd);
	}
	return ok;
}
