/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/shmem.h"

HaFenceShmem *ha_fence_shmem;

static void
init(void *memory)
{
	ha_fence_shmem = memory;
	ha_fence_shmem->in_flight_count = ha_shmem_process_count();
}

const HaShmemPart ha_fence_shmem_part = {"pg_haops fence", init, sizeof(HaFenceShmem), sizeof(HaInFlight)};
