/*
 * source.c: see source.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/source.h"

#include "rejoin/server/retry.h"
#include "replication/server/shmem.h"
#include "replication/server/standby.h"

#define NO_ARCHIVE_AGAIN_US (60 * 1000 * HA_US_PER_MS)
#define PATIENCE_TIMEOUTS 20

static bool no_archive;	  /* there is no restore_command */
static HaUs dry_since_us; /* when the archive first failed to bring the next WAL; 0 = it has not */

bool
ha_source_changes(const HaOrders *orders, bool at_end, HaUs now_us)
{
	static HaUs chosen_us = 0;
	bool removed = ha_standby_wal_removed(); /* and nothing has come since */
	bool changes;

	if (!removed)
		dry_since_us = 0;
	if (orders->archive)
	{
		no_archive = pg_atomic_read_u32(&ha_replication_shmem->startup_restores) == 0;
		changes = no_archive || (now_us >= chosen_us + HA_SOURCE_TURN_US && at_end);
		if (changes && removed && dry_since_us == 0)
			dry_since_us = now_us;
	}
	else
		changes = removed && now_us >= chosen_us + (no_archive ? NO_ARCHIVE_AGAIN_US : HA_SOURCE_TURN_US);
	if (changes)
		chosen_us = now_us;
	return changes;
}

bool
ha_source_is_dry(void)
{
	return dry_since_us != 0 && ha_standby_wal_removed();
}

bool
ha_source_stays_dry(const HaNode *node)
{
	HaUs patience_us = PATIENCE_TIMEOUTS * (HaUs) node->times.election_timeout_ms * HA_US_PER_MS;

	return ha_source_is_dry() &&
		(no_archive || node->now.boot_us - dry_since_us >= patience_us || ha_retry_has_failed());
}
