/*
 * prefetch.h: receives WAL while a standby still replays what its clone or rewind has brought.
 *
 * PostgreSQL starts its WAL receiver only at the end of pg_wal. Until then the member's slot stands still, and a busy
 * leader gives it up at max_slot_wal_keep_size. So pg_receivewal uses the slot meanwhile. As with any copy, what it
 * receives counts for no commit.
 */
#ifndef HA_REPLICATION_SERVER_PREFETCH_H
#define HA_REPLICATION_SERVER_PREFETCH_H

#include "consensus/pure/node.h"

/* Of the ha worker, every turn: names the leader, until replay has reached the end of pg_wal once. */
extern void ha_prefetch_order(const HaNode *node);

/* Of the maintenance worker, every turn. */
extern void ha_prefetch_look(void);

#endif
