/*
 * versions.h: gives the row versions of changes, from their pages or from the WAL (rescue.h).
 *
 * A version is read by its place, whatever its visibility. That place may hold another row by now, which the xid of the
 * change tells.
 */
#ifndef HA_ROWS_SERVER_VERSIONS_H
#define HA_ROWS_SERVER_VERSIONS_H

#include "rows/server/rescue.h"

/* The tuple is a copy. It is NULL if the row had no such version, or if neither the page nor the WAL has it. */
typedef struct HaRowVersion
{
	bool exists;
	HeapTuple tuple;
	HaChangedFile *file;
} HaRowVersion;

/* These ask the rescue for the version of a change, or for those of all steps of a table, if their pages lack them. */
extern void ha_versions_want(const HaWork *work, uint32 change, HaSide side);
extern void ha_versions_want_steps(const HaWork *work, const HaChangedTable *table);

extern HaRowVersion ha_versions_fetch(const HaWork *work, uint32 change, HaSide side);

/* These take a step (lineage.h). */
extern HaRowVersion ha_versions_before(const HaWork *work, uint32 step);
extern HaRowVersion ha_versions_after(const HaWork *work, uint32 step);

static inline bool
ha_versions_is_missing(HaRowVersion version)
{
	return version.exists && version.tuple == NULL;
}

#endif
