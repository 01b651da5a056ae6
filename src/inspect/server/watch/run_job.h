/*
 * run_job.h: the job that judges watched runs in their database, and gives names to their OIDs.
 *
 * It reads the catalogs and the statistics of the tables. It never plans or runs the statement.
 */
#ifndef HA_INSPECT_SERVER_WATCH_RUN_JOB_H
#define HA_INSPECT_SERVER_WATCH_RUN_JOB_H

#include "runtime/server/compat.h"

#include "activity/pure/kind.h"
#include "activity/pure/run.h"
#include "lib/stringinfo.h"

/* A request has any number of these. */
typedef struct HaRunRequest
{
	int64 id;
	HaWatchedRun run;
} HaRunRequest;

/* Returns a row of the kind "runs" from HA_RUN_TEXT on. Its labels point into the message. */
extern HaActivityRow ha_run_reply_read(StringInfo message, Oid *user);

extern PGDLLEXPORT void ha_run_job(StringInfo request, StringInfo reply);

#endif
