/*
 * replicate.h: gives every server the activity history of all others.
 *
 * A primary writes blocks into WAL, and replay appends them to the standby's files. This also works without a cluster.
 * In a cluster the leader fetches what its standbys have recorded, and passes that on in the same way.
 */
#ifndef HA_ACTIVITY_SERVER_REPLICATE_H
#define HA_ACTIVITY_SERVER_REPLICATE_H

#include "runtime/server/compat.h"
#include "activity/pure/kind.h"
#include "lib/stringinfo.h"
#include "runtime/server/wal_format.h"

extern const HaWalSubject ha_activity_wal_subject;

/* This server's name in the history: the member's, or HOST:PORT. NULL while a member does not know it. */
extern const char *ha_activity_own_name(void);

/* True on a primary that takes writes. */
extern bool ha_activity_may_log(void);

/* Only from a process that a switchover ends (fence/server/sessions.h). */
extern void ha_activity_log(const char *origin, const void *blocks, size_t size);

/* Appends the blocks that end after this time, up to a few megabytes. */
extern void ha_activity_export(const char *origin, HaActivityKind kind, int64 after_ms, StringInfo blocks);

/* Of the leader, outside a transaction. `database` has this version of the extension. */
extern void ha_activity_fetch(const char *database);

/* Logs a failed write, by errno, once until one succeeds. */
extern void ha_activity_check_write(bool ok);

#endif
