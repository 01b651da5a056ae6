/*
 * room.c: see room.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "rejoin/clone/room.h"
#include "common/files.h"

bool
ha_room_has(const char *path, uint64_t bytes)
{
	errno = 0;
	return ha_files_space(path) >= bytes || errno != 0;
}

bool
ha_room_take(HaRoom *room, const char *place, uint64_t bytes, HaFault *fault)
{
	char path[PATH_MAX];
	struct stat about;
	int i = 0;

	snprintf(path, sizeof(path), "%s", place);
	while (stat(path, &about) != 0)
	{
		char *slash = strrchr(path, '/');

		if (slash == NULL || strcmp(path, "/") == 0)
			return true;
		slash[slash == path] = '\0';
	}
	while (i < room->count && room->device[i] != about.st_dev)
		i++;
	room->count += i == room->count;
	room->device[i] = about.st_dev;
	room->bytes[i] += bytes;
	return ha_room_has(path, room->bytes[i]) ||
		ha_fault(fault,
				 "make room; a member without room for a second copy must leave, and join with empty directories",
				 "the copy needs %llu MB, and there are only %llu MB for \"%s\"",
				 (unsigned long long) (room->bytes[i] >> 20), (unsigned long long) (ha_files_space(path) >> 20), place);
}
