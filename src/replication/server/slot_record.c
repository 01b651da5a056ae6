/*
 * slot_record.c: the leader's part of slot_record.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/slot_record.h"

#include <sys/stat.h>

#include "common/clock.h"
#include "common/files.h"
#include "member/local.h"
#include "replication/server/shmem.h"
#include "postmaster/interrupt.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "replication/server/slots.h"
#include "storage/fd.h"
#include "utils/memutils.h"
#include "replication/server/archive_progress.h"

#define HORIZON_SLOT "pg_haops"
#define LOCAL_PREFIX "local_" /* for a consumer that stays with one server, whoever leads */
#define AGAIN_US (5000 * HA_US_PER_MS)
#define MAPPINGS "pg_logical/mappings"
#define MARK_PATH "pg_replslot/%s/" HA_LOCAL_COPIED_SLOT
#define OWN_PATH "pg_replslot/%s/" HA_LOCAL_OWN_SLOT
#define SNAPSHOT_BYTES_MAX ((size_t) 64 * 1024 * 1024)

bool
ha_slot_record_copies(const ReplicationSlot *slot)
{
	return slot->data.persistency == RS_PERSISTENT && !ha_slots_is_for_member(slot) && !ha_slot_is_reserved(slot) &&
		strncmp(NameStr(slot->data.name), LOCAL_PREFIX, strlen(LOCAL_PREFIX)) != 0;
}

int
ha_slot_record_list(HaSlotEntry **entries)
{
	int count = 0;

	*entries = palloc0(sizeof(HaSlotEntry) * max_replication_slots);
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		ReplicationSlotPersistentData *data = &(*entries)[count].data;

		if (!slot->in_use || !ha_slot_record_copies(slot) || ha_slot_record_is_own(NameStr(slot->data.name)))
			continue;
		SpinLockAcquire(&slot->mutex);
		memcpy(data, &slot->data, sizeof(*data));
		SpinLockRelease(&slot->mutex);
		/* Feedback is for one server: in a copy it would only hold up VACUUM (E32). */
		data->xmin = InvalidTransactionId;
		if (SlotIsPhysical(slot) || ha_slot_is_lost(&(*entries)[count]))
			data->catalog_xmin = InvalidTransactionId;
		count++;
	}
	LWLockRelease(ReplicationSlotControlLock);
	return count;
}

void
ha_slot_record_snapshot_path(const HaSlotEntry *entry, char path[MAXPGPATH])
{
	snprintf(path, MAXPGPATH, "pg_logical/snapshots/%X-%X.snap", LSN_FORMAT_ARGS(entry->data.restart_lsn));
}

uint32
ha_slot_record_count_mappings(const HaSlotEntry *entry)
{
	struct dirent *file;
	uint32 count = 0;
	DIR *directory;

	if (SlotIsPhysical(entry) || ha_slot_is_lost(entry))
		return 0;
	directory = AllocateDir(MAPPINGS);
	while ((file = ReadDirExtended(directory, MAPPINGS, LOG)) != NULL)
	{
		struct stat about;
		uint32 high;
		uint32 low;

		/* LOGICAL_REWRITE_FORMAT. An empty one is not in the WAL. */
		if (sscanf(file->d_name, "map-%*x-%*x-%X_%X", &high, &low) == 2 &&
			((uint64) high << 32 | low) >= entry->data.restart_lsn &&
			fstatat(dirfd(directory), file->d_name, &about, 0) == 0 && about.st_size > 0)
			count++;
	}
	FreeDir(directory);
	return count;
}

bool
ha_slot_record_marked(const char *name)
{
	return ha_files_exists(psprintf(MARK_PATH, name));
}

void
ha_slot_record_mark(const HaSlotEntry *entry)
{
	char *path = psprintf(MARK_PATH, NameStr(entry->data.name));

	if (!ha_files_exists(path) && !ha_files_write(path, "", 0, 0600, HA_FAULT_IGNORED) &&
		errno != ENOENT) /* dropped meanwhile */
		ereport(ERROR, (errcode_for_file_access(), errmsg("pg_haops: could not create \"%s\": %m", path)));
}

bool
ha_slot_record_is_own(const char *name)
{
	return ha_files_exists(psprintf(OWN_PATH, name));
}

void
ha_slot_record_mark_own(const char *name)
{
	if (!ha_slot_record_is_own(name))
		(void) ha_files_write(psprintf(OWN_PATH, name), "", 0, 0600, HA_FILE_WARN);
}

/* ---- The catalog rows that the copies need ---- */

static TransactionId horizon = InvalidTransactionId;

