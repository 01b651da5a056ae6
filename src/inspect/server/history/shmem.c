/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/shmem.h"

HaRecorderShmem *ha_recorder_shmem;

static void
init(void *memory)
{
	ha_recorder_shmem = memory;
}

const HaShmemPart ha_recorder_shmem_part = {"pg_haops recorder", init, sizeof(HaRecorderShmem)};
