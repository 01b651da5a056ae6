/*
 * arguments.c: see arguments.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/arguments.h"

#include <fcntl.h>
#include <unistd.h>

#include "utils/guc.h"
#include "utils/memutils.h"

#define COMMAND_LINE_MAX (64 * 1024)

/* PostgreSQL does not keep it; the kernel does. */
static int
read_words(char **arguments)
{
	char *line = malloc(COMMAND_LINE_MAX);
	int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
	ssize_t size = 0;
	ssize_t got = 0;
	int count = 0;

	if (line == NULL || fd < 0)
		ereport(FATAL, (errmsg("pg_haops: could not read the command line of the postmaster: %m")));
	while (size < COMMAND_LINE_MAX - 1 && (got = read(fd, line + size, COMMAND_LINE_MAX - 1 - size)) > 0)
		size += got;
	close(fd);
	line[size] = '\0';
	for (char *word = line; word < line + size && count < HA_ARGUMENTS_MAX; word += strlen(word) + 1)
		arguments[count++] = word;
	if (got > 0 || count == HA_ARGUMENTS_MAX || count == 0)
		ereport(FATAL, (errmsg("pg_haops: the command line of the postmaster is too long")));
	return count;
}

/* Does it give that setting: NAME=, -cNAME= or --NAME=? A - in the name stands for _. */
static bool
sets(const char *word, const char *name)
{
	word += strncmp(word, "-c", 2) == 0 || strncmp(word, "--", 2) == 0 ? 2 : 0;
	for (; *name != '\0' && (pg_tolower(*word) == *name || (*word == '-' && *name == '_')); name++)
		word++;
	return *name == '\0' && *word == '=';
}

/* The server has made these settings absolute. */
static char *
with_whole_path(char *word)
{
	static const char *const names[] = {"config_file", "data_directory", "hba_file", "ident_file"};
	const char *const paths[] = {ConfigFileName, DataDir, HbaFileName, IdentFileName};
	int length = (int) strcspn(word, "=");

	for (size_t i = 0; i < lengthof(names); i++)
	{
		if (sets(word, names[i]) && !is_absolute_path(word + length + 1))
			return MemoryContextStrdup(TopMemoryContext, psprintf("%.*s=%s", length, word, paths[i]));
	}
	return word;
}

int
ha_arguments_load(char *arguments[HA_ARGUMENTS_MAX + 1], char *config_directory)
{
	int count = read_words(arguments);
	char *start = config_directory; /* what -D names, unless config_file is given */

	arguments[0] = my_exec_path; /* 17 wants the full path */
	for (int i = 1; i < count; i++)
	{
		start = sets(arguments[i], "config_file") ? DataDir : start;
		arguments[i] = with_whole_path(arguments[i]);
	}
	if (getenv("PGDATA") != NULL && !is_absolute_path(getenv("PGDATA")))
		setenv("PGDATA", start, 1);
	for (int i = 1; i < count; i++)
	{
		if (strcmp(arguments[i], "-D") == 0 && i + 1 < count && !is_absolute_path(arguments[i + 1]))
			arguments[i + 1] = start;
		else if (strncmp(arguments[i], "-D", 2) == 0 && arguments[i][2] != '\0' && !is_absolute_path(arguments[i] + 2))
			arguments[i] = MemoryContextStrdup(TopMemoryContext, psprintf("-D%s", start));
	}
	return count;
}
