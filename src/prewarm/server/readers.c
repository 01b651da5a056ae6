/*
 * readers.c: see readers.h.
 */
#include "runtime/server/compat.h"

#include "prewarm/server/readers.h"

#include "access/xact.h"
#include "common/clock.h"
#include "executor/instrument.h"
#include "libpq/auth.h"
#include "runtime/server/hook.h"

/* The catalogs that any session needs are smaller than this. */
#define CACHE_BLOCKS_MIN (8 * 1024 * 1024 / BLCKSZ)

/* A weekly report keeps its cache. */
#define PRESENT_US (HA_US_PER_MS * 1000 * SECS_PER_DAY * 8)

static pg_atomic_uint64 *blocks_read;
static ClientAuthentication_hook_type prev_authentication;

static void
init(void *memory)
{
	blocks_read = memory;
}

const HaShmemPart ha_readers_shmem_part = {"pg_haops standby readers", init, sizeof(pg_atomic_uint64)};

static void
count_blocks(XactEvent event, void *unused)
{
	static int64 counted;

	if (pgBufferUsage.shared_blks_read == counted || !RecoveryInProgress())
		return;
	pg_atomic_fetch_add_u64(blocks_read, pgBufferUsage.shared_blks_read - counted);
	counted = pgBufferUsage.shared_blks_read;
}

/* A leader's sessions are spared the callback, which each of their transactions would pay for. */
static void
begin_session(Port *port, int status)
{
	if (prev_authentication != NULL)
		prev_authentication(port, status);
	if (MyBackendType == B_BACKEND && RecoveryInProgress())
		RegisterXactCallback(count_blocks, NULL);
}

void
ha_readers_install(void)
{
	HA_HOOK_INSTALL(ClientAuthentication_hook, begin_session, prev_authentication);
}

bool
ha_readers_are_present(void)
{
	static uint64 noticed;
	static HaUs until_us;
	uint64 count = pg_atomic_read_u64(blocks_read);

	if (count - noticed >= CACHE_BLOCKS_MIN)
	{
		noticed = count;
		until_us = ha_clock_boot_us() + PRESENT_US;
	}
	return ha_clock_boot_us() < until_us;
}
