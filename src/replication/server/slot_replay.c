/*
 * slot_replay.c: the standby's part of slot_record.h. No failure here stops replay.
 */
#include "runtime/server/compat.h"

#include "replication/server/slot_record.h"

#include <signal.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "access/xlogutils.h"
#include "commands/dbcommands_xlog.h"
#include "common/clock.h"
#include "common/files.h"
#include "replication/server/shmem.h"
#include "replication/walreceiver.h"
#include "fence/server/holders.h"
#include "runtime/server/shmem.h"
#include "replication/server/slots.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#define COMPLAIN_EVERY_US ((HaUs) 3600 * 1000 * HA_US_PER_MS)
#define DROP_TRIES 2000
#define DROP_AGAIN_MS 5

static void (*redo_database_usually)(XLogReaderState *record);

typedef struct Change
{
	const HaSlotEntry *own; /* NULL = there is no such slot here */
	HaSlotEntry *wanted;	/* NULL = the leader has none */
	const char *snapshot;
} Change;

static void
write_snapshot(const Change *change)
{
	char path[MAXPGPATH];
	uint32 bytes = change->wanted->snapshot_bytes;

	ha_slot_record_snapshot_path(change->wanted, path);
	if (bytes > 0 && !ha_files_exists(path) && !ha_files_write(path, change->snapshot, bytes, 0600, HA_FAULT_IGNORED))
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not write \"%s\": %m", path)));
}

/* A change is saved by the next restartpoint; after a crash it is replayed again. */
static void
set_slot(const Change *change)
{
	const HaSlotEntry *wanted = change->wanted;
	ReplicationSlot *slot;

	if (change->own != NULL)
		ha_slot_acquire(NameStr(wanted->data.name));
	else
	{
		ha_slot_create(NameStr(wanted->data.name), RS_EPHEMERAL);
		ha_slot_record_mark(wanted);
	}
	slot = MyReplicationSlot;
	SpinLockAcquire(&slot->mutex);
	slot->data = wanted->data;
	slot->effective_xmin = InvalidTransactionId;
	slot->effective_catalog_xmin = wanted->data.catalog_xmin;
	SpinLockRelease(&slot->mutex);
	if (change->own == NULL && SlotIsLogical(slot))
		pgstat_create_replslot(slot);
	ReplicationSlotMarkDirty();
	if (change->own == NULL)
		ReplicationSlotSave();
	ReplicationSlotRelease();
	ReplicationSlotsComputeRequiredXmin(false);
	ReplicationSlotsComputeRequiredLSN();
}

/*
 * A copy stays as it is when the record may be an old one, replayed after a crash. And one that was lost here has not
 * kept the files that decoding needs: it is good again only from the last restartpoint on.
 */
static bool
can_move(const HaSlotEntry *own, const HaSlotEntry *wanted)
{
	return own == NULL || ha_slot_is_lost(wanted) || wanted->data.restart_lsn == InvalidXLogRecPtr ||
		(!ha_slot_is_lost(own) && WalRcvStreaming()) ||
		wanted->data.restart_lsn >= (ha_slot_is_lost(own) ? GetRedoRecPtr() : own->data.restart_lsn);
}

/* Restartpoints have removed what no slot needed here. Decoding without it fails, or crashes. */
static bool
lacks_mappings(const HaSlotEntry *own, const HaSlotEntry *wanted)
{
	return (own == NULL || wanted->data.restart_lsn < own->data.restart_lsn) &&
		ha_slot_record_count_mappings(wanted) < wanted->mapping_count;
}

/* Without a slot for each other member this one could not lead. Replay may begin before the members are known. */
static bool
leaves_room(void)
{
	int needed = Max(ha_holders_count(), 2);

	for (int i = 0; i < max_replication_slots; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		needed -= !slot->in_use || ha_slots_is_for_member(slot) ? 1 : 0;
	}
	return needed <= 0;
}

