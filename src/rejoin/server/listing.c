/*
 * listing.c: see listing.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/listing.h"

#include "access/xlog_internal.h"
#include "activity/query.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "peer/pure/receiver.h"

#define QUERY_BEGINS "WITH RECURSIVE files (path, "

static ExecutorStart_hook_type prev_executor_start_hook = NULL;
static ExecProcNodeMtd next_of_all;

static bool
is_needless(const char *path)
{
	const char *name = path + strlen(XLOGDIR "/");
	unsigned long long from = 0;
	unsigned long long until = 0;
	TimeLineID tli;
	XLogSegNo segment;
	XLogRecPtr start;

	if (strncmp(path, HA_ACTIVITY_DIRECTORY "/", strlen(HA_ACTIVITY_DIRECTORY "/")) == 0)
		return true;
	if (strncmp(path, XLOGDIR "/", strlen(XLOGDIR "/")) != 0 || !IsXLogFileName(name))
		return false;
	XLogFromFileName(name, &tli, &segment, wal_segment_size);
	XLogSegNoOffsetToRecPtr(segment, 0, wal_segment_size, start);
	(void) sscanf(GetConfigOption(HA_RECEIVER_WAL_SETTING, false, false), "%llu-%llu", &from, &until);
	return (from <= start && start < until) || start > GetXLogInsertRecPtr();
}

static TupleTableSlot *
next_needed(PlanState *plan)
{
	for (;;)
	{
		TupleTableSlot *row = next_of_all(plan);
		bool null = true;
		Datum path = TupIsNull(row) ? 0 : slot_getattr(row, 1, &null);
		char *name = null ? NULL : TextDatumGetCString(path);
		bool needless = name != NULL && is_needless(name);

		if (name != NULL)
			pfree(name);
		if (!needless)
			return row;
	}
}

static void
executor_start(QueryDesc *query, int flags)
{
	if (prev_executor_start_hook)
		prev_executor_start_hook(query, flags);
	else
		standard_ExecutorStart(query, flags);

	/* Once: the session may be a thief's, and a second plan of another kind would be run by the first one's method. */
	if (next_of_all != NULL || RecoveryInProgress() ||
		strncmp(query->sourceText, QUERY_BEGINS, strlen(QUERY_BEGINS)) != 0 || query->tupDesc->natts == 0 ||
		TupleDescAttr(query->tupDesc, 0)->atttypid != TEXTOID)
		return;
	next_of_all = query->planstate->ExecProcNodeReal;
	ExecSetExecProcNode(query->planstate, next_needed);
}

void
ha_listing_begin(void)
{
	prev_executor_start_hook = ExecutorStart_hook;
	ExecutorStart_hook = executor_start;
}
