/*
 * slots.c: see slots.h.
 */
#include "runtime/server/compat.h"

#include <signal.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "replication/server/shmem.h"
#include "replication/server/slots.h"
#include "storage/fd.h"
#include "storage/lwlock.h"
#include "storage/spin.h"
#include "replication/server/archive_progress.h"

#define PREFIX "pg_haops_"
#define MARK_FOLDER "pg_replslot/%s"
#define MARK_FILE "pg_haops_member" /* in the directory of a slot that has been a member's */

#define ADVANCES_AFTER_CUT 2 /* The last reports of a member that was cut off move its slot, too. */

static uint64 unused_advances[HA_ID_MAX + 1];

typedef struct Found
{
	char name[NAMEDATALEN];
	XLogRecPtr restart_lsn;
	pid_t user; /* the process that has it now, 0 = none */
	bool lost;
	bool logical; /* somebody else has made it */
	bool holds_rows;
} Found;

bool
ha_slots_is_for_member(const ReplicationSlot *slot)
{
	return strncmp(NameStr(slot->data.name), PREFIX, strlen(PREFIX)) == 0;
}

/* The slots of ours that there are; also how many more could be made. */
static int
find_slots(Found *found, int *room)
{
	int count = 0;

	*room = max_replication_slots;
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		Found *f = &found[count];

		if (!slot->in_use)
			continue;
		(*room)--;
		if (!ha_slots_is_for_member(slot))
			continue;
		SpinLockAcquire(&slot->mutex);
		strlcpy(f->name, NameStr(slot->data.name), NAMEDATALEN);
		f->restart_lsn = slot->data.restart_lsn;
		f->user = ha_slot_user(slot);
		f->logical = SlotIsLogical(slot);
		f->lost = ha_slot_is_lost(slot);
		f->holds_rows = TransactionIdIsValid(slot->data.xmin) || TransactionIdIsValid(slot->data.catalog_xmin);
		SpinLockRelease(&slot->mutex);
		count++;
	}
	LWLockRelease(ReplicationSlotControlLock);
	return count;
}

static const HaMember *
owner_of(const HaStatus *status, const char *slot)
{
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];
		char name[NAMEDATALEN];

		ha_gate_slot_name(member->name, name);
		if (member->id != status->id && (member->flags & HA_MEMBER_DATA) && strcmp(name, slot) == 0)
			return member;
	}
	return NULL;
}

/* Where the oldest file in pg_wal begins, if that is before `lsn`. */
static XLogRecPtr
oldest_wal(XLogRecPtr lsn)
{
	DIR *dir = AllocateDir(XLOGDIR);
	const struct dirent *file;

	while ((file = ReadDir(dir, XLOGDIR)) != NULL)
	{
		TimeLineID tli;
		XLogSegNo segment;

		if (!IsXLogFileName(file->d_name))
			continue;
		XLogFromFileName(file->d_name, &tli, &segment, wal_segment_size);
		if (segment > XLogGetLastRemovedSegno())
			lsn = Min(lsn, segment * wal_segment_size);
	}
	FreeDir(dir);
	return lsn;
}

static bool
is_marked(const char *name)
{
	return ha_files_exists(psprintf(MARK_FOLDER "/" MARK_FILE, name));
}

/* The name alone does not show that a slot is ours to drop: a user may have chosen the same prefix. */
static void
mark(const char *name)
{
	if (!is_marked(name))
		(void) ha_files_write_line(psprintf(MARK_FOLDER, name), MARK_FILE, "", HA_FILE_WARN);
}

static void
make_slot(const char *name, bool keeps_all)
{
	ha_slot_create(name, RS_PERSISTENT);
	mark(name);
	ReplicationSlotReserveWal();
	if (keeps_all)
	{
		XLogRecPtr oldest = oldest_wal(MyReplicationSlot->data.restart_lsn);

		SpinLockAcquire(&MyReplicationSlot->mutex);
		MyReplicationSlot->data.restart_lsn = oldest;
		SpinLockRelease(&MyReplicationSlot->mutex);
		ReplicationSlotsComputeRequiredLSN();
	}
	ReplicationSlotMarkDirty();
	ReplicationSlotSave();
	ReplicationSlotRelease();
	ereport(LOG, (errmsg("pg_haops: created the replication slot \"%s\"", name)));
}

static void
drop_slot(const char *name)
{
	ReplicationSlotDrop(name, true);
	ereport(LOG, (errmsg("pg_haops: dropped the replication slot \"%s\"", name)));
}

/*
 * How far a member surely is, as the leader last said; never beyond what this node has itself, so that the member finds
 * the WAL here that it lacks. 0 = nothing can be said.
 */
static XLogRecPtr
safe_position(const HaStatus *status, const HaMember *member)
{
	const HaSummary *summary = ha_status_summary(status, member->id);
	XLogRecPtr own = RecoveryInProgress() ? GetXLogReplayRecPtr(NULL) : GetFlushRecPtr(NULL);

	if (summary == NULL || summary->joined_term != status->term || status->joined_term != status->term)
		return InvalidXLogRecPtr;
	return Min(summary->position.lsn, own);
}

