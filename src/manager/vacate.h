/*
 * vacate.h: makes room for a joining member where another server lies, such as the one that a package has made.
 *
 * Nothing is deleted: its directory is renamed.
 */
#ifndef HA_MANAGER_VACATE_H
#define HA_MANAGER_VACATE_H

#include "common/path.h"
#include "member/local.h"

typedef struct HaVacated
{
	bool for_restore;		 /* The directory gets the ending ".before-restore". */
	bool is_of_lost_cluster; /* It may be a member's, and its new name gets a number if the usual one is taken. */
	HaPath data;
	HaPath kept; /* empty = nothing was moved */
	bool stopped;
} HaVacated;

/* This fails if the directory holds a copy that was interrupted, and says how to go on. */
[[nodiscard]] extern bool ha_vacate_refuse_unfinished(const char *data, HaFault *fault);

/* ha_local_open_new(), with a hint at --replace. */
extern bool ha_vacate_open(HaLocal *local, const HaLocalPlaces *places, HaFault *fault);

/* Stops the server if pg_lsclusters shows it. A member of a cluster is refused, and so is a server whose WAL lies
 * elsewhere, unless the caller was told where the new WAL goes. */
extern bool ha_vacate(HaVacated *vacated, const HaLocalPlaces *places, bool wal_placed, HaFault *fault);

/* Brings it back, and starts it if it ran. The new directory must be empty or gone. */
extern void ha_vacate_undo(const HaVacated *vacated);

#endif
