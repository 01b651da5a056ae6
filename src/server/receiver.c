/*
 * receiver.c: see receiver.h.
 */
#include "server/compat.h"

#include "server/receiver.h"

#include "access/xlogrecovery.h"
#include "fmgr.h"
#include "replication/walreceiver.h"
#include "server/shmem.h"
#include "server/timelines.h"
#include "storage/spin.h"

static WalReceiverFunctionsType functions; /* libpqwalreceiver's, with our own way to start */
static walrcv_startstreaming_fn start_at_once;
static walrcv_identify_system_fn identify_at_once;

static void
prepare(TimeLineID tli, XLogRecPtr start)
{
	TimeLineID replayed;
	XLogRecPtr replay_lsn = GetXLogReplayRecPtr(&replayed);

	if (replayed == 0 || replayed == tli)
		return;
	ha_timelines_begin(tli);
	if (start <= replay_lsn)
		return;
	pg_atomic_write_u32(&ha_shmem->gap, 1);
	ha_shmem_wake(&ha_shmem->ha_proc);
	ereport(ERROR,
			(errmsg("pg_haops: timeline %u is not received from %X/%X: this server's WAL ends at %X/%X", tli,
					LSN_FORMAT_ARGS(start), LSN_FORMAT_ARGS(replay_lsn)),
			 errdetail("Its last record is incomplete. The server restarts, and goes on from there.")));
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
	SpinLockAcquire(&WalRcv->mutex);
	asked = WalRcv->receiveStartTLI;
	start = WalRcv->receiveStart;
	SpinLockRelease(&WalRcv->mutex);
	if (start > GetXLogReplayRecPtr(NULL))
		prepare(asked, start);
	return system;
}

static bool
start_streaming(WalReceiverConn *connection, const WalRcvStreamOptions *options)
{
	if (!options->logical)
		prepare(options->proto.physical.startpointTLI, options->startpoint);
	return start_at_once(connection, options);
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
