/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "pooler/server/shmem.h"

HaPoolerShmem *ha_pooler_shmem;

static void
init(void *memory)
{
	ha_pooler_shmem = memory;
}

const HaShmemPart ha_pooler_shmem_part = {"pg_haops pooler", init, sizeof(HaPoolerShmem)};
