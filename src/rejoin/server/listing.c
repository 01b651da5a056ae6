/*
 * listing.c: see listing.h.
 */
#include "runtime/server/compat.h"

#include "rejoin/server/listing.h"

#include "access/xlog_internal.h"
#include "activity/query.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "runtime/server/hook.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "peer/pure/receiver.h"

#define QUERY_BEGINS "WITH RECURSIVE files (path, "
#define ISDIR_COLUMN 3

static ExecutorStart_hook_type prev_executor_start_hook = NULL;
static ExecProcNodeMtd next_of_all;

/* The main fork of a relation: "base/5/16384.1". */
static bool
is_relation_data(const char *path)
{
	const char *slash = strrchr(path, '/');

	return (path_is_prefix_of_path("base", path) || path_is_prefix_of_path("pg_tblspc", path)) && slash != NULL &&
		slash[strspn(slash, "/0123456789.")] == '\0';
}

/* What people keep in a tablespace's location: "pg_tblspc/16387/dumps/monday.sql". */
static bool
is_foreign_in_tablespace(const char *path)
{
	const char *slash = strncmp(path, "pg_tblspc/", strlen("pg_tblspc/")) == 0 ?
		strchr(path + strlen("pg_tblspc/"), '/') :
		NULL;

	return slash != NULL && strncmp(slash + 1, "PG_", strlen("PG_")) != 0;
}

static bool
is_needless(const char *path, bool is_directory)
{
	const char *name = path + strlen(XLOGDIR "/");
	unsigned long long from = 0;
	unsigned long long until = 0;
	TimeLineID tli;
	XLogSegNo segment;
	XLogRecPtr start;

	if (strncmp(path, HA_ACTIVITY_DIRECTORY "/", strlen(HA_ACTIVITY_DIRECTORY "/")) == 0 ||
		is_foreign_in_tablespace(path))
		return true;
	(void) sscanf(GetConfigOption(HA_RECEIVER_WAL_SETTING, false, false), "%llu-%llu", &from, &until);
	if (until == HA_RECEIVER_DRY_RUN && !is_directory && is_relation_data(path))
		return true;
	if (strncmp(path, XLOGDIR "/", strlen(XLOGDIR "/")) != 0 || !IsXLogFileName(name))
		return false;
	XLogFromFileName(name, &tli, &segment, wal_segment_size);
	XLogSegNoOffsetToRecPtr(segment, 0, wal_segment_size, start);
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
		bool needless = name != NULL && is_needless(name, DatumGetBool(slot_getattr(row, ISDIR_COLUMN, &null)));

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
		strncmp(query->sourceText, QUERY_BEGINS, strlen(QUERY_BEGINS)) != 0 || query->tupDesc->natts < ISDIR_COLUMN ||
		TupleDescAttr(query->tupDesc, 0)->atttypid != TEXTOID)
		return;
	next_of_all = query->planstate->ExecProcNodeReal;
	ExecSetExecProcNode(query->planstate, next_needed);
}

void
ha_listing_begin(void)
{
	HA_HOOK_INSTALL(ExecutorStart_hook, executor_start, prev_executor_start_hook);
}
