/*
 * changed_files.h: finds the relation of each changed file, and links the changes of each table and catalog.
 *
 * The WAL names only files. A commit that has written to a file which is gone, or to a table of an extension, cannot be
 * reversed or repeated by its rows.
 */
#ifndef HA_ROWS_SERVER_CHANGED_FILES_H
#define HA_ROWS_SERVER_CHANGED_FILES_H

#include "rows/server/parts.h"

/* Fills in the files, the tables and the catalogs of the work. */
extern void ha_changed_files_sort(HaWork *work);

/* Gives those commits their obstacles. */
extern void ha_changed_files_judge(const HaWork *work);

#endif
