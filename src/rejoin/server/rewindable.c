/*
 * rewindable.c: see rewindable.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/rewindable.h"

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/clock.h"
#include "fence/server/gate.h"
#include "fence/server/shmem.h"
#include "rejoin/server/shmem.h"
#include "replication/server/slots.h"
#include "storage/lwlock.h"
#include "storage/spin.h"
#include "utils/memutils.h"

#define FAILOVER_US (2000 * HA_US_PER_MS) /* one that goes well leaves the slots as they are */

/* This name lacks the prefix of the members' slots, so that it cannot be the name of one of them. */
#define STOP_SLOT "haops_stopping"

/* Where a slot stood before it was set back. */
typedef struct Stood
{
	NameData name;
	XLogRecPtr lsn;
} Stood;

static XLogRecPtr redo;		/* of the last checkpoint before the doubt */
static HaUs doubt_since_us; /* 0 = none */
static Stood *stood;		/* one for each place of a slot; NULL = none is set back */

void
ha_rewindable_look(const ControlFileData *control)
{
	if (doubt_since_us == 0 || redo == InvalidXLogRecPtr)
		redo = control->checkPointCopy.redo;
}

/* A leader that is fenced goes on sending heartbeats, and WAL. */
static bool
leader_has_majority(const HaStatus *status)
{
	HaSet heard = 0;

	if (status->leader == 0 || status->timeout_left_us == 0)
		return false;
	for (uint32 i = 0; i < status->summary_count; i++)
		heard |= status->summary[i].seen_ms <= status->election_timeout_ms ? ha_set_of(status->summary[i].id) : 0;
	return ha_quorum_joint(&status->config, heard, status->config.voters, status->config.voters_previous);
}

static bool
may_diverge(const HaStatus *status)
{
	HaGateView view;

	if (!status->has_config || status->config.paused) /* then nobody else is elected */
		return status->role == HA_ROLE_REJOINING;
	if (RecoveryInProgress())
		return status->role == HA_ROLE_REJOINING || !leader_has_majority(status);
	return ha_gate_look(&view) != HA_GATE_OPEN;
}

/* A slot that comes to max_slot_wal_keep_size is lost, and its member's WAL with it: a quarter is left to spare. */
static bool
can_be_kept(XLogRecPtr lsn)
{
	XLogRecPtr end = RecoveryInProgress() ? GetXLogReplayRecPtr(NULL) : GetXLogInsertRecPtr();

	return lsn != InvalidXLogRecPtr && lsn / wal_segment_size > XLogGetLastRemovedSegno() &&
		(max_slot_wal_keep_size_mb < 0 || lsn + (uint64) max_slot_wal_keep_size_mb * 1024 * 1024 / 4 * 3 > end);
}

/*
 * Back to `redo`, or from there to where they stood. Also one that a WAL sender has: that writes the position under the
 * same lock, and takes any that it finds.
 */
static void
move_slots(bool back)
{
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		bool same;

		if (!slot->in_use || SlotIsLogical(slot) || !ha_slots_is_for_member(slot))
			continue;
		same = strcmp(NameStr(slot->data.name), NameStr(stood[i].name)) == 0;
		SpinLockAcquire(&slot->mutex);
		if (back ? slot->data.restart_lsn > redo : same && slot->data.restart_lsn == redo)
		{
			if (back)
				stood[i] = (Stood){slot->data.name, slot->data.restart_lsn};
			slot->data.restart_lsn = back ? redo : stood[i].lsn;
			slot->dirty = slot->just_dirtied = true;
		}
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	ReplicationSlotsComputeRequiredLSN();
}

void
ha_rewindable_keep(const HaStatus *status, bool ending)
{
	HaUs now_us = ha_clock_boot_us();
	bool rewinds = ending && pg_atomic_read_u32(&ha_rejoin_shmem->rejoin_asked) != 0 &&
		ha_rejoin_shmem->rejoin.lineage != HA_LINEAGE_STREAM;
	bool doubt = max_replication_slots > 0 && (rewinds || may_diverge(status));

	doubt_since_us = !doubt ? 0 : doubt_since_us != 0 ? doubt_since_us : now_us;
	if (doubt && (rewinds || now_us - doubt_since_us >= FAILOVER_US) && can_be_kept(redo))
	{
		if (stood == NULL)
			stood = MemoryContextAllocZero(TopMemoryContext, sizeof(Stood) * max_replication_slots);
		move_slots(true);
	}
	else if (stood != NULL)
	{
		move_slots(false);
		pfree(stood);
		stood = NULL;
	}
}

static bool
has_free_slot(void)
{
	for (int i = 0; i < max_replication_slots; i++)
	{
		if (!ReplicationSlotCtl->replication_slots[i].in_use)
			return true;
	}
	return false;
}

void
ha_rewindable_begin(void)
{
	const ReplicationSlot *slot = SearchNamedReplicationSlot(STOP_SLOT, true);

	if (slot != NULL && slot->data.persistency == RS_TEMPORARY && ha_slot_user(slot) == 0)
		ReplicationSlotDrop(STOP_SLOT, true);
}

void
ha_rewindable_keep_through_stop(const HaStatus *status)
{
	ReplicationSlot *slot;

	if (RecoveryInProgress() || !status->has_config || status->config.paused || !can_be_kept(redo))
		return;
	if (!has_free_slot() || SearchNamedReplicationSlot(STOP_SLOT, true) != NULL)
		return;
	ha_slot_create(STOP_SLOT, RS_TEMPORARY);
	slot = MyReplicationSlot;
	ReplicationSlotRelease();
	SpinLockAcquire(&slot->mutex);
	slot->data.restart_lsn = redo;
	ha_slot_disown(slot);
	SpinLockRelease(&slot->mutex);
	ReplicationSlotsComputeRequiredLSN();
}
