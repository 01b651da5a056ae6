/*
 * drill_heap.h: finds table pages that are zeroed or missing, which amcheck takes for unused.
 *
 * PostgreSQL leaves zeroed pages itself when it extends a table. So a page counts as lost only if a B-tree points to
 * it, or the visibility map has marked it.
 */
#ifndef HA_BACKUP_DRILL_HEAP_H
#define HA_BACKUP_DRILL_HEAP_H

#include "backup/restore.h"

/* Of a list of databases of an open server, with pageinspect installed. A lasting fault names the table. */
extern bool ha_drill_check_heap(HaRestore *restore, const char *databases, HaFault *fault);

#endif
