/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/shmem.h"

HaSettingsShmem *ha_settings_shmem;

static void
init(void *memory)
{
	ha_settings_shmem = memory;
	SpinLockInit(&ha_settings_shmem->logins.lock);
}

const HaShmemPart ha_settings_shmem_part = {"pg_haops settings", init, sizeof(HaSettingsShmem)};
