/*
 * command.h: runs pgBackRest.
 */
#ifndef HA_BACKUP_PGBACKREST_COMMAND_H
#define HA_BACKUP_PGBACKREST_COMMAND_H

#include "backup/repository.h"

#define HA_PGBACKREST_COPY_US (7 * HA_DAY_US) /* its own time-outs end what hangs */

/*
 * Runs it with the stanza's options and these, which end with NULL. Returns its output, to be freed, or NULL with a
 * fault, which lasts if stored data is damaged or missing.
 */
extern char *
ha_pgbackrest_run(const HaRepository *repository, const char *const *arguments, HaUs limit_us, HaFault *fault);

/* The same, without the output. */
extern bool
ha_pgbackrest_succeeds(const HaRepository *repository, const char *const *arguments, HaUs limit_us, HaFault *fault);

/* Fills in the places that can hold its keys: fewer than HA_CELL_HIDDEN_MAX. */
extern void ha_pgbackrest_list_secrets(const HaRepository *repository, const char **paths);

#endif
