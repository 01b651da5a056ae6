/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "cluster/server/shmem.h"

HaClusterShmem *ha_cluster_shmem;

static void
init(void *memory)
{
	ha_cluster_shmem = memory;
}

const HaShmemPart ha_cluster_shmem_part = {"pg_haops cluster", init, sizeof(HaClusterShmem), sizeof(pg_atomic_uint32)};
