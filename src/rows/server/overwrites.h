/*
 * overwrites.h: finds the values that other transactions within a range have written after a step.
 *
 * The loader compares values, so it cannot see that a value was changed and changed back, or that a row was deleted and
 * an equal one inserted. The WAL of the range shows both. A change of the key counts like a delete, for all columns.
 */
#ifndef HA_ROWS_SERVER_OVERWRITES_H
#define HA_ROWS_SERVER_OVERWRITES_H

#include "rows/server/columns.h"

/* Asks the rescue for the versions that ha_overwrites_find() needs. */
extern void ha_overwrites_want(const HaWork *work, const HaChangedTable *table);

extern HTAB *ha_overwrites_find(const HaColumns *columns, const HaChangedTable *table);

/* Writes a tab and the places of the step's overwritten values, as a field of the section's COPY. */
extern void ha_overwrites_write(HTAB *overwrites, const HaColumns *columns, uint32 step, FILE *out);

#endif
