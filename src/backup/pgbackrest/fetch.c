/*
 * fetch.c: see fetch.h.
 */
#include <errno.h>
#include <unistd.h>

#include "backup/pgbackrest/command.h"
#include "backup/pgbackrest/fetch.h"
#include "common/files.h"

#define FETCH_US (600 * HA_SECOND_US)
#define FILE_BYTES_MAX ((size_t) 1 << 30)

char *
ha_pgbackrest_fetch(const HaRepository *repository, const char *name, size_t *count, HaFault *fault)
{
	HaPath data = ha_path("--pg1-path=%s/notes", repository->directory);
	HaPath path = ha_repository_path(repository, "wal/fetched.%d", (int) getpid());
	const char *const arguments[] = {"archive-get", data.text, "--reset-pg1-host", "--no-archive-async", name,
									 path.text,		NULL};
	char *bytes = NULL;

	if (!ha_pgbackrest_succeeds(repository, arguments, FETCH_US, fault))
		ha_fault_prefix(fault, "%s: ", name);
	else if ((bytes = ha_files_read(path.text, FILE_BYTES_MAX, count)) == NULL)
		ha_fault(fault, NULL, "could not read \"%s\": %s", path.text, strerror(errno));
	unlink(path.text);
	return bytes;
}
