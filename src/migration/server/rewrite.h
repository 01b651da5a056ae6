/*
 * rewrite.h: a migration goes before a repair that has pg_repack rewrite its table.
 *
 * pg_repack keeps a log that has the table's row type, which makes some DDL fail, and it cannot copy an index that
 * comes later. No lock covers the life of that log. So a session that is about to change the table cancels the repair
 * itself, and waits until pg_repack has cleaned up. It is in no lock's queue meanwhile, and so holds up nobody.
 */
#ifndef HA_MIGRATION_SERVER_REWRITE_H
#define HA_MIGRATION_SERVER_REWRITE_H

#include "runtime/server/compat.h"

#include "nodes/nodes.h"

/* After SIGINT, pg_repack gets so long to drop its trigger and its tables. */
#define HA_REWRITE_CLEAN_UP_MS 30000

/* A repair's worker names the table before pg_repack starts, and InvalidOid when it has ended. */
extern void ha_rewrite_announce(Oid table);

/* This function is called before each utility statement. */
extern void ha_rewrite_make_way(Node *statement);

#endif
