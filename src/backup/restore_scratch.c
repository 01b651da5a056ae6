/*
 * restore_scratch.c: of restore.h, the directory in the repository in which a table is restored by default.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "backup/restore.h"
#include "common/files.h"

int
ha_restore_scratch_open(const HaRepository *repository, HaPath *data, HaFault *fault)
{
	HaPath folder = ha_repository_path(repository, "scratch");
	const char *hint = "specify a new or empty directory with --data";
	int lock;

	*data = ha_path("%s/data", folder.text);
	if (!ha_files_make_directory(folder.text, 0700, fault))
	{
		ha_fault_hint(fault, hint);
		return -1;
	}
	lock = open(folder.text, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) != 0)
		ha_fault(fault, NULL, "cannot use directory \"%s\": %s", folder.text,
				 errno == EWOULDBLOCK ? "another restore is using it" : strerror(errno));
	else if (ha_files_empty(folder.text, fault))
		return lock;
	ha_fault_hint(fault, hint);
	close(lock);
	return -1;
}

void
ha_restore_scratch_close(const HaRepository *repository, int lock)
{
	if (lock < 0)
		return;
	(void) ha_files_empty(ha_repository_path(repository, "scratch").text, HA_FILE_WARN);
	close(lock);
}
