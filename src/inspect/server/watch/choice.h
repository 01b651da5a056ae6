/*
 * choice.h: which statements the sampler has watched, and what becomes of their runs.
 *
 * A statement is watched when its calls have become much slower, when it is new or much busier and takes a lot of time,
 * when it is slow outright, or when its calls are canceled. It is watched again after ever longer rests, for as long as
 * that lasts. A steady, quick statement is never watched.
 */
#ifndef HA_INSPECT_SERVER_WATCH_CHOICE_H
#define HA_INSPECT_SERVER_WATCH_CHOICE_H

#include "runtime/server/compat.h"

/* A sample of statements calls the first function for each top-level variant, and then the second one. */
extern void ha_watch_note_calls(int64 query_id, Oid database, int64 calls, int64 total_ns);
extern void ha_watch_choose(int64 elapsed_ms);

/* A call that still works, or was canceled, is in no sample of statements. */
extern void ha_watch_note_running(int64 query_id, Oid database, int64 running_ms);
extern void ha_watch_note_canceled(int64 query_id, Oid database, int64 count);

/* Each second: takes the runs that backends have delivered, has a job describe them, and records them. */
extern void ha_watch_poll(int64 now_ms);

#endif
