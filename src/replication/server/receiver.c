/*
 * receiver.c: see receiver.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/receiver.h"

#include "access/timeline.h"
#include "access/xlogrecovery.h"
#include "fmgr.h"
#include "replication/server/shmem.h"
#include "replication/walreceiver.h"
#include "runtime/server/shmem.h"
#include "replication/server/tail.h"
#include "replication/server/timelines.h"
#include "storage/spin.h"

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to start */
static walrcv_startstreaming_fn start_at_once;
static walrcv_identify_system_fn identify_at_once;
static TimeLineID leader_tli; /* as the other end has said last */
static XLogRecPtr sound_lsn;  /* the fork, when its segment was read up to it and is as it was written */

/* Returns where the WAL that is not here yet begins: `start`, or later. */
static XLogRecPtr
prepare(TimeLineID tli, XLogRecPtr start)
{
	TimeLineID replayed;
	XLogRecPtr replay_lsn = GetXLogReplayRecPtr(&replayed);

	if (replayed == 0 || replayed == tli)
		return start;
	if (ha_timelines_begin(tli) == replay_lsn && sound_lsn == replay_lsn && start <= replay_lsn)
		return replay_lsn - replay_lsn % XLOG_BLCKSZ;
	if (start <= replay_lsn)
		return start;
	pg_atomic_write_u32(&ha_replication_shmem->gap, 1);
	ha_shmem_wake(&ha_shmem->ha_proc);
	ereport(ERROR,
			(errmsg("pg_haops: cannot receive timeline %u from %X/%X: this server's WAL ends at %X/%X", tli,
					LSN_FORMAT_ARGS(start), LSN_FORMAT_ARGS(replay_lsn)),
			 errdetail("The last WAL record is incomplete. The server will restart and continue from the end of "
					   "its WAL.")));
}

/* Is all of this timeline replayed, and still here? The receiver has fetched the leader's history file by now. */
static bool
is_replayed(TimeLineID tli, XLogRecPtr start)
{
	TimeLineID replayed;
	XLogRecPtr replay_lsn = GetXLogReplayRecPtr(&replayed);
	List *history;
	bool whole;

	if (replayed != tli || tli >= leader_tli || start > replay_lsn)
		return false;
	history = readTimeLineHistory(leader_tli);
	whole = tliInHistory(tli, history) && tliSwitchPoint(tli, history, NULL) == replay_lsn;
	list_free_deep(history);
	sound_lsn = whole && ha_tail_is_sound(tli, replay_lsn) ? replay_lsn : 0;
	return sound_lsn != 0;
}

/* Newer minor releases wait between this call and the next, until the leader has written as far as they ask. */
static char *
identify_system(WalReceiverConn *connection, HA_IDENTIFY_PARAMETERS)
{
	char *system = identify_at_once(connection, HA_IDENTIFY_ARGUMENTS);
	TimeLineID asked;
	XLogRecPtr start;

	if (MyBackendType != B_WAL_RECEIVER)
		return system;
	leader_tli = *tli;
	SpinLockAcquire(&WalRcv->mutex);
	asked = WalRcv->receiveStartTLI;
	start = WalRcv->receiveStart;
	SpinLockRelease(&WalRcv->mutex);
	if (start > GetXLogReplayRecPtr(NULL))
		(void) prepare(asked, start);
	return system;
}

static bool
start_streaming(WalReceiverConn *connection, const WalRcvStreamOptions *options)
{
	WalRcvStreamOptions rest = *options;

	if (options->logical)
		return start_at_once(connection, options);
	if (is_replayed(options->proto.physical.startpointTLI, options->startpoint))
		return false;
	rest.startpoint = prepare(options->proto.physical.startpointTLI, options->startpoint);
	return start_at_once(connection, &rest);
}

void
ha_receiver_install(void)
{
	load_file("libpqwalreceiver", false);
	functions = *WalReceiverFunctions;
	start_at_once = functions.walrcv_startstreaming;
	functions.walrcv_startstreaming = start_streaming;
	identify_at_once = functions.walrcv_identify_system;
	functions.walrcv_identify_system = identify_system;
	WalReceiverFunctions = &functions;
}