static void
follow(const Change *change)
{
	if (change->wanted == NULL)
		ReplicationSlotDrop(NameStr(change->own->data.name), true);
	else if (ha_slot_record_is_own(NameStr(change->wanted->data.name)))
		ereport(ERROR, (errmsg("this standby has its own slot with the same name")));
	else if (SlotIsLogical(change->wanted) && !EnableHotStandby && (HA_STANDBYS_DECODE || !ha_wal_level_decodes()))
		ereport(ERROR, (errmsg("hot_standby is off on this standby")));
	else if (lacks_mappings(change->own, change->wanted))
		ereport(ERROR,
				(errmsg("the slot's consumer needs files in pg_logical/mappings that this standby has "
						"already removed")));
	else if (change->own == NULL && !leaves_room())
		ereport(ERROR, (errmsg("max_replication_slots is too low on this standby")));
	else if (can_move(change->own, change->wanted))
	{
		write_snapshot(change);
		set_slot(change);
	}
}

/* Before consistency the files are ahead of the record: after a rewind those that an old one needs are rightly gone. */
static void
complain(const char *name, const char *why)
{
	static HaUs next_us = 0;

	if (!reachedConsistency || ha_clock_boot_us() < next_us)
		return;
	next_us = ha_clock_boot_us() + COMPLAIN_EVERY_US;
	ha_shmem_say(HA_EVENT(HA_EV_SLOT_BEHIND, name, why));
}

/* No lock or buffer is held while a record of this kind is replayed, so an error leaves only ours behind. */
static bool
try_to_follow(Change *change, const char *name)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool done = false;

	PG_TRY();
	{
		follow(change);
		done = true;
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		complain(name, CopyErrorData()->message);
		FlushErrorState();
		LWLockReleaseAll();
		if (MyReplicationSlot != NULL)
			ReplicationSlotRelease();
	}
	PG_END_TRY();
	return done;
}

/* Takes the next entry; false at the end. */
static bool
read_entry(const char **next, const char *end, Change *change)
{
	if ((size_t) (end - *next) < sizeof(HaSlotEntry))
		return false;
	memcpy(change->wanted, *next, sizeof(HaSlotEntry));
	change->snapshot = *next + sizeof(HaSlotEntry);
	if ((size_t) (end - change->snapshot) < change->wanted->snapshot_bytes)
		return false;
	*next = change->snapshot + change->wanted->snapshot_bytes;
	return true;
}

static bool
same_name(const HaSlotEntry *a, const HaSlotEntry *b)
{
	return strncmp(NameStr(a->data.name), NameStr(b->data.name), NAMEDATALEN) == 0;
}

/* Is it a copy of a slot that the leader has no more, or in the way of one? */
static bool
must_go(const HaSlotEntry *own, const char *next, const char *end)
{
	HaSlotEntry wanted;
	Change change = {.wanted = &wanted};
	bool copy = ha_slot_record_marked(NameStr(own->data.name));

	while (read_entry(&next, end, &change))
	{
		if (same_name(own, &wanted))
			return !copy || own->data.database != wanted.data.database;
	}
	/* One that this server made as the leader, at the last moment: the next leader keeps no rows for it. */
	return copy || (SlotIsLogical(own) && !HA_STANDBYS_DECODE && WalRcvStreaming());
}

/* First those go that the leader has dropped: that makes room. */
static void
replay(const char *begin, const char *end)
{
	HaSlotEntry wanted;
	Change change = {.wanted = &wanted};
	HaSlotEntry *own;
	bool failed = false;
	uint32 usable = 0;
	int count = ha_slot_record_list(&own);

	pg_atomic_exchange_u32(&ha_replication_shmem->leaders_slots, 0);
	for (int i = 0; i < count; i++)
	{
		if (must_go(&own[i], begin, end))
			(void) try_to_follow(&(Change){.own = &own[i]}, NameStr(own[i].data.name));
	}
	count = ha_slot_record_list(&own);
	for (const char *next = begin; read_entry(&next, end, &change);)
	{
		change.own = NULL;
		for (int i = 0; i < count; i++)
			change.own = same_name(&own[i], &wanted) ? &own[i] : change.own;
		usable += ha_slot_is_lost(&wanted) ? 0 : 1;
		if (!try_to_follow(&change, NameStr(wanted.data.name)))
			failed = true;
	}
	pg_atomic_write_u32(&ha_replication_shmem->leaders_slots, usable);
	pg_atomic_write_u32(&ha_replication_shmem->slot_copy_failed, failed);
}

/*
 * As PostgreSQL does when another setting is too low: the server restarts, and can't lead before (demands.h). A pause
 * takes effect only from consistency on, and the slot may be dropped by then.
 */