/* On a primary the walsenders do this. A slot goes back only to keep WAL that is not archived yet. */
static void
move_slot(const Found *found, XLogRecPtr to)
{
	XLogRecPtr unarchived = ha_archive_progress_keep_from();

	to = Max(to, found->restart_lsn);
	if (unarchived != InvalidXLogRecPtr)
		to = Min(to, unarchived);
	if (found->user != 0 || to == found->restart_lsn)
		return;
	ha_slot_acquire(found->name);
	SpinLockAcquire(&MyReplicationSlot->mutex);
	MyReplicationSlot->data.restart_lsn = to;
	SpinLockRelease(&MyReplicationSlot->mutex);
	ReplicationSlotMarkDirty(); /* saved with the next checkpoint; going back a little keeps WAL, no more */
	ReplicationSlotRelease();
	ReplicationSlotsComputeRequiredLSN();
}

/*
 * E32: a slot keeps the xmin of its last hot_standby_feedback, and a standby sends those of its slots on. What was left
 * when this member led would hold up VACUUM on every later leader. 069_feedback.pl watches it.
 */
static void
forget_feedback(const Found *found)
{
	ha_slot_acquire(found->name);
	SpinLockAcquire(&MyReplicationSlot->mutex);
	MyReplicationSlot->data.xmin = MyReplicationSlot->effective_xmin = InvalidTransactionId;
	MyReplicationSlot->data.catalog_xmin = MyReplicationSlot->effective_catalog_xmin = InvalidTransactionId;
	SpinLockRelease(&MyReplicationSlot->mutex);
	ReplicationSlotMarkDirty();
	ReplicationSlotRelease();
	ReplicationSlotsComputeRequiredXmin(false);
}

/* A member that advances without using its slot streams from a standby, which passes its feedback on (cascade.h). */
static void
follow_cascaded(const HaStatus *status, const HaMember *member, const Found *found)
{
	XLogRecPtr to = safe_position(status, member);

	if (to <= found->restart_lsn)
		return;
	move_slot(found, to);
	if (++unused_advances[member->id] > ADVANCES_AFTER_CUT && found->holds_rows)
		forget_feedback(found);
}

/* A member's slot is for the member, in its present life: who else has it is ended, and the slot is free again. */
static void
end_stranger(const HaMember *member, const Found *found)
{
	if (member != NULL && ha_holders_is_sender(member->id, found->user))
		return;
	ereport(LOG,
			(errmsg("pg_haops: terminating process %d, which uses replication slot \"%s\"", (int) found->user,
					found->name),
			 errdetail("The slot is reserved for a member of the cluster.")));
	kill(found->user, SIGTERM);
}

/* R58: it needs no WAL from here until it is copied, and that begins at a later checkpoint. */
static bool
is_of_other_generation(const HaStatus *status, const HaMember *member)
{
	const HaSummary *summary = ha_status_summary(status, member->id);

	return summary != NULL &&
		(summary->blocks & (HA_BLOCK_OTHER_GENERATION | HA_BLOCK_BEING_COPIED)) == HA_BLOCK_OTHER_GENERATION;
}

static void
make_missing(const HaStatus *status, const Found *found, int count, int room)
{
	static bool first = true; /* a rewind or a clone leaves no slots */
	bool complained = pg_atomic_read_u32(&ha_replication_shmem->slots_full) != 0;

	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];
		char name[NAMEDATALEN];
		bool there = false;

		if (member->id == status->id || !(member->flags & HA_MEMBER_DATA))
			continue;
		ha_gate_slot_name(member->name, name);
		for (int j = 0; j < count && !there; j++)
			there = strcmp(found[j].name, name) == 0;
		if (there)
			continue;
		if (room-- > 0)
			make_slot(name, first);
		else if (!complained)
			ereport(WARNING,
					(errmsg("pg_haops: could not create replication slot \"%s\": all replication slots are in use",
							name),
					 errhint("Drop another slot, or raise max_replication_slots.")));
	}
	pg_atomic_write_u32(&ha_replication_shmem->slots_full, room < 0);
	first = false;
}

void
ha_slots_keep(const HaStatus *status)
{
	Found *found;
	int count;
	int room;

	if (!status->has_config || max_replication_slots == 0)
		return;
	found = palloc0(sizeof(Found) * max_replication_slots);
	count = find_slots(found, &room);
	pg_atomic_write_u32(&ha_replication_shmem->backup_slot, SearchNamedReplicationSlot(HA_LOGIN_BACKUP, true) != NULL);
	for (int i = 0; i < count; i++)
	{
		const HaMember *member = owner_of(status, found[i].name);

		if (member != NULL)
			mark(found[i].name);
		else if (!is_marked(found[i].name))
			continue;
		if (found[i].user != 0)
		{
			unused_advances[member != NULL ? member->id : 0] = 0;
			end_stranger(member, &found[i]);
			continue;
		}
		if (member == NULL || found[i].lost || found[i].logical)
		{
			drop_slot(found[i].name);
			found[i].name[0] = '\0';
			room++;
		}
		else if (is_of_other_generation(status, member))
			move_slot(&found[i], GetRedoRecPtr());
		else if (RecoveryInProgress())
		{
			move_slot(&found[i], safe_position(status, member));
			if (found[i].holds_rows)
				forget_feedback(&found[i]);
		}
		else if (member->flags & HA_MEMBER_NO_VOTE)
			follow_cascaded(status, member, &found[i]);
	}
	make_missing(status, found, count, room);
	pfree(found);
}
