/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "migration/server/shmem.h"

HaMigrationShmem *ha_migration_shmem = NULL;

static void
init(void *memory)
{
	ha_migration_shmem = memory;
}

const HaShmemPart ha_migration_shmem_part = {"pg_haops guarded sessions", init, offsetof(HaMigrationShmem, session),
											 sizeof(HaGuardedSession)};
