/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_INSPECT_SERVER_SHMEM_H
#define HA_INSPECT_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "inspect/server/monitor/errors.h"
#include "inspect/server/monitor/monitor.h"

#define HA_DATABASE_HASH_SIZE 1021

typedef struct HaInspectShmem
{
	/* The monitor's: what came of its duties; and its one job at a time, see monitor.h. */
	HaBox duties_box;
	HaDutyRuns duties[2];
	HaJob job;
	pg_atomic_uint32 job_number; /* grows with each job; a worker with another number has been given up */

	/* Written by backends, at the database's OID modulo the size. */
	pg_atomic_uint32 installs[HA_DATABASE_HASH_SIZE];

	HaErrorCounts errors;
} HaInspectShmem;

extern HaInspectShmem *ha_inspect_shmem;
extern const HaShmemPart ha_inspect_shmem_part;

/* Grows when the extension is created or updated in the database, or in one that shares the counter. */
static inline pg_atomic_uint32 *
ha_monitor_installs(Oid database)
{
	return &ha_inspect_shmem->installs[database % HA_DATABASE_HASH_SIZE];
}

#endif
