/*
 * holders.c: see holders.h.
 */
#include "runtime/server/compat.h"

#include "fence/server/holders.h"

#include "common/clock.h"
#include "fence/server/shmem.h"
#include "replication/walsender_private.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "storage/spin.h"

/* A copy that takes longer hangs: the member is lost after all. */
#define COPY_LIMIT_US ((HaUs) 24 * 3600 * 1000 * HA_US_PER_MS)

/* ---- Who receives ---- */

/* What pg_basebackup receives is in no server yet, and is thrown away when the copy fails: it holds WAL for nobody. */
#define SENDS_COPY ((uint64) 1 << 31)

/* The process that sends WAL to a member in its present life. */
static uint64
sender_word(const HaOwner *owner, int pid)
{
	return (uint64) owner->life << 32 | (uint32) pid;
}

static void
sender_gone(int code, Datum id)
{
	pg_atomic_uint64 *sender = &ha_fence_shmem->sender[DatumGetUInt32(id)];
	uint64 word = pg_atomic_read_u64(sender);

	if ((uint32) (word & ~SENDS_COPY) == (uint32) MyProcPid)
		pg_atomic_compare_exchange_u64(sender, &word, 0);
}

/* The data member of the configuration that has this incarnation, 0 = none. */
static HaId
find_owner(HaOwners *owners, const HaUuid *incarnation)
{
	ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, owners, sizeof(*owners));
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		if (owners->owner[id].slot[0] != '\0' && ha_uuid_equal(&owners->owner[id].incarnation, incarnation))
			return id;
	}
	return 0;
}

int
ha_holders_count(void)
{
	HaOwners owners;
	int count = 0;

	ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners));
	for (HaId id = 1; id <= HA_ID_MAX; id++)
		count += owners.owner[id].slot[0] != '\0' ? 1 : 0;
	return count;
}

void (*ha_holders_admit_callback)(void);

HaId
ha_holders_admit(const HaUuid *incarnation, bool copies)
{
	HaOwners owners;
	HaId id = find_owner(&owners, incarnation);

	if (id == 0)
		return 0;
	before_shmem_exit(sender_gone, UInt32GetDatum(id));
	pg_atomic_write_u64(&ha_fence_shmem->sender[id],
						sender_word(&owners.owner[id], MyProcPid) | (copies ? SENDS_COPY : 0));
	if (!copies && !RecoveryInProgress())
		ha_holders_admit_callback();
	return id;
}

bool
ha_holders_is_sender(HaId id, pid_t pid)
{
	HaOwners owners;

	return ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners)) &&
		(pg_atomic_read_u64(&ha_fence_shmem->sender[id]) & ~SENDS_COPY) == sender_word(&owners.owner[id], pid);
}

/* ---- Who is being made a copy ---- */

static uint64 own_copy_us; /* since when this process does it */

static void
copy_ended(int code, Datum id)
{
	uint64 since_us = own_copy_us;

	pg_atomic_compare_exchange_u64(&ha_fence_shmem->copy_since_us[DatumGetUInt32(id)], &since_us, 0);
}

void
ha_holders_begin_copy(const HaUuid *incarnation)
{
	HaOwners owners;
	HaId id = find_owner(&owners, incarnation);

	if (id == 0)
		return;
	own_copy_us = (uint64) ha_clock_now().boot_us;
	before_shmem_exit(copy_ended, UInt32GetDatum(id));
	pg_atomic_write_u64(&ha_fence_shmem->copy_since_us[id], own_copy_us);
	ha_shmem_wake(&ha_shmem->maintenance_proc); /* slot_record.h */
}

HaSet
ha_holders_copies(void)
{
	HaUs now_us = ha_clock_now().boot_us;
	HaSet set = 0;

	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		HaUs since_us = (HaUs) pg_atomic_read_u64(&ha_fence_shmem->copy_since_us[id]);

		if (since_us != 0 && now_us - since_us < COPY_LIMIT_US)
			set |= ha_set_of(id);
	}
	return set;
}

/* What the walsender process `pid` knows to be flushed by its standby; 0 when it does not stream. */
static XLogRecPtr
flushed_by(pid_t pid)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		WalSnd *walsnd = &WalSndCtl->walsnds[i];
		XLogRecPtr flush = InvalidXLogRecPtr;

		SpinLockAcquire(&walsnd->mutex);
		if (walsnd->pid == pid && (walsnd->state == WALSNDSTATE_STREAMING || walsnd->state == WALSNDSTATE_STOPPING))
			flush = walsnd->flush;
		SpinLockRelease(&walsnd->mutex);
		if (flush != InvalidXLogRecPtr)
			return flush;
	}
	return InvalidXLogRecPtr;
}

