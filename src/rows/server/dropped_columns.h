/*
 * dropped_columns.h: brings back the columns that the commit of an undo has dropped, with their values.
 *
 * DROP COLUMN changes no row, and the server has the catalog from before the commit. So the definitions and the values
 * are read as those of any column. Defaults, constraints and indexes come back too. Whatever else went with a column,
 * such as a view or a sequence, is not explained here, and the undo is then refused (definitions.h).
 */
#ifndef HA_ROWS_SERVER_DROPPED_COLUMNS_H
#define HA_ROWS_SERVER_DROPPED_COLUMNS_H

#include "rows/server/versions.h"

/* Tells whether this step of pg_attribute has dropped a column of a table. */
extern bool ha_dropped_columns_is_drop(HeapTuple before, HeapTuple after);

/* Adds the column to work->dropped, unless it has a property that would not come back. */
extern void ha_dropped_columns_add(HaWork *work, HeapTuple before);

/* Finds what depends on the columns. The commit gets an obstacle if one of their tables has no key. */
extern void ha_dropped_columns_plan(const HaWork *work);

/* Tells whether the script reverses this step of a catalog. `after` may be NULL. */
extern bool ha_dropped_columns_explain(const HaWork *work, Oid catalog, HeapTuple before, HeapTuple after);

extern bool ha_dropped_columns_has_table(const HaWork *work, Oid table);

/* Writes the statements, and a section with the values of each table. */
extern void ha_dropped_columns_write(const HaWork *work, FILE *out);

#endif
