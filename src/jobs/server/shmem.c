/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "jobs/server/shmem.h"

HaJobsShmem *ha_jobs_shmem;

static void
init(void *memory)
{
	ha_jobs_shmem = memory;
}

const HaShmemPart ha_jobs_shmem_part = {"pg_haops jobs", init, sizeof(HaJobsShmem)};
