/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/shmem.h"

HaReplicationShmem *ha_replication_shmem;

static void
init(void *memory)
{
	ha_replication_shmem = memory;
}

const HaShmemPart ha_replication_shmem_part = {"pg_haops replication", init, sizeof(HaReplicationShmem)};
