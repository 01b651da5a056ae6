/*
 * runs.c: see runs.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/watch/runs.h"

#include "inspect/server/history/writer.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/watch/run_job.h"
#include "jobs/server/job_queue.h"
#include "runtime/server/monitor_transaction.h"

#define WAITING_MAX 32
#define HISTORY_SHARE (64 * 24) /* The runs of an hour take at most this part of the history. */

typedef struct Waiting
{
	Oid database;
	HaRunRequest request;
} Waiting;

static HaJobQueue queue = {.client = HA_JOB_RUNS, .function = "ha_run_job", .includes_own = true};
static List *waiting;

void
ha_runs_add(int64 id, Oid database, const HaWatchedRun *run)
{
	MemoryContext caller;
	Waiting *one;

	if (list_length(waiting) >= WAITING_MAX)
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	one = palloc(sizeof(Waiting));
	one->database = database;
	one->request.id = id;
	one->request.run = *run;
	waiting = lappend(waiting, one);
	MemoryContextSwitchTo(caller);
}

static bool
has_room(size_t bytes, int64 now_ms)
{
	static int64 hour = 0;
	static int64 used_bytes = 0;

	if (hour != now_ms / HA_HOUR_MS)
		used_bytes = 0;
	hour = now_ms / HA_HOUR_MS;
	if (used_bytes >= (int64) ha_guc_history_size_mb * 1024 * 1024 / HISTORY_SHARE)
		return false;
	used_bytes += (int64) bytes;
	return true;
}

static void
record(Oid database, StringInfo reply, int64 now_ms)
{
	ha_monitor_begin();
	while (reply->cursor < reply->len)
	{
		Oid user;
		HaActivityRow row = ha_run_reply_read(reply, &user);

		row.label[HA_LABEL_DATABASE] = ha_recorder_database(database);
		row.label[HA_LABEL_USER] = ha_recorder_user(user, database);
		row.label[HA_RUN_DATABASE_OID] = psprintf("%u", database);
		row.label[HA_RUN_STORED] = psprintf(INT64_FORMAT, row.value[HA_RUN_AT_MS]);
		if (has_room(strlen(row.label[HA_RUN_TEXT]), now_ms))
			ha_recorder_row(HA_ACTIVITY_RUNS, &row);
	}
	ha_recorder_flush(HA_ACTIVITY_RUNS, now_ms - 1, now_ms);
}

static HaJobTarget *
find_target(Oid database)
{
	for (int i = 0; i < list_length(queue.targets); i++)
	{
		HaJobTarget *target = list_nth(queue.targets, i);

		if (target->database.oid == database && target->database.state != HA_DATABASE_NOT_CHECKED)
			return target;
	}
	return NULL;
}

/* An alert may be waiting for these runs, and the watches have rests of their own. So the database need not rest. */
static void
post(Oid database)
{
	HaJobTarget *target = find_target(database);
	StringInfoData request;
	ListCell *cell;

	initStringInfo(&request);
	foreach (cell, waiting)
	{
		Waiting *one = lfirst(cell);

		if (one->database != database)
			continue;
		appendBinaryStringInfo(&request, (const char *) &one->request, sizeof(one->request));
		waiting = foreach_delete_current(waiting, cell);
		pfree(one);
	}
	if (target != NULL)
		ha_job_queue_post(&queue, target, &request);
	pfree(request.data);
}

void
ha_runs_poll(int64 now_ms)
{
	const HaJobTarget *target;
	StringInfoData reply;
	bool failed;

	if (waiting == NIL && queue.running == NULL)
		return;
	(void) ha_job_queue_update(&queue);
	target = ha_job_queue_reply(&queue, &reply, &failed);
	if (target != NULL && !failed)
		record(target->database.oid, &reply, now_ms);
	if (waiting != NIL && queue.running == NULL)
		post(((const Waiting *) linitial(waiting))->database);
}
