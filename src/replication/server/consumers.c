/*
 * consumers.c: see consumers.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/consumers.h"

#include <signal.h>

#include "access/xlog_internal.h"
#include "libpq/libpq.h"
#include "port/pg_bswap.h"
#include "replication/decode.h"
#include "replication/syncrep.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "fence/server/acknowledge.h"
#include "fence/server/gate.h"
#include "fence/server/holders.h"
#include "fence/server/shmem.h"
#include "replication/server/slot_record.h"
#include "utils/timestamp.h"

#define POLL_MS_MAX 16
#define SUCCESSOR_WAIT_MS 2000 /* by then a switchover has succeeded or was taken back (transfer.c) */

static void (*decode_usually[RM_N_BUILTIN_IDS])(LogicalDecodingContext *context, XLogRecordBuffer *buffer);

/* Waits for as long as a commit would. Returns how far the WAL is safe, at least `lsn`: a guess saves asking again. */
static XLogRecPtr
await_standbys(XLogRecPtr lsn)
{
	for (long poll_ms = 1;; poll_ms = Min(poll_ms * 2, POLL_MS_MAX))
	{
		XLogRecPtr flushed = GetFlushRecPtr(NULL);
		uint64 ahead = flushed > lsn ? flushed - lsn : 0;
		HaGateView view;
		bool is_open = ha_gate_look(&view) == HA_GATE_OPEN;

		if (ha_acknowledge_may_finish())
			return lsn;
		if (!is_open)
			ereport(ERROR,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("this server does not hold the lease of the leader: cannot send WAL from its "
							"replication slots"),
					 errhint("Query haops.cluster to find the leader.")));
		if (ha_holders_keep(&view, lsn))
		{
			while (ahead > 0 && !ha_holders_keep(&view, lsn + ahead))
				ahead /= 4;
			return lsn + ahead;
		}
		if (am_walsender)
			(void) pq_flush_if_writable();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, poll_ms, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/* Of a standby. The leader's slot would stand still and keep all WAL, and the copy could not follow it. */
static void
refuse_copy(void)
{
	static HaSlotEntry own; /* was looked at */

	if (MyReplicationSlot == NULL || strcmp(NameStr(own.data.name), NameStr(MyReplicationSlot->data.name)) == 0)
		return;
	if (ha_slot_record_marked(NameStr(MyReplicationSlot->data.name)))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("replication slot \"%s\" is a copy of the leader's slot, and cannot be used on a standby",
						NameStr(MyReplicationSlot->data.name)),
				 errhint(
					 "Connect to the leader by listing all nodes with target_session_attrs=read-write, or use a slot "
					 "whose name begins with local_.")));
	if (am_walsender)
		ha_slot_record_mark_own(NameStr(MyReplicationSlot->data.name));
	own.data = MyReplicationSlot->data;
}

/* Records that yield no change wait, too: a consumer learns their position. As LogicalDecodingProcessRecord(). */
static void
decode(LogicalDecodingContext *context, XLogRecordBuffer *buffer)
{
	static XLogRecPtr safe = InvalidXLogRecPtr;
	static bool told = false;
	RmgrId kind = XLogRecGetRmid(buffer->record);

	if (RecoveryInProgress())
		refuse_copy();
	else if (buffer->endptr > safe)
	{
		safe = await_standbys(buffer->endptr);
		if (context->slot->data.persistency == RS_EPHEMERAL && !told)
			ha_shmem_wake(&ha_shmem->maintenance_proc); /* it is being made: slot_record.h */
		told = context->slot->data.persistency == RS_EPHEMERAL;
	}
	if (decode_usually[kind] != NULL)
		decode_usually[kind](context, buffer);
	else
		ReorderBufferProcessXid(context->reorder, XLogRecGetXid(buffer->record), buffer->origptr);
}

static void begin_member(void);