/* Does `a` need older rows than `b`? An invalid one needs none. */
static bool
needs_more(TransactionId a, TransactionId b)
{
	return TransactionIdIsValid(a) && (!TransactionIdIsValid(b) || TransactionIdPrecedes(a, b));
}

static TransactionId
horizon_of(const HaSlotEntry *entry, int count)
{
	TransactionId oldest = InvalidTransactionId;

	for (int i = 0; i < count; i++)
		oldest = needs_more(entry[i].data.catalog_xmin, oldest) ? entry[i].data.catalog_xmin : oldest;
	return oldest;
}

static bool
has_room(void)
{
	static bool complained = false;
	bool room = false;

	for (int i = 0; i < max_replication_slots; i++)
		room = room || !ReplicationSlotCtl->replication_slots[i].in_use;
	room = room && SearchNamedReplicationSlot(HORIZON_SLOT, true) == NULL;
	if (!room && !complained)
		ha_shmem_say(HA_EVENT(HA_EV_NO_SLOT, HORIZON_SLOT));
	complained = !room;
	return room;
}

/* By a temporary slot, so that nothing is left behind on a server that runs without pg_haops one day. */
static void
set_horizon(TransactionId xmin)
{
	if (xmin == horizon || (!TransactionIdIsValid(horizon) && !has_room()))
		return;
	if (!TransactionIdIsValid(xmin))
		ReplicationSlotDrop(HORIZON_SLOT, true);
	else
	{
		if (TransactionIdIsValid(horizon))
			ha_slot_acquire(HORIZON_SLOT);
		else
			ha_slot_create(HORIZON_SLOT, RS_TEMPORARY);
		SpinLockAcquire(&MyReplicationSlot->mutex);
		MyReplicationSlot->data.catalog_xmin = MyReplicationSlot->effective_catalog_xmin = xmin;
		SpinLockRelease(&MyReplicationSlot->mutex);
		ReplicationSlotRelease();
		ReplicationSlotsComputeRequiredXmin(false);
	}
	horizon = xmin;
}

/* ---- The record ---- */

/* HaReplicationShmem.last_slot_record */
enum
{
	LAST_NOT_ASKED,
	LAST_ASKED,
	LAST_WRITTEN
};

static struct
{
	HaSlotEntry *entry; /* NULL = this process has written none */
	int count;
	XLogRecPtr redo; /* of the last checkpoint before it */
	bool ever;		 /* there were slots: a standby may have failed to drop one */
} last;

/* Consumers confirm our own records, too. That is no news, or an idle server would write WAL for ever. */
static bool
differs(const HaSlotEntry *before, const HaSlotEntry *now)
{
	XLogRecPtr important = GetLastImportantRecPtr();
	ReplicationSlotPersistentData data;

	memcpy(&data, &now->data, sizeof(data));
	if (Min(before->data.restart_lsn, data.restart_lsn) > important && SlotIsPhysical(now))
		data.restart_lsn = before->data.restart_lsn;
	if (Min(before->data.confirmed_flush, data.confirmed_flush) > important)
		data.confirmed_flush = before->data.confirmed_flush;
	return memcmp(&data, &before->data, sizeof(data)) != 0;
}

/* A copy may have been dropped: by hand, or by the replay of ALTER DATABASE ... SET TABLESPACE. */
static bool
is_missed(void)
{
	static HaStatus status;
	static HaUs next_us = 0;
	uint32 blocks = 0;

	if (ha_clock_boot_us() < next_us || !ha_shmem_status(&status))
		return false;
	for (uint32 i = 0; i < status.summary_count; i++)
		blocks |= status.summary[i].seen_ms <= status.election_timeout_ms ? status.summary[i].blocks : 0;
	if (blocks & HA_BLOCK_LACKS_SLOT)
		next_us = ha_clock_boot_us() + AGAIN_US;
	return (blocks & HA_BLOCK_LACKS_SLOT) != 0;
}

/* After each checkpoint, too: there a member begins that was cloned or rewound, and it has no slots. */
static bool
is_due(const HaSlotEntry *entry, int count, XLogRecPtr redo)
{
	bool ends = ShutdownRequestPending || pg_atomic_read_u32(&ha_replication_shmem->last_slot_record) == LAST_ASKED;
	bool due = last.entry == NULL || count != last.count || (last.ever && (redo != last.redo || ends));

	for (int i = 0; i < count && !due; i++)
		due = differs(&last.entry[i], &entry[i]);
	return due || is_missed();
}

