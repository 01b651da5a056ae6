/*
 * worker.h: a child process that waits for pgBackRest, so that this process can do other work meanwhile.
 */
#ifndef HA_BACKUP_PGBACKREST_WORKER_H
#define HA_BACKUP_PGBACKREST_WORKER_H

#include "common/child.h"
#include "common/fault.h"

typedef struct HaWorker
{
	HaChild child;
	HaFault *fault; /* This memory is shared with the child. It is NULL while the worker is unused. */
} HaWorker;

/* The function runs in the child, and must end soon after ha_process_interrupted(). */
typedef bool (*HaWorkerJob)(const void *self, HaFault *fault);

/* The child is interrupted when this process ends. After success, ha_worker_end() must follow. */
extern bool ha_worker_begin(HaWorker *worker, HaWorkerJob job, const void *self, HaFault *fault);

/* This function never waits. */
extern bool ha_worker_runs(HaWorker *worker);

/* Interrupts the job if it still runs, and returns its result. */
extern bool ha_worker_end(HaWorker *worker, HaFault *fault);

#endif
