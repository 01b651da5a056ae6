/*
 * unlogged.h: unlogged relations survive a clean shutdown of the leader, if it is promoted without replaying any WAL.
 *
 * Every member starts in recovery, and PostgreSQL then removes the files of unlogged relations; at the end of recovery
 * it recreates them from their init forks. So the files get hard links before recovery, which replace the recreated
 * files before recovery is declared finished. Without WAL after the shutdown checkpoint, catalogs and transaction
 * status are those of the shutdown. With any, they may not be, and the links are removed.
 *
 * All relations are restored or none. A manifest names the checkpoint and the number of files. It is written after the
 * last link is durable, and removed before the first one is used; after a later crash PostgreSQL resets all relations.
 * Links and manifest are named pgsql_tmp.*, so neither base backups nor pg_rewind copy them.
 */
#ifndef HA_REPLICATION_SERVER_UNLOGGED_H
#define HA_REPLICATION_SERVER_UNLOGGED_H

#include "runtime/server/compat.h"

/* In the postmaster of a member, before each recovery. */
extern void ha_unlogged_preserve(void);

/* In the startup process, for each log message: PostgreSQL has no other hook between the reset and the first write. */
extern void ha_unlogged_on_log(const ErrorData *error);

#endif
