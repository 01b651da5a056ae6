/*
 * worker_volumes.c: the worker that looks at the tablespaces' volumes, and renews their stamps (volumes.h).
 *
 * It has no other duty: a volume that hangs holds up nothing else, and nothing else holds up the stamps.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "replication/server/volumes.h"
#include "storage/ipc.h"

#define TURN_MS 500

void
ha_worker_volumes_main(Datum arg)
{
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	while (!ShutdownRequestPending)
	{
		CHECK_FOR_INTERRUPTS();
		ha_volumes_look(false);
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	ha_volumes_look(true); /* the stop may hang behind its checkpoint, and be killed */
	proc_exit(1);		   /* 0 would mean: never start again */
}
