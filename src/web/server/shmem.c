/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "web/server/shmem.h"

HaWebShmem *ha_web_shmem;

static void
init(void *memory)
{
	ha_web_shmem = memory;
}

const HaShmemPart ha_web_shmem_part = {"pg_haops web", init, sizeof(HaWebShmem)};
