/*
 * pgbackrest.h: pgBackRest as the engine of a repository (docs/pgbackrest.md).
 *
 * It stores backups and WAL; the repository's directory keeps only notes. Catalog, plans and drills work as with the
 * built-in engine, on a listing of the stanza and on WAL that is fetched when it is read. So a restore window comes
 * from the names of all archived files, and recovery needs neither the network nor pgBackRest's keys.
 */
#ifndef HA_BACKUP_PGBACKREST_PGBACKREST_H
#define HA_BACKUP_PGBACKREST_PGBACKREST_H

#include "backup/catalog.h"

/* This function lists the stanza again, and gives `backup` the label and size of the newest backup. */
extern bool ha_pgbackrest_read_newest(const HaRepository *repository, HaBackup *backup, HaFault *fault);

/* Reads all backups and WAL. A lasting fault: something is damaged. */
extern bool ha_pgbackrest_verify(const HaCatalog *catalog, HaFault *fault);

/* Stores a new listing with its restore windows, or the fault, for processes with listed_only. */
extern bool ha_pgbackrest_refresh(const HaRepository *repository, HaFault *fault);

#endif
