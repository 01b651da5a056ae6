/*
 * blockers.h: follows each blocker from sample to sample, for the lock history and the rule lock_wait.
 *
 * PostgreSQL does not say since when a lock is held, and clients with a timeout never wait long. So a blocking begins
 * with the first wait that is seen, and lasts until the lock is released, whether or not anybody waits in between.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_BLOCKERS_H
#define HA_INSPECT_SERVER_HISTORY_BLOCKERS_H

#include "inspect/server/history/sessions.h"

/* After ha_recorder_sessions(), in its transaction. */
extern void ha_blockers_sample(const HaBackends *backends, int64 now_ms, int seconds);

/* This function returns when the process has begun to block others, or 0 if no sample has seen that. */
extern int64 ha_blockers_first_ms(int proc);

/* This function sets the database, the user, the state and the name among the labels of a row of locks. */
extern void ha_blockers_describe_prepared(TransactionId xid, const char **label);

/* Stores the waits since the last call. Unless `all`, those whose table has no name yet are kept for the next. */
extern void ha_blockers_flush(int64 now_ms, bool all);

#endif
