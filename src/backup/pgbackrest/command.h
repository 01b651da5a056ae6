/*
 * command.h: runs pgBackRest.
 */
#ifndef HA_BACKUP_PGBACKREST_COMMAND_H
#define HA_BACKUP_PGBACKREST_COMMAND_H

#include "backup/repository.h"

#define HA_PGBACKREST_COPY_US (7 * HA_DAY_US) /* its own time-outs end what hangs */

/*
 * Runs it with the stanza's options and these, which end with NULL. Returns its output, to be freed, or NULL with a
 * fault, which lasts if stored data is damaged or missing. The repository number 0 stands for all of them.
 */
extern char *
ha_pgbackrest_run(const HaRepository *repository, const char *const *arguments, HaUs limit_us, HaFault *fault);

/* The watcher is asked every few seconds while pgBackRest runs, and stops it by returning false. */
typedef struct HaPgbackrestWatcher
{
	bool (*may_continue)(void *self);
	void *self;
} HaPgbackrestWatcher;

/* This function runs a backup command, whose output is of no use. */
extern bool ha_pgbackrest_run_watched(const HaRepository *repository, const char *const *arguments,
									  HaPgbackrestWatcher watcher, HaFault *fault);

/* As ha_pgbackrest_run(), without the output. */
extern bool
ha_pgbackrest_succeeds(const HaRepository *repository, const char *const *arguments, HaUs limit_us, HaFault *fault);

/* Fills in the places that can hold its keys: fewer than HA_CELL_HIDDEN_MAX. */
extern void ha_pgbackrest_list_secrets(const HaRepository *repository, const char **paths);

#endif
