/*
 * scratch.c: see scratch.h.
 */
#include "backup/pgbackrest/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/files.h"
#include "common/signals.h"

#define PREFIX "scratch."
#define MAKE_TRIES 5

static int
open_directory(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static void
remove_abandoned(const HaRepository *repository)
{
	DIR *dir = opendir(ha_repository_path(repository, "wal").text);
	const struct dirent *entry;

	while (dir != NULL && (entry = readdir(dir)) != NULL)
	{
		HaPath path = ha_repository_path(repository, "wal/%s", entry->d_name);
		int fd = strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0 ? open_directory(path.text) : -1;

		if (fd < 0)
			continue;
		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			(void) ha_files_remove_tree(path.text, HA_FILE_WARN);
		close(fd);
	}
	if (dir != NULL)
		closedir(dir);
}

/* Another process can take the directory for abandoned before it is locked, so this function may try again. */
static bool
make_locked(HaScratch *scratch, const HaRepository *repository)
{
	for (int i = 0; i < MAKE_TRIES; i++)
	{
		scratch->path = ha_repository_path(repository, "wal/" PREFIX "XXXXXX");
		if (mkdtemp(scratch->path.text) == NULL)
			return false;
		scratch->lock = open_directory(scratch->path.text);
		if (scratch->lock < 0)
			continue;
		if ((flock(scratch->lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
			ha_files_exists(scratch->path.text))
			return true;
		close(scratch->lock);
	}
	return false;
}

/* The pipe ends when the owner and its workers have ended, so nobody writes to the directory any more. */
static void
run_cleaner(const char *path, int lifeline)
{
	char byte;

	(void) ha_process_hold_signals();
	(void) setsid();
	if (dup2(lifeline, STDIN_FILENO) >= 0)
	{
		ha_process_close_from(STDOUT_FILENO);
		if (read(STDIN_FILENO, &byte, 1) == 0)
			(void) ha_files_remove_tree(path, HA_FILE_WARN);
	}
	_exit(0);
}

bool
ha_scratch_make(HaScratch *scratch, const HaRepository *repository, HaFault *fault)
{
	int ends[2] = {-1, -1};

	remove_abandoned(repository);
	if (!make_locked(scratch, repository))
	{
		scratch->path.text[0] = '\0';
		return ha_fault(fault, NULL, "could not create a directory in \"%s/wal\": %s", repository->directory,
						strerror(errno));
	}
	scratch->cleaner = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
	if (scratch->cleaner == 0)
		run_cleaner(scratch->path.text, ends[0]);
	if (ends[0] >= 0)
		close(ends[0]);
	scratch->lifeline = ends[1];
	return true;
}

void
ha_scratch_remove(HaScratch *scratch)
{
	if (scratch->path.text[0] == '\0')
		return;
	(void) ha_files_remove_tree(scratch->path.text, HA_FILE_WARN);
	if (scratch->cleaner > 0 && kill(scratch->cleaner, SIGKILL) == 0)
		(void) waitpid(scratch->cleaner, NULL, 0);
	if (scratch->lifeline >= 0)
		close(scratch->lifeline);
	close(scratch->lock);
	scratch->path.text[0] = '\0';
}
