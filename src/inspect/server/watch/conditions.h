/*
 * conditions.h: notes by which columns the scans of a plan are filtered, joined and sorted.
 *
 * This runs within applications' statements. So it reads only the plan, allocates nothing, and raises no error.
 */
#ifndef HA_INSPECT_SERVER_WATCH_CONDITIONS_H
#define HA_INSPECT_SERVER_WATCH_CONDITIONS_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"
#include "nodes/plannodes.h"

/* Notes the filter and the index conditions of a scan. */
extern void ha_conditions_of_scan(const Plan *scan, HaStep *step);

/* Notes the columns of the scan by which a join or a sort above it compares the rows. */
extern void ha_conditions_of_consumer(const Plan *consumer, const Plan *scan, HaStep *step);

#endif
