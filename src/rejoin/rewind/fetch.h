/*
 * fetch.h: the WAL that a rewound data directory lacks to be consistent.
 *
 * A rewound server is consistent when it has replayed all that its source had written when pg_rewind ended. pg_rewind
 * copies the source's WAL as well, but before that, and leaves the rest to streaming. If the source was lost before the
 * rest has come, no other server had it, and the member could never start again. With it the member is a standby like
 * any other: ahead of the next leader at the worst, and rewound to that one.
 */
#ifndef HA_REJOIN_REWIND_FETCH_H
#define HA_REJOIN_REWIND_FETCH_H

#include "rejoin/rewind/rewind.h"

/*
 * Into the pg_wal of `directory`, durable, once its source has flushed it. `from` is a position up to which the source
 * had flushed its WAL before pg_rewind began. A try that fails moves it past what has come, for the next one. The fault
 * lasts when the source has removed WAL that is missing.
 */
extern bool ha_fetch_wal(const HaRewind *rewind, const char *directory, HaLsn *from, HaFault *fault);

#endif
