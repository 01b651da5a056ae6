/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/shmem.h"

HaRejoinShmem *ha_rejoin_shmem;

static void
init(void *memory)
{
	ha_rejoin_shmem = memory;
}

const HaShmemPart ha_rejoin_shmem_part = {"pg_haops rejoin", init, sizeof(HaRejoinShmem)};
