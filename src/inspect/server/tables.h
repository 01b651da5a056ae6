/*
 * tables.h: the sizes of the tables of this database, read without locking them.
 */
#ifndef HA_INSPECT_SERVER_TABLES_H
#define HA_INSPECT_SERVER_TABLES_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"

typedef struct HaTableSize
{
	Oid relation;
	int64 bytes; /* with TOAST, indexes and partitions */
} HaTableSize;

/* A list of HaTableSize, the largest first. Partitions are not listed themselves. In a transaction. */
extern List *ha_tables_by_size(void);

#endif
