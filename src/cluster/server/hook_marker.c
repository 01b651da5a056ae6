/*
 * hook_marker.c: see hook_marker.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/hook_marker.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/files.h"
#include "runtime/server/guc.h"

static char path[MAXPGPATH];
static int fd = -1;
static bool tried = false; /* to create it */

static void
close_marker(void)
{
	if (fd >= 0)
		close(fd);
	fd = -1;
}

HaHookMarker
ha_hook_marker_load(void)
{
	ha_guc_state_path("needs_demote", path);
	close_marker();
	fd = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? HA_HOOK_MARKER_ABSENT : HA_HOOK_MARKER_PRESENT;
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return HA_HOOK_MARKER_LOCKED;
	if (ha_files_exists(path))
		return HA_HOOK_MARKER_PRESENT;
	close_marker();
	return HA_HOOK_MARKER_ABSENT;
}

bool
ha_hook_marker_exists(void)
{
	return fd >= 0;
}

void
ha_hook_marker_create(void)
{
	char directory[MAXPGPATH];

	if (fd >= 0 || tried)
		return;
	tried = true;
	ha_guc_state_path(NULL, directory);
	fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) != 0 || !ha_files_sync_directory(directory, HA_FAULT_IGNORED))
		ereport(WARNING, errmsg("pg_haops: could not create \"%s\": %m", path),
				errdetail("pg_haops.on_demote may not run after a power failure."));
}

/* Not flushed: at worst on_demote runs once more. */
void
ha_hook_marker_remove(void)
{
	if (fd >= 0 && unlink(path) != 0 && errno != ENOENT)
		ereport(WARNING, errmsg("pg_haops: could not remove \"%s\": %m", path));
	close_marker();
	tried = false;
}
