/*
 * definitions.h: gives an obstacle to each commit that has changed definitions or large objects.
 *
 * Both are rows of catalogs, so their steps are read like those of a table. What has ended as it began does not count,
 * such as a trigger that was turned off and on again. Nor do temporary objects and statistics, or the dropped columns
 * that an undo brings back.
 */
#ifndef HA_ROWS_SERVER_DEFINITIONS_H
#define HA_ROWS_SERVER_DEFINITIONS_H

#include "rows/server/parts.h"

/* Tells whether the rows of this catalog only follow from other changes, or are no definitions. */
extern bool ha_definitions_ignores(Oid catalog);

/* This also sets work->dropped. */
extern void ha_definitions_judge(HaWork *work);

#endif
