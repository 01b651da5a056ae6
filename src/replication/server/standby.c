/*
 * standby.c: see standby.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/standby.h"

#include "access/xlogrecovery.h"
#include "common/pure/foreign_message.h"
#include "mb/pg_wchar.h"
#include "replication/server/shmem.h"
#include "replication/walreceiver.h"
#include "replication/server/demands.h"
#include "replication/server/orders.h"
#include "replication/server/promotion.h"
#include "replication/server/unlogged.h"
#include "runtime/server/hook.h"
#include "storage/pmsignal.h"
#include "storage/spin.h"

#define WAL_NAME_LENGTH 24

static emit_log_hook_type prev_emit_log_hook = NULL;
static bool is_member = false;

/* ---- Why the receiver ended ---- */

/*
 * Is the name of a segment all that the text tells in any language? Errors in opening or reading one name its path or
 * an offset, too (WalSndSegmentOpen(), WALReadRaiseError(), 15 to 19; 044_wal_comes_back.pl).
 */
static bool
names_segment(const char *text)
{
	size_t before = strcspn(text, "0123456789/");
	size_t length = strspn(text + before, "0123456789ABCDEF");

	return length == WAL_NAME_LENGTH && strpbrk(text + before + length, "0123456789/") == NULL;
}

/*
 * The source sent an error that names a segment, "requested WAL segment ... has already been removed"; or, from 18 on,
 * the reason for which it has invalidated the slot. Neither is translated.
 */
static bool
tells_missing_wal(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_PROTOCOL_VIOLATION &&
		(names_segment(error->message) || ha_foreign_says(error->message, HA_FOREIGN_SLOT_INVALIDATED));
}

HaLsn
ha_standby_flushed(const HaHistory *history)
{
	TimeLineID replayed;
	TimeLineID received;
	XLogRecPtr replay_lsn = GetXLogReplayRecPtr(&replayed);
	XLogRecPtr flush_lsn;
	XLogRecPtr start;
	const HaHistoryEntry *entry;

	SpinLockAcquire(&WalRcv->mutex);
	flush_lsn = WalRcv->flushedUpto;
	received = WalRcv->receivedTLI;
	start = WalRcv->receiveStart;
	SpinLockRelease(&WalRcv->mutex);
	if (received != replayed && start > replay_lsn)
		return 0;
	entry = history != NULL ? ha_history_at(history, flush_lsn) : NULL;
	return entry != NULL && entry->tli > received ? 0 : flush_lsn;
}

static HaLsn
held(void)
{
	return Max(ha_standby_flushed(NULL), GetXLogReplayRecPtr(NULL));
}

static void
keep_error(const ErrorData *error)
{
	HaReceiverError kept = {.wal_missing = tells_missing_wal(error), .lsn = held()};

	strlcpy(kept.text, error->message, sizeof(kept.text));
	kept.text[pg_mbcliplen(kept.text, (int) strlen(kept.text), sizeof(kept.text) - 1)] = '\0';
	for (char *c = kept.text; *c != '\0'; c++)
	{
		if (*c == '\n' || *c == '\t')
			*c = ' ';
	}
	ha_box_write(&ha_replication_shmem->receiver_error_box, ha_replication_shmem->receiver_error, &kept, sizeof(kept));
}

/*
 * E22: after a crash of one process the postmaster starts background workers again when a standby is consistent, not
 * when its recovery begins. One that lacks WAL for that needs the ha worker to get it, and would wait for ever. So the
 * startup process, which says every few seconds that it waits, has the postmaster look at its workers.
 */
static void
ask_for_workers(void)
{
	if (ha_shmem != NULL && pg_atomic_read_u32(&ha_shmem->ha_proc) == 0)
		SendPostmasterSignal(PMSIGNAL_BACKGROUND_WORKER_CHANGE);
}

/*
 * Recovery logs this when it has tried all sources and has ended its receiver, just before it waits and would read its
 * configuration (WaitForWALToBecomeAvailable(), 15 to 19). It is not translated. 077_misspelled.pl watches it.
 */
static bool
begins_to_wait(const ErrorData *error)
{
	return ha_foreign_says(error->message_id, HA_FOREIGN_WAITS_FOR_WAL);
}

