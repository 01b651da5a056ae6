/*
 * rescue.h: rebuilds from the WAL the row versions that PostgreSQL has pruned from their pages.
 *
 * The values of a version never change, so it is enough to know what was last put at its place. The first change of a
 * page after a checkpoint logs an image of the page, and each later insert or update logs its version. The WAL is read
 * from the first wanted change on, and from further back until each version is found or the oldest file is reached.
 */
#ifndef HA_ROWS_SERVER_RESCUE_H
#define HA_ROWS_SERVER_RESCUE_H

#include "access/htup.h"
#include "rows/server/parts.h"

typedef enum HaSide : uint8_t
{
	HA_SIDE_OLD,
	HA_SIDE_NEW
} HaSide;

static inline HaWalTid
ha_rescue_place(const HaChange *change, HaSide side)
{
	if (side == HA_SIDE_OLD)
		return change->old;
	return change->new;
}

/* The caller names all missing versions by their changes, and then runs the rescue once. */
extern void ha_rescue_want(const HaWork *work, uint32 change, HaSide side);
extern void ha_rescue_run(const HaWork *work);

/* Returns a copy, or NULL if the WAL does not have the version. Only its values count, not its xids. */
extern HeapTuple ha_rescue_get(uint32 change, HaSide side);

#endif
