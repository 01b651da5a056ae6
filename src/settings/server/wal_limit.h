/*
 * wal_limit.h: keeps max_slot_wal_keep_size at what this member's WAL disk can hold.
 *
 * The room for WAL is what pg_wal has now, and the free space of its volume. The limit is that room without a reserve
 * and without the WAL of a checkpoint cycle, so a slot is given up only shortly before the disk would be full. Each
 * member has its own limit: a standby with a small disk loses only its copy of a slot.
 *
 * The value stands in a file of the state directory that server.conf includes, so PostgreSQL itself enforces and shows
 * it. That file is empty while the user has a value of his own.
 */
#ifndef HA_SETTINGS_SERVER_WAL_LIMIT_H
#define HA_SETTINGS_SERVER_WAL_LIMIT_H

#include <stdbool.h>

/* The maintenance worker calls this in every turn. */
extern void ha_wal_limit_look(bool reloaded);

#endif