/* The members among `wanted` whose slot's walsender has flushed up to lsn, and was let in for their present life. */
static HaSet
holders(HaSet wanted, HaLsn lsn)
{
	HaOwners owners;
	pid_t pid[HA_ID_MAX + 1] = {0};
	HaSet set = 0;
	HaId id;

	if (!ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners)))
		return 0;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use)
			continue;
		for (HaSet s = wanted; (id = ha_set_first(s)) != 0; s &= s - 1)
		{
			const char *name = owners.owner[id].slot;

			if (name[0] == '\0' || strcmp(NameStr(slot->data.name), name) != 0)
				continue;
			SpinLockAcquire(&slot->mutex);
			pid[id] = ha_slot_user(slot);
			SpinLockRelease(&slot->mutex);
		}
	}
	LWLockRelease(ReplicationSlotControlLock);

	for (HaSet s = wanted; (id = ha_set_first(s)) != 0; s &= s - 1)
	{
		if (pid[id] != 0 && flushed_by(pid[id]) >= lsn &&
			pg_atomic_read_u64(&ha_fence_shmem->sender[id]) == sender_word(&owners.owner[id], pid[id]))
			set |= ha_set_of(id);
	}
	return set;
}

void
ha_holders_read_reports(HaLsn reported_lsn[HA_ID_MAX + 1])
{
	HaOwners owners;

	if (!ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners)))
		return;
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		uint64 sender = pg_atomic_read_u64(&ha_fence_shmem->sender[id]);
		pid_t pid = (pid_t) (sender & (SENDS_COPY - 1));

		if (pid != 0 && sender == sender_word(&owners.owner[id], pid))
			reported_lsn[id] = flushed_by(pid);
	}
}

bool
ha_holders_satisfy(const HaGateView *view, HaLsn lsn)
{
	const HaGate *gate = &view->gate;
	HaSet wanted = 0;
	HaSet have = 0;

	if (gate->rule_count == 0)
		return false;
	for (uint32 i = 0; i < gate->rule_count; i++)
	{
		if (gate->rule[i].sync && gate->rule[i].k > 0)
			wanted |= gate->rule[i].sync_set;
	}
	wanted &= gate->joined & ~ha_set_of(view->self);
	if (wanted != 0)
		have = holders(wanted, lsn);
	for (uint32 i = 0; i < gate->rule_count; i++)
	{
		if (!ha_sync_satisfied(&gate->rule[i], view->self, have))
			return false;
	}
	return ha_holders_within_lag(view, lsn);
}

bool
ha_holders_await_own_flush(const HaNode *node, HaLsn lsn)
{
	const HaGate *gate = &node->gate;
	bool binds_more;

	if ((node->role != HA_ROLE_LEADER && node->role != HA_ROLE_TRANSFERRING) || gate->rule_count != 2)
		return false;
	binds_more = (!gate->rule[0].sync && gate->rule[1].sync) ||
		(gate->rule[0].is_lenient && ha_sync_binds_all(&gate->rule[1]));
	return binds_more && GetFlushRecPtr(NULL) < lsn;
}

void
ha_holders_publish_blocked(const HaNode *node)
{
	HaSet blocked = 0;
	HaSet silent = 0;

	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		const HaSummary *summary = &node->summary[i];

		blocked |= (summary->blocks & ~HA_BLOCKS_DRAWBACK) != 0 ? ha_set_of(summary->id) : 0;
		silent |= summary->seen_ms > node->times.election_timeout_ms ? ha_set_of(summary->id) : 0;
	}
	pg_atomic_write_u32(&ha_fence_shmem->blocked, blocked);
	pg_atomic_write_u32(&ha_fence_shmem->silent, silent);
}

/* The other members that the configuration lets lead. */
static HaSet
heirs_of(const HaGateView *view)
{
	HaOwners owners;
	HaSet heirs = 0;

	if (!ha_box_read(&ha_fence_shmem->owners_box, ha_fence_shmem->owners, &owners, sizeof(owners)))
		return 0;
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		if (owners.owner[id].may_lead && id != view->self)
			heirs |= ha_set_of(id);
	}
	return heirs;
}

bool
ha_holders_keep(const HaGateView *view, HaLsn lsn)
{
	HaSet able;

	if (ha_gate_waits(&view->gate))
		return ha_holders_satisfy(view, lsn);
	able = heirs_of(view) & ~pg_atomic_read_u32(&ha_fence_shmem->blocked) &
		~pg_atomic_read_u32(&ha_fence_shmem->silent);
	return able == 0 || holders(able & view->gate.joined, lsn) != 0;
}

bool
ha_holders_all_successors(const HaGateView *view, HaLsn lsn)
{
	HaSet heirs = heirs_of(view);

	return holders(heirs & view->gate.joined, lsn) == heirs;
}

bool
ha_holders_successor_lacks(HaLsn lsn)
{
	HaGateView view;

	if (!ha_gate_read(&view) || view.gate.successor == 0 || ha_holders_is_sender(view.gate.successor, MyProcPid))
		return false;

	/* It holds all acknowledged commits, also when its WAL sender is gone. */
	return lsn > ha_gate_commit_lsn() && holders(ha_set_of(view.gate.successor), lsn) == 0;
}

bool
ha_holders_within_lag(const HaGateView *view, HaLsn lsn)
{
	uint64 limit = (uint64) ha_guc_async_lag_limit_kb * 1024;
	HaSet heirs;
	HaSet able;

	if (limit == 0 || lsn <= limit || ha_gate_waits(&view->gate))
		return true;
	heirs = heirs_of(view);
	able = heirs & view->gate.joined & ~pg_atomic_read_u32(&ha_fence_shmem->blocked);
	return heirs == 0 || holders(able, lsn - limit) != 0;
}
