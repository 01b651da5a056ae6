/*
 * room.h: does a copy fit on the file systems that it goes to? Space that can't be found out counts as enough.
 */
#ifndef HA_REJOIN_CLONE_ROOM_H
#define HA_REJOIN_CLONE_ROOM_H

#include <stdint.h>
#include <sys/types.h>

#include "common/fault.h"

#define HA_ROOM_PLACES_MAX 258

/* What the copy takes of each file system; all zero at first. */
typedef struct HaRoom
{
	int count;
	dev_t device[HA_ROOM_PLACES_MAX];
	uint64_t bytes[HA_ROOM_PLACES_MAX];
} HaRoom;

extern bool ha_room_has(const char *path, uint64_t bytes);

/* Adds `bytes` at `place`, which need not exist yet. False, with a fault, when its file system can't hold the sum. */
extern bool ha_room_take(HaRoom *room, const char *place, uint64_t bytes, HaFault *fault);

#endif
