/*
 * shmem.c: see shmem.h.
 */
#include "runtime/server/compat.h"

#include "alerts/server/shmem.h"

HaAlertsShmem *ha_alerts_shmem;

static void
init(void *memory)
{
	ha_alerts_shmem = memory;
}

const HaShmemPart ha_alerts_shmem_part = {"pg_haops alerts", init, sizeof(HaAlertsShmem)};
