/*
 * process_alive.c: of process.h, what looks at a process that is no child of ours.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "common/process.h"

bool
ha_process_alive(pid_t pid)
{
	char path[64];
	char bytes[512];
	const char *after;
	ssize_t count;
	int fd;

	if (pid <= 0 || (kill(pid, 0) != 0 && errno != EPERM))
		return false;
	snprintf(path, sizeof(path), "/proc/%d/stat", (int) pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno != ENOENT;
	count = read(fd, bytes, sizeof(bytes) - 1);
	close(fd);
	if (count <= 0)
		return false;
	bytes[count] = '\0';
	after = strrchr(bytes, ')'); /* the state comes after the name, which may hold anything */
	return after == NULL || after[1] == '\0' || (after[2] != 'Z' && after[2] != 'X');
}
