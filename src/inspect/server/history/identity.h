/*
 * identity.h: how the history tells which tables a plan, a run or DDL is about.
 *
 * It has their OIDs, so a similar name or a rename confuses nothing. A partition counts as its table, and an index as
 * the table that it is on. These functions need a transaction, and take no lock on the tables.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_IDENTITY_H
#define HA_INSPECT_SERVER_HISTORY_IDENTITY_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"

/* Returns the table or the index at the root of a partition, or else the relation itself. */
extern Oid ha_identity_root(Oid relation);

/* Returns the table that a relation counts as, or InvalidOid if it was dropped. */
extern Oid ha_identity_table(Oid relation);

/* Returns the label for these relations: the OIDs of their tables, separated by blanks. */
extern char *ha_identity_of_tables(const List *relations);

#endif