static void
pause_for_wal_level(void)
{
	static bool paused = false;
	bool needed = false;

	for (int i = 0; i < max_replication_slots && !ha_wal_level_decodes(); i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		needed = needed || (slot->in_use && SlotIsLogical(slot));
	}
	if (needed || (paused && !reachedConsistency))
		SetRecoveryPause(needed);
	paused = needed;
}

static void
replay_record(const char *data, size_t bytes)
{
	MemoryContext before;

	if (max_replication_slots == 0)
		return;
	before = MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext, "pg_haops slots", ALLOCSET_SMALL_SIZES));
	replay(data, data + bytes);
	pause_for_wal_level();
	MemoryContextDelete(MemoryContextSwitchTo(before));
}

const HaWalSubject ha_slot_wal_subject = {HA_SLOT_RECORD_HEAD, .needs_cluster = true, .replay = replay_record};

/*
 * Replay ends the server when a slot of a dropped database is in use (ReplicationSlotsDropDBSlots(), 15 to 19), and
 * whoever may use slots can hold a copy from outside of that database.
 */
static void
drop_slots_of(Oid database)
{
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		for (int tries = 0; tries < DROP_TRIES && slot->in_use && slot->data.database == database; tries++)
		{
			HaSlotEntry own = {.data = slot->data};
			pid_t user = ha_slot_user(slot);

			if (user != 0)
				kill(user, SIGTERM);
			if (user != 0 || !try_to_follow(&(Change){.own = &own}, NameStr(own.data.name)))
				(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, DROP_AGAIN_MS, PG_WAIT_EXTENSION);
		}
	}
}

static void
redo_database(XLogReaderState *record)
{
	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) == XLOG_DBASE_DROP && InHotStandby)
		drop_slots_of(((const xl_dbase_drop_rec *) XLogRecGetData(record))->db_id);
	redo_database_usually(record);
	pause_for_wal_level();
}

void
ha_slot_replay_install(void)
{
	redo_database_usually = RmgrTable[RM_DBASE_ID].rm_redo;
	RmgrTable[RM_DBASE_ID].rm_redo = redo_database;
}

/* ---- Could their consumers go on here? ---- */

/* On any timeline. PostgreSQL knows only what it has removed since its start. */
static bool
has_wal(XLogRecPtr lsn)
{
	char name[MAXFNAMELEN];
	struct dirent *file;
	bool found = false;
	DIR *directory;

	if (XLogRecPtrIsInvalid(lsn) || lsn >= GetRedoRecPtr())
		return true;
	XLogFileName(name, 0, lsn / wal_segment_size, wal_segment_size);
	directory = AllocateDir(XLOGDIR);
	while (!found && (file = ReadDir(directory, XLOGDIR)) != NULL)
		found = IsXLogFileName(file->d_name) && strcmp(file->d_name + 8, name + 8) == 0;
	FreeDir(directory);
	return found;
}

/* Would the next checkpoint give it up? A promotion brings one. As KeepLogSeg(), 15 to 19. */
static bool
exceeds_limit(XLogRecPtr lsn)
{
	uint64 kept = XLogMBVarToSegs(Max(max_slot_wal_keep_size_mb, wal_keep_size_mb), wal_segment_size);

	return max_slot_wal_keep_size_mb >= 0 && !XLogRecPtrIsInvalid(lsn) &&
		lsn / wal_segment_size + kept < GetXLogReplayRecPtr(NULL) / wal_segment_size;
}

void
ha_slot_replay_look(void)
{
	XLogRecPtr oldest = InvalidXLogRecPtr;
	HaSlotEntry *own;
	uint32 wanted = pg_atomic_read_u32(
		&ha_replication_shmem->leaders_slots); /* again below: replay goes on meanwhile */
	int count = ha_slot_record_list(&own);
	uint32 usable = 0;

	for (int i = 0; i < count; i++)
	{
		XLogRecPtr lsn = own[i].data.restart_lsn;

		if (!ha_slot_record_marked(NameStr(own[i].data.name)) || ha_slot_is_lost(&own[i]))
			continue;
		usable++;
		if (!XLogRecPtrIsInvalid(lsn) && (XLogRecPtrIsInvalid(oldest) || lsn < oldest))
			oldest = lsn;
	}
	pg_atomic_write_u32(&ha_replication_shmem->slot_copy_useless,
						(usable < wanted && wanted == pg_atomic_read_u32(&ha_replication_shmem->leaders_slots)) ||
							!has_wal(oldest) || exceeds_limit(oldest));
}
