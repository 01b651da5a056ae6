/*
 * emptied.h: is a table empty for now, as a staging table is between two loads, and to all others during one?
 *
 * ANALYZE, VACUUM and the build of an index would store that its pages hold no rows, and the load's joins would be
 * planned for one row (table_block_relation_estimate_size(), 15 to 19; 161_advice_corners.pl). Counters can't tell:
 * they are lost in a crash, and a partitioned table has none. So some pages are read.
 */
#ifndef HA_INSPECT_SERVER_EMPTIED_H
#define HA_INSPECT_SERVER_EMPTIED_H

#include "runtime/server/compat.h"

/*
 * True when the table has no pages; or when it, a partition or a child has pages, and the snapshot sees only a few rows
 * in a sample of them, far fewer than the planner expects. An index or a TOAST table stands for its table. Waits for no
 * lock: true for what is locked.
 */
extern bool ha_seems_emptied(Oid relid);

#endif
