/*
 * rewindable.c: see rewindable.h.
 */
#include "server/compat.h"

#include "server/rewindable.h"

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "io/clock.h"
#include "server/gate.h"
#include "server/slots.h"
#include "storage/lwlock.h"
#include "storage/spin.h"

#define FAILOVER_US (2000 * HA_US_PER_MS) /* one that goes well leaves the slots as they are */

static XLogRecPtr redo;		/* of the last checkpoint before the doubt */
static HaUs doubt_since_us; /* 0 = none */

void
ha_rewindable_look(const ControlFileData *control)
{
	if (doubt_since_us == 0 || redo == InvalidXLogRecPtr)
		redo = control->checkPointCopy.redo;
}

static bool
may_diverge(const HaStatus *status)
{
	HaGateView view;

	if (RecoveryInProgress())
		return status->leader == 0 || status->role == HA_ROLE_REJOINING;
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

/* Also one that a WAL sender has: that writes the position under the same lock, and takes any that it finds. */
static void
set_back(XLogRecPtr lsn)
{
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use || SlotIsLogical(slot) || !ha_slots_is_for_member(slot))
			continue;
		SpinLockAcquire(&slot->mutex);
		if (slot->data.restart_lsn > lsn)
		{
			slot->data.restart_lsn = lsn;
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

	if (max_replication_slots == 0 || !may_diverge(status))
	{
		doubt_since_us = 0;
		return;
	}
	if (doubt_since_us == 0)
		doubt_since_us = now_us;
	if ((ending || now_us - doubt_since_us >= FAILOVER_US) && can_be_kept(redo))
		set_back(redo);
}
