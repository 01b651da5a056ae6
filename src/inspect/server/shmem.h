/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_INSPECT_SERVER_SHMEM_H
#define HA_INSPECT_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "inspect/server/monitor/monitor.h"

typedef struct HaInspectShmem
{
	/* The monitor's: what came of its duties; and its one job at a time, see monitor.h. */
	HaBox duties_box;
	HaDutyRuns duties[2];
	HaBox samples_box;
	HaSamples samples[2];
	HaJob job;

	pg_atomic_uint32 extension_updates; /* counts committed ALTER EXTENSION statements */
} HaInspectShmem;

extern HaInspectShmem *ha_inspect_shmem;
extern const HaShmemPart ha_inspect_shmem_part;

#endif
