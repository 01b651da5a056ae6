/*
 * shmem.h: the shared memory of this domain, by the rules of runtime/server/shmem.h.
 */
#ifndef HA_INSPECT_SERVER_SHMEM_H
#define HA_INSPECT_SERVER_SHMEM_H

#include "runtime/server/shmem.h"
#include "inspect/server/monitor/errors.h"
#include "inspect/server/monitor/monitor.h"

typedef struct HaInspectShmem
{
	/* The monitor's: what came of its duties, see monitor.h. */
	HaBox duties_box;
	HaDutyRuns duties[2];

	HaErrorCounts errors;
} HaInspectShmem;

extern HaInspectShmem *ha_inspect_shmem;
extern const HaShmemPart ha_inspect_shmem_part;

#endif
