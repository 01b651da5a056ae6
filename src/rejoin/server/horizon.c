/*
 * horizon.c: see horizon.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/horizon.h"

#include "replication/server/shmem.h"
#include "storage/proc.h"

/* As a WAL sender does for the feedback of its standby (InitWalSender()). */
void
ha_horizon_begin(void)
{
	MyProc->statusFlags |= PROC_AFFECTS_ALL_HORIZONS;
	InitProcessPhase2();
}

void
ha_horizon_look(const ControlFileData *control)
{
	const CheckPoint *last = &control->checkPointCopy;
	bool asked = pg_atomic_read_u32(&ha_replication_shmem->promotion_asked) != 0;

	if (RecoveryInProgress() ? !asked : last->ThisTimeLineID == GetWALInsertionTimeLine())
		MyProc->xmin = InvalidTransactionId;
	else if (TransactionIdIsValid(last->oldestActiveXid))
		MyProc->xmin = last->oldestActiveXid;
	else
		MyProc->xmin = XidFromFullTransactionId(last->nextXid);
}
