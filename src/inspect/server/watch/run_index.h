/*
 * run_index.h: the index that would spare a watched scan the rows which it has read in vain.
 *
 * The scan's conditions become a plan again, without values, so that the choice of columns and the checks of the
 * statement are those of haops.explain_findings().
 */
#ifndef HA_INSPECT_SERVER_WATCH_RUN_INDEX_H
#define HA_INSPECT_SERVER_WATCH_RUN_INDEX_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"

typedef struct HaRunIndex
{
	bool exists;		   /* An index already has the columns by which the rows were discarded. */
	bool is_passed_over;   /* The planner would go on reading the index that has the order. */
	const char *statement; /* This is NULL if no plain index would help, or none can be offered for pasting. */
	const char *keys;	   /* Its columns are listed as repair/scripts/index.sql takes them, each after a space. */
} HaRunIndex;

/* The finding is one of a filter, a join or an order. This locks the table. */
extern HaRunIndex ha_run_index(const HaRunFinding *finding);

#endif