void
ha_consumers_install(void)
{
	ha_holders_admit_callback = begin_member;
	for (int kind = 0; kind < RM_N_BUILTIN_IDS; kind++)
	{
		decode_usually[kind] = RmgrTable[kind].rm_decode;
		RmgrTable[kind].rm_decode = decode;
	}
}

/* ---- Physical slots ---- */

#define XLOG_DATA_HEAD_BYTES 25 /* 'w', where it begins, the end of the server's WAL, the time */

static const PQcommMethods *usual;
static PQcommMethods waiting;

/* Where the WAL in a message ends; invalid if it carries none. */
static XLogRecPtr
wal_end(char type, const char *text, size_t length)
{
	uint64 start;

	if (type != 'd' || length <= XLOG_DATA_HEAD_BYTES || text[0] != 'w')
		return InvalidXLogRecPtr;
	memcpy(&start, text + 1, sizeof(start));
	return pg_ntoh64(start) + length - XLOG_DATA_HEAD_BYTES;
}

static void
put_when_safe(char type, const char *text, size_t length)
{
	XLogRecPtr end = wal_end(type, text, length);

	if (RecoveryInProgress())
		refuse_copy();
	else if (end != InvalidXLogRecPtr && MyReplicationSlot != NULL && ha_slot_record_copies(MyReplicationSlot))
		(void) await_standbys(end);
	usual->putmessage_noblock(type, text, length);
}

static void
put_after_successor(char type, const char *text, size_t length)
{
	XLogRecPtr end = wal_end(type, text, length);

	for (int waited_ms = 0; end != InvalidXLogRecPtr && ha_holders_successor_lacks(end); waited_ms++)
	{
		if (waited_ms >= SUCCESSOR_WAIT_MS)
			ereport(FATAL,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("this server hands the leadership over to another member")));

		/* The latch is left to the sender's own loop. After the postmaster's death any member may be elected. */
		if (WaitLatch(NULL, WL_TIMEOUT | WL_POSTMASTER_DEATH, 1, PG_WAIT_EXTENSION) & WL_POSTMASTER_DEATH)
			break;
		CHECK_FOR_INTERRUPTS();
	}
	usual->putmessage_noblock(type, text, length);
}

static void
intercept(void (*put)(char type, const char *text, size_t length))
{
	usual = PqCommMethods;
	waiting = *usual;
	waiting.putmessage_noblock = put;
	PqCommMethods = &waiting;
}

void
ha_consumers_begin_physical(void)
{
	intercept(put_when_safe);
}

/*
 * PostgreSQL judges the waiting commits only when a standby reports. After the rule has asked for fewer standbys, those
 * that have all WAL report only seconds later. The sender's loop comes here after it has read the new rule.
 */
static int
release_and_flush(void)
{
	static TimestampTz reloaded_at = 0;

	if (reloaded_at != PgReloadTime && MyWalSnd != NULL)
	{
		reloaded_at = PgReloadTime;
		SyncRepReleaseWaiters();
	}
	return usual->flush_if_writable();
}

static void
begin_member(void)
{
	intercept(put_after_successor);
	waiting.flush_if_writable = release_and_flush;
}

/* ---- Without the lease ---- */

void
ha_consumers_end_without_lease(void)
{
	HaGateView view;

	if (RecoveryInProgress() || ha_gate_look(&view) == HA_GATE_OPEN ||
		pg_atomic_read_u32(&ha_fence_shmem->stopped_in_pause) != 0)
		return;
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		pid_t user = 0;

		if (!slot->in_use || !(SlotIsLogical(slot) || ha_slot_record_copies(slot)))
			continue;
		SpinLockAcquire(&slot->mutex);
		user = ha_slot_user(slot);
		SpinLockRelease(&slot->mutex);
		if (user == 0)
			continue;
		ereport(LOG,
				(errmsg("pg_haops: terminating process %d, which uses replication slot \"%s\", because this server "
						"does not hold the lease",
						(int) user, NameStr(slot->data.name))));
		kill(user, SIGTERM);
	}
	LWLockRelease(ReplicationSlotControlLock);
}