/* A new slot has no snapshot, and needs none. False when it can't be read, or may have been removed a moment ago. */
static bool
append_entry(StringInfo record, HaSlotEntry *entry)
{
	char path[MAXPGPATH];
	size_t bytes = 0;
	char *snapshot = NULL;

	ha_slot_record_snapshot_path(entry, path);
	if (SlotIsLogical(entry) && (snapshot = ha_files_read(path, SNAPSHOT_BYTES_MAX, &bytes)) == NULL)
	{
		ReplicationSlot *slot = errno == ENOENT ? SearchNamedReplicationSlot(NameStr(entry->data.name), true) : NULL;

		if (slot == NULL || slot->data.restart_lsn != entry->data.restart_lsn)
			return false;
	}
	entry->snapshot_bytes = (uint32) bytes;
	entry->mapping_count = ha_slot_record_count_mappings(entry);
	appendBinaryStringInfo(record, (char *) entry, sizeof(*entry));
	if (snapshot != NULL)
		appendBinaryStringInfo(record, snapshot, (int) bytes);
	free(snapshot);
	return true;
}

/* It may wait long for a standby that is being cloned from it, and that one may be the next leader. */
static bool
is_opening(void)
{
	static HaStatus status;

	return ha_shmem_status(&status) && status.role == HA_ROLE_OPENING;
}

/*
 * Through the gate, as a commit: WAL that a switchover does not wait for would cost a rewind. A stop writes more
 * anyway.
 */
static bool
may_write(void)
{
	HaGateView view = {.gate.silent = false};

	return (ha_gate_enter(HA_IN_FLIGHT_WRITING) && ha_gate_look(&view) == HA_GATE_OPEN) ||
		(view.gate.silent ? pg_atomic_read_u32(&ha_replication_shmem->last_slot_record) == LAST_ASKED :
							(ShutdownRequestPending && last.entry != NULL) || is_opening());
}

static bool
write_record(HaSlotEntry *entry, int count)
{
	StringInfoData record;
	bool open;

	initStringInfo(&record);
	for (int i = 0; i < count; i++)
	{
		if (!append_entry(&record, &entry[i]))
			return false;
	}
	open = may_write();
	if (open)
	{
		ha_wal_format_begin(HA_SLOT_RECORD_HEAD);
		XLogRegisterData(record.data, record.len);
		XLogFlush(ha_wal_format_insert());
	}
	ha_gate_leave();
	return open;
}

static void
look(void)
{
	XLogRecPtr redo = GetRedoRecPtr();
	HaSlotEntry *entry;
	int count = ha_slot_record_list(&entry);

	/* A standby holds the rows, too, for the moment of its promotion. A slot may move on until they are held. */
	if (RecoveryInProgress() || needs_more(horizon_of(entry, count), horizon))
	{
		set_horizon(horizon_of(entry, count));
		count = ha_slot_record_list(&entry);
	}
	/* When there is no room to hold them, copies are better than none. */
	if (RecoveryInProgress() || (TransactionIdIsValid(horizon) && needs_more(horizon_of(entry, count), horizon)) ||
		!is_due(entry, count, redo) || !write_record(entry, count))
		return;
	set_horizon(horizon_of(entry, count));
	if (last.entry == NULL)
		last.entry = MemoryContextAlloc(TopMemoryContext, sizeof(HaSlotEntry) * max_replication_slots);
	for (int i = 0; i < count; i++)
	{
		ha_slot_record_mark(&entry[i]);
		memcpy(&last.entry[i], &entry[i], sizeof(HaSlotEntry));
	}
	last.count = count;
	last.redo = redo;
	last.ever = last.ever || count > 0;
}

void
ha_slot_record_look(void)
{
	uint32 state = pg_atomic_read_u32(&ha_replication_shmem->last_slot_record);

	if (!RecoveryInProgress())
		ha_archive_progress_log(ShutdownRequestPending || state != LAST_NOT_ASKED, may_write);
	look();
	if (state == LAST_ASKED &&
		pg_atomic_compare_exchange_u32(&ha_replication_shmem->last_slot_record, &state, LAST_WRITTEN))
		ha_shmem_wake(&ha_shmem->ha_proc);
}

bool
ha_slot_record_last(bool wanted)
{
	uint32 state = LAST_NOT_ASKED;

	if (!wanted)
		pg_atomic_write_u32(&ha_replication_shmem->last_slot_record, LAST_NOT_ASKED);
	else if (pg_atomic_compare_exchange_u32(&ha_replication_shmem->last_slot_record, &state, LAST_ASKED))
		ha_shmem_wake(&ha_shmem->maintenance_proc);
	return state == LAST_WRITTEN;
}

bool
ha_slot_record_expected(void)
{
	bool expected = last.count > 0 && ha_holders_copies() != 0;

	for (int i = 0; i < max_replication_slots && !expected; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		expected = slot->in_use && slot->data.persistency == RS_EPHEMERAL;
	}
	return expected;
}
