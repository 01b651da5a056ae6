/*
 * listing.h: a stanza's backups and WAL, for the catalog.
 */
#ifndef HA_BACKUP_PGBACKREST_LISTING_H
#define HA_BACKUP_PGBACKREST_LISTING_H

#include "backup/repository.h"

#define HA_PGBACKREST_NOTE "pgbackrest" /* the stored listing */

/* The stanza's part of "info", the caller's. NULL if it cannot be read, or is another cluster's. */
extern json_t *ha_pgbackrest_info(const HaRepository *repository, HaFault *fault);

/*
 * "backups" as in "info", the names of the archived "segments" and "histories", their "highest_timeline", and the
 * cluster's "timeline" (timeline.h).
 */
extern json_t *ha_pgbackrest_list(const HaRepository *repository, HaFault *fault);

#endif
