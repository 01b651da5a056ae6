/*
 * table_section.h: writes the changed rows of one table as a section of the script that scripts/rows_head.sql begins.
 */
#ifndef HA_ROWS_SERVER_TABLE_SECTION_H
#define HA_ROWS_SERVER_TABLE_SECTION_H

#include "rows/server/parts.h"

/* The section is left out if no row has changed in the end. A commit whose version is missing gets an obstacle. */
extern void ha_table_section_write(const HaWork *work, const HaChangedTable *table, FILE *out);

#endif
