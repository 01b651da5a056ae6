/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/shmem.h"

HaNotifyShmem *ha_notify_shmem;

static void
init(void *memory)
{
	ha_notify_shmem = memory;
}

const HaShmemPart ha_notify_shmem_part = {"pg_haops notify", init, sizeof(HaNotifyShmem)};
