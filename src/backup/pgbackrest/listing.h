/*
 * listing.h: a stanza's backups and WAL, for the catalog.
 */
#ifndef HA_BACKUP_PGBACKREST_LISTING_H
#define HA_BACKUP_PGBACKREST_LISTING_H

#include "backup/repository.h"

#define HA_PGBACKREST_NOTE "pgbackrest" /* the stored listing */

/*
 * This note has an object for each other repository of the stanza, under its number: the "count" of its backups, the
 * "newest" one as in "info", and the "error" of the last attempt, which began at "failed". The scheduler writes it.
 */
#define HA_PGBACKREST_OTHERS_NOTE "repositories"

/* The stanza's part of "info", the caller's. NULL if it cannot be read, or is another cluster's. */
extern json_t *ha_pgbackrest_info(const HaRepository *repository, HaFault *fault);

/* This function returns the numbers of all configured repositories as an array, the caller's, or NULL. */
extern json_t *ha_pgbackrest_repository_numbers(const HaRepository *repository, HaFault *fault);

/* This function tells whether an entry of "backup" in `info` is older than the last stanza-upgrade. */
extern bool ha_pgbackrest_is_before_upgrade(const json_t *info, const json_t *entry);

/*
 * "backups" as in "info", those from "before_upgrade", the names of the archived "segments" and "histories", their
 * "highest_timeline", and the cluster's "timeline" (timeline.h).
 */
extern json_t *ha_pgbackrest_list(const HaRepository *repository, HaFault *fault);

#endif