/*
 * One receiver lives at a time, so the box has one writer. That recovery is consistent is known to the startup process
 * alone, which logs it as soon as it is.
 */
static void
emit_log(ErrorData *error)
{
	if (MyBackendType == B_STARTUP && reachedConsistency && ha_shmem != NULL)
		pg_atomic_write_u32(&ha_replication_shmem->consistent, 1);
	if (MyBackendType == B_WAL_RECEIVER && error->elevel >= FATAL && error->sqlerrcode != ERRCODE_ADMIN_SHUTDOWN &&
		error->message != NULL && ha_shmem != NULL)
		keep_error(error);
	if (MyBackendType == B_STARTUP && is_member)
	{
		ask_for_workers();
		ha_promotion_guard();
		ha_demands_note(error);
		ha_unlogged_on_log(error);
		ha_demands_spare_standbys(error);
		if (begins_to_wait(error) && pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0)
			ha_orders_obey();
	}
	if (prev_emit_log_hook)
		prev_emit_log_hook(error);
}

void
ha_standby_look(const ControlFileData *control)
{
	if (!RecoveryInProgress())
		return;
	/* CheckRecoveryConsistency(), 15 to 19. Where log_min_messages is high the startup process logs nothing. */
	if (!XLogRecPtrIsInvalid(control->minRecoveryPoint) && XLogRecPtrIsInvalid(control->backupStartPoint) &&
		!control->backupEndRequired && control->state == DB_IN_ARCHIVE_RECOVERY &&
		GetXLogReplayRecPtr(NULL) >= control->minRecoveryPoint)
		pg_atomic_write_u32(&ha_replication_shmem->consistent, 1);
}

void
ha_standby_install(bool member)
{
	is_member = member;
	HA_HOOK_INSTALL(emit_log_hook, emit_log, prev_emit_log_hook);
}

/* ---- What it is ---- */

static HaLagReceiver
receiver_of(WalRcvState state, int pid)
{
	if (pid == 0 || state == WALRCV_STOPPED)
		return HA_LAG_RECEIVER_NONE;
	return state == WALRCV_STREAMING ? HA_LAG_RECEIVER_STREAMING : HA_LAG_RECEIVER_STARTING;
}

/* What PostgreSQL hides until it has taken passwords out is not looked at either. */
static void
read_receiver(HaStandby *standby)
{
	WalRcvState state;
	bool ready;

	SpinLockAcquire(&WalRcv->mutex);
	standby->receiver_pid = (int) WalRcv->pid;
	state = WalRcv->walRcvState;
	ready = WalRcv->ready_to_display;
	if (ready)
	{
		standby->source_lsn = WalRcv->latestWalEnd;
		standby->heard_at = WalRcv->lastMsgReceiptTime;
		standby->source_port = WalRcv->sender_port;
		memcpy(standby->source_host, WalRcv->sender_host, sizeof(standby->source_host));
		memcpy(standby->slot, WalRcv->slotname, sizeof(standby->slot));
	}
	SpinLockRelease(&WalRcv->mutex);
	standby->receiver = receiver_of(state, standby->receiver_pid);
	if (standby->receiver == HA_LAG_RECEIVER_STREAMING && !ready)
		standby->receiver = HA_LAG_RECEIVER_STARTING;
}

bool
ha_standby_wal_removed(void)
{
	HaReceiverError error;

	return ha_box_read(&ha_replication_shmem->receiver_error_box, ha_replication_shmem->receiver_error, &error,
					   sizeof(error)) &&
		error.wal_missing && error.lsn == held();
}

void
ha_standby_read(HaStandby *standby)
{
	memset(standby, 0, sizeof(*standby));
	standby->paused = GetRecoveryPauseState() != RECOVERY_NOT_PAUSED;
	read_receiver(standby);
	standby->replay_lsn = GetXLogReplayRecPtr(&standby->replay_tli);
	standby->flush_lsn = held();
	if (ha_shmem == NULL ||
		!ha_box_read(&ha_replication_shmem->receiver_error_box, ha_replication_shmem->receiver_error, &standby->error,
					 sizeof(standby->error)))
		return;
	standby->has_error = standby->error.lsn == standby->flush_lsn;
	if (!standby->error.wal_missing && standby->receiver == HA_LAG_RECEIVER_STREAMING)
		standby->has_error = false;
}
