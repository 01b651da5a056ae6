/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/shmem.h"

HaInspectShmem *ha_inspect_shmem;

static void
init(void *memory)
{
	ha_inspect_shmem = memory;
	ha_errors_count_in(&ha_inspect_shmem->errors);
}

const HaShmemPart ha_inspect_shmem_part = {"pg_haops inspect", init, sizeof(HaInspectShmem)};
