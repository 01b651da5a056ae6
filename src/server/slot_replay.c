/*
 * slot_replay.c: the standby's part of slot_record.h, in the startup process. No failure here stops replay.
 */
#include "server/compat.h"

#include "server/slot_record.h"

#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "io/clock.h"
#include "io/files.h"
#include "server/shmem.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#define TLI_DIGITS 8 /* at the beginning of a WAL file's name */
#define COMPLAIN_EVERY_US ((HaUs) 3600 * 1000 * HA_US_PER_MS)

static void (*redo_usually)(XLogReaderState *record);

typedef struct Change
{
	const HaSlotEntry *own; /* NULL = there is no such slot here */
	HaSlotEntry *wanted;	/* NULL = the leader has none */
	const char *snapshot;
} Change;

static bool
has_wal(XLogRecPtr lsn)
{
	DIR *directory = AllocateDir(XLOGDIR);
	const struct dirent *file;
	char name[MAXFNAMELEN];
	bool found = false;

	XLogFileName(name, 0, lsn / wal_segment_size, wal_segment_size);
	while (!found && (file = ReadDir(directory, XLOGDIR)) != NULL)
		found = IsXLogFileName(file->d_name) && strcmp(file->d_name + TLI_DIGITS, name + TLI_DIGITS) == 0;
	FreeDir(directory);
	return found;
}

static void
write_snapshot(const Change *change)
{
	char path[MAXPGPATH];
	uint32 bytes = change->wanted->snapshot_bytes;

	ha_slot_record_snapshot_path(change->wanted, path);
	if (bytes > 0 && !ha_files_exists(path) && !ha_files_write(path, change->snapshot, bytes, 0600))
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
 * A copy whose WAL is not here, as after a clone, is a lost slot until the consumer has moved on. Without any, the
 * consumer might make a new one after a failover, and not notice the gap.
 */
static void
follow(Change *change)
{
	const HaSlotEntry *own = change->own;
	HaSlotEntry *wanted = change->wanted;
	bool keeps_wal = own != NULL && !ha_slot_is_lost(own) && own->data.restart_lsn != InvalidXLogRecPtr;

	if (wanted == NULL)
	{
		ReplicationSlotDrop(NameStr(own->data.name), true);
		return;
	}
	if (SlotIsLogical(wanted) && !ha_slot_may_be_logical())
		ereport(ERROR, (errmsg("wal_level is not logical here")));
	if (wanted->data.restart_lsn != InvalidXLogRecPtr &&
		!(keeps_wal && own->data.restart_lsn <= wanted->data.restart_lsn) && !has_wal(wanted->data.restart_lsn))
	{
		if (keeps_wal)
			return; /* it has been further than this record already */
		ha_slot_set_lost(wanted);
		wanted->data.restart_lsn = InvalidXLogRecPtr;
		wanted->data.catalog_xmin = InvalidTransactionId;
	}
	else
		write_snapshot(change);
	set_slot(change);
}

static void
complain(const char *name, const char *why)
{
	static HaUs next_us = 0;

	if (ha_clock_boot_us() < next_us)
		return;
	next_us = ha_clock_boot_us() + COMPLAIN_EVERY_US;
	ha_shmem_say(HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING,
				 psprintf("slot %s does not follow the leader: %s", name, why));
}

/* No lock or buffer is held while a record of this kind is replayed, so an error leaves only ours behind. */
static void
try_to_follow(Change *change, const char *name)
{
	MemoryContext context = CurrentMemoryContext;

	if (change->own != NULL && !ha_slot_record_marked(change->own))
	{
		if (change->wanted != NULL)
			complain(name, "this standby has its own of that name; drop it");
		return;
	}
	PG_TRY();
	{
		follow(change);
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

/* First those go that the leader has dropped: that makes room. */
static void
replay(const char *begin, const char *end)
{
	HaSlotEntry wanted;
	Change change = {.wanted = &wanted};
	HaSlotEntry *own;
	int count = ha_slot_record_list(&own);

	for (int i = 0; i < count; i++)
	{
		bool stays = false;

		for (const char *next = begin; !stays && read_entry(&next, end, &change);)
			stays = same_name(&own[i], &wanted) && own[i].data.database == wanted.data.database;
		if (!stays)
			try_to_follow(&(Change){.own = &own[i]}, NameStr(own[i].data.name));
	}
	count = ha_slot_record_list(&own);
	for (const char *next = begin; read_entry(&next, end, &change);)
	{
		change.own = NULL;
		for (int i = 0; i < count; i++)
			change.own = same_name(&own[i], &wanted) ? &own[i] : change.own;
		try_to_follow(&change, NameStr(wanted.data.name));
	}
}

static void
redo(XLogReaderState *record)
{
	const char *data = XLogRecGetData(record);
	size_t bytes = XLogRecGetDataLen(record);
	MemoryContext before;

	redo_usually(record);
	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) != XLOG_NOOP || bytes < sizeof(HA_SLOT_RECORD_HEAD) ||
		memcmp(data, HA_SLOT_RECORD_HEAD, sizeof(HA_SLOT_RECORD_HEAD)) != 0 || max_replication_slots == 0)
		return;
	before = MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext, "pg_haops slots", ALLOCSET_SMALL_SIZES));
	replay(data + sizeof(HA_SLOT_RECORD_HEAD), data + bytes);
	MemoryContextDelete(MemoryContextSwitchTo(before));
}

void
ha_slot_replay_install(void)
{
	redo_usually = RmgrTable[RM_XLOG_ID].rm_redo;
	RmgrTable[RM_XLOG_ID].rm_redo = redo;
}
