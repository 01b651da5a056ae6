/*
 * lineage.h: groups the changes of each row of a table into steps.
 *
 * A step leads from the version before its first change to that after its last one, and has the number of that last
 * change. It ends where another transaction has changed the row, whose work must stay. For lost commits it also ends
 * with each transaction, because each one is loaded or left out by itself.
 */
#ifndef HA_ROWS_SERVER_LINEAGE_H
#define HA_ROWS_SERVER_LINEAGE_H

#include "rows/server/parts.h"

/* Sets `first`, `row` and `is_superseded` in the changes of the table. */
extern void ha_lineage_trace(const HaWork *work, const HaChangedTable *table);

/* Returns the step of the table that follows this one in the WAL, the first one for 0, and 0 after the last one. */
extern uint32 ha_lineage_next_step(const HaWork *work, const HaChangedTable *table, uint32 step);

/* Sets `previous`. The caller passes the steps that the script has, in the order of the WAL. */
extern void ha_lineage_link_step(const HaWork *work, uint32 step);

#endif
