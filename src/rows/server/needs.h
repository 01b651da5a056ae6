/*
 * needs.h: tells the program which files the export reads, because the restored copy may lack some.
 *
 * Their numbers are appended to the file OID.needs of rows/exchange.h, before any of them is read.
 */
#ifndef HA_ROWS_SERVER_NEEDS_H
#define HA_ROWS_SERVER_NEEDS_H

#include "rows/server/parts.h"

extern void ha_needs_note_catalogs(const HaWork *work);
extern void ha_needs_note_changed_files(const HaWork *work);

/* A table needs its long values, and their index. */
extern void ha_needs_note_tables(const HaWork *work, const List *tables);

#endif
