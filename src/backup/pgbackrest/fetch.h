/*
 * fetch.h: fetches files from a stanza's WAL archive.
 */
#ifndef HA_BACKUP_PGBACKREST_FETCH_H
#define HA_BACKUP_PGBACKREST_FETCH_H

#include "backup/repository.h"

/* Returns the bytes of an archived file, which the caller frees. */
extern char *ha_pgbackrest_fetch(const HaRepository *repository, const char *name, size_t *count, HaFault *fault);

#endif
