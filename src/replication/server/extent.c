/*
 * extent.c: see extent.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/extent.h"

#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "member/local.h"
#include "member/outside.h"
#include "common/files.h"
#include "member/store.h"
#include "replication/server/shmem.h"
#include "replication/walreceiver.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"

static HaWatermark
higher(HaWatermark a, HaWatermark b)
{
	return ha_watermark_below(a, b) ? b : a;
}

HaWatermark
ha_extent_end(void)
{
	static HaWatermark known = {0, 0};
	static HaLsn next = 0; /* of a primary: the end of a record that the flush had not reached */
	HaWatermark replayed;
	HaWatermark flushed;

	replayed.lsn = GetXLogReplayRecPtr(&replayed.tli);
	known = higher(known, replayed);
	if (pg_atomic_read_u64(&ha_replication_shmem->startup_tail) == replayed.lsn)
	{
		pg_read_barrier();
		known = higher(known, (HaWatermark){replayed.tli, pg_atomic_read_u64(&ha_replication_shmem->startup_damaged)});
	}
	if (RecoveryInProgress())
		flushed.lsn = GetWalRcvFlushRecPtr(NULL, &flushed.tli);
	else
	{
		flushed.lsn = GetFlushRecPtr(&flushed.tli);
		if (flushed.lsn >= next)
		{
			known = next != 0 ? higher(known, (HaWatermark){flushed.tli, next}) : known;
			next = ha_gate_wal_end();
		}
	}
	if (flushed.lsn % XLOG_BLCKSZ != 0)
		known = higher(known, flushed);
	return known;
}

static bool
replays_less(const HaPg *pg, HaWatermark than)
{
	return ha_watermark_below((HaWatermark){pg->tli, pg->replay_lsn}, than);
}

/* A later timeline is further only if it is the cluster's, or begins behind the watermark; not that of a copy. */
static bool
reaches(const HaPg *pg, const HaNode *node, HaWatermark watermark)
{
	if (pg->tli <= watermark.tli)
		return !replays_less(pg, watermark);
	return pg->tli_start >= watermark.lsn ||
		(pg->tli_start != 0 && ha_history_names(&node->hard.history, pg->tli, pg->tli_start));
}

/*
 * S90: did this member write WAL, as the leader, up to a watermark that the cluster has discarded? Without that WAL
 * nothing tells which of its pages hold discarded changes.
 */
static bool
wrote_discarded(const HaNode *node, HaWatermark watermark)
{
	const HaHistory *history = &node->hard.config.history;

	for (uint32_t i = 0; i + 1 < history->count; i++)
	{
		if (history->entry[i].tli == watermark.tli && history->entry[i].term == node->hard.led_term)
			return history->entry[i + 1].start < watermark.lsn;
	}
	return false;
}

/*
 * R14: WAL that ends below the watermark is incomplete, until it reaches that or holds all that a leader had. That
 * leader has every acknowledged commit, and the WAL up to the watermark may be lost with an earlier one.
 */
static bool
is_below_watermark(const HaPg *pg, const HaNode *node, HaWatermark watermark)
{
	bool reached = wrote_discarded(node, watermark) ? pg->tli == watermark.tli && !replays_less(pg, watermark) :
													  node->caught_up || reaches(pg, node, watermark);

	if (pg->state == HA_PG_PRIMARY || reached)
		pg_atomic_write_u32(&ha_replication_shmem->watermark_reached, 1);
	if (pg_atomic_read_u32(&ha_replication_shmem->watermark_reached) != 0)
		return false;

	/* It must be known where the WAL ends, and where its timeline began. */
	return (pg->settled || pg->receiver_running || node->tail_seen) && (pg->tli <= watermark.tli || pg->tli_start != 0);
}

void
ha_extent_read(const char *directory)
{
	char path[PATH_MAX];

	ha_replication_shmem->watermark = ha_watermark_read(directory);
	pg_atomic_write_u32(&ha_replication_shmem->given_up,
						ha_files_path(path, directory, HA_LOCAL_GIVEN_UP) && ha_files_exists(path));
}

bool
ha_extent_unreplayed(const HaPg *pg)
{
	return replays_less(pg, ha_extent_end());
}

void
ha_extent_compare(HaPg *pg, const HaNode *node)
{
	static bool said = false;
	HaWatermark before = ha_replication_shmem->watermark;
	bool shorter = is_below_watermark(pg, node, before);

	if (shorter && wrote_discarded(node, before))
		pg->told_blocks |= HA_BLOCK_NEEDS_CLONE;
	if (!shorter && pg->settled)
	{
		before = ha_extent_end();
		shorter = replays_less(pg, before);
	}
	if (shorter || (node->set_back && !node->caught_up)) /* the watermark was set back, too; another member has told */
		pg->blocks |= HA_BLOCK_INCONSISTENT | HA_BLOCK_DATA_OLDER;
	if (node->caught_up || pg->state == HA_PG_PRIMARY)
		pg_atomic_write_u32(&ha_replication_shmem->given_up, 0);
	if (pg_atomic_read_u32(&ha_replication_shmem->given_up) != 0)
		pg->blocks |= HA_BLOCK_INCONSISTENT | HA_BLOCK_DATA_OLDER;
	if (!shorter && pg->receiver_running)
		said = false;
	if (!shorter || said)
		return;
	said = ha_shmem_say(HA_EVENT(HA_EV_DATA_OLDER, HA_ARG_LSN(pg->replay_lsn), HA_ARG_INT(pg->tli),
								 HA_ARG_LSN(before.lsn), HA_ARG_INT(before.tli)));
}

void
ha_extent_raise_watermark(void)
{
	static HaWatermark written = {0, 0};
	static bool trusted = false;
	HaWatermark now = ha_extent_end();
	char directory[MAXPGPATH];

	ha_guc_state_path(NULL, directory);
	if (!trusted && pg_atomic_read_u32(&ha_replication_shmem->given_up) == 0)
	{
		(void) ha_files_remove(directory, HA_LOCAL_GIVEN_UP, HA_FILE_WARN);
		trusted = true;
	}
	if (pg_atomic_read_u32(&ha_replication_shmem->watermark_reached) == 0 || !ha_watermark_below(written, now))
		return;
	written = now;
	ha_watermark_write(directory, now);
}

void
ha_extent_refuse_own_wal(void)
{
	HaHard *hard = palloc(sizeof(HaHard));
	char directory[MAXPGPATH];
	bool whole;
	ControlFileData *file = get_controlfile(DataDir, &whole);
	bool standby = file->state == DB_IN_ARCHIVE_RECOVERY || file->state == DB_SHUTDOWNED_IN_RECOVERY;
	HaControl control = {.state = standby ? HA_CONTROL_FOLLOWING : HA_CONTROL_OTHER,
						 .tli = file->checkPointCopy.ThisTimeLineID,
						 .min_recovery = file->minRecoveryPoint,
						 .min_recovery_tli = file->minRecoveryPointTLI};
	HaFault fault;

	ha_guc_state_path(NULL, directory);
	if (whole && ha_store_peek(directory, hard) == HA_STORE_OK &&
		!ha_outside_check(DataDir, directory, &control, hard, &fault))
		ereport(FATAL,
				(errmsg("pg_haops: this member needs a clone: %s", fault.text),
				 errdetail("Possible causes are single-user mode, a start without \"standby.signal\" and the "
						   "pg_haops library, or a restored snapshot of a primary."),
				 errhint("Copy the leader with \"pg_haops rejoin --clone\". To keep this data as an independent "
						 "server, remove the directory \"pg_haops\" from the data directory.")));
	pfree(file);
	pfree(hard);
}
