/*
 * sizes.h: the sizes of all relations of this database, read from its directories.
 *
 * PostgreSQL's functions open and lock each relation, wait for exclusive locks, and keep four kilobytes for each
 * relation in the session. Reading the directories needs no lock.
 */
#ifndef HA_INSPECT_SERVER_SIZES_H
#define HA_INSPECT_SERVER_SIZES_H

#include "runtime/server/compat.h"

#include "catalog/pg_class.h"

typedef struct HaSizes HaSizes;

/* Reads them, into the current memory context: some 30 bytes for each relation. Raises an error for a bad directory. */
extern HaSizes *ha_sizes_read(void);

/*
 * Bytes of all forks and segments of the relation; -1 for what has no files of its own, for shared and temporary
 * relations, and for what came after the directories were read.
 */
extern int64 ha_sizes_of(const HaSizes *sizes, Oid relation, Form_pg_class class);

#endif
