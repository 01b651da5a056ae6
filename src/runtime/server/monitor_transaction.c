/*
 * monitor_transaction.c: see monitor_transaction.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/monitor_transaction.h"

#include "access/xact.h"
#include "pgstat.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/timeout.h"

#define SHARED_MS 100

static bool begun = false; /* a client's transaction is never ours to commit */

void
ha_monitor_begin(void)
{
	MemoryContext caller = CurrentMemoryContext;

	SetCurrentStatementStartTimestamp();
	if (IsTransactionState())
		return;
	begun = true;
	StartTransactionCommand();
	(void) GetTransactionSnapshot();
	MemoryContextSwitchTo(caller);
}

void
ha_monitor_commit(void)
{
	MemoryContext caller = CurrentMemoryContext;

	if (!begun || !IsTransactionState())
		return;
	begun = false;
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	pgstat_report_activity(STATE_IDLE, NULL);
}

void
ha_monitor_commit_if_old(void)
{
	if (TimestampDifferenceExceeds(GetCurrentTransactionStartTimestamp(), GetCurrentTimestamp(), SHARED_MS))
		ha_monitor_commit();
}

char *
ha_monitor_catch_error(MemoryContext caller)
{
	ErrorData *error;

	MemoryContextSwitchTo(caller);
	HOLD_INTERRUPTS();
	disable_all_timeouts(false);
	error = CopyErrorData();
	FlushErrorState();
	AbortCurrentTransaction();
	RESUME_INTERRUPTS();
	MemoryContextSwitchTo(caller);
	return error->message;
}
