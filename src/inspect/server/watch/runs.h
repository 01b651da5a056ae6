/*
 * runs.h: has a job describe the watched runs in their databases, and records them in the history.
 */
#ifndef HA_INSPECT_SERVER_WATCH_RUNS_H
#define HA_INSPECT_SERVER_WATCH_RUNS_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"

/* Copies the run. It is dropped if too many wait for their jobs. */
extern void ha_runs_add(int64 id, Oid database, const HaWatchedRun *run);

/* Records the reply of a job, and posts the next one. */
extern void ha_runs_poll(int64 now_ms);

#endif
