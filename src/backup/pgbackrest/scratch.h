/*
 * scratch.h: a private directory below the repository's wal/ that does not outlive the process that made it.
 *
 * A child process removes the directory when its owner ends in any way. If that child is killed too, the directory is
 * no longer locked, and the next process that makes one removes it.
 */
#ifndef HA_BACKUP_PGBACKREST_SCRATCH_H
#define HA_BACKUP_PGBACKREST_SCRATCH_H

#include "backup/repository.h"

typedef struct HaScratch
{
	HaPath path; /* The path is empty while there is no directory. */
	int lock;
	int lifeline; /* The cleaner waits for the end of this pipe. */
	pid_t cleaner;
} HaScratch;

extern bool ha_scratch_make(HaScratch *scratch, const HaRepository *repository, HaFault *fault);

/* Nothing happens if there is no directory. */
extern void ha_scratch_remove(HaScratch *scratch);

#endif
