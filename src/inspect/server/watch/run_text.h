/*
 * run_text.h: the steps of a run as text, with the names that the catalogs have now.
 *
 * A partition has the name of its table. What was dropped meanwhile has none. The texts are in the database's encoding.
 */
#ifndef HA_INSPECT_SERVER_WATCH_RUN_TEXT_H
#define HA_INSPECT_SERVER_WATCH_RUN_TEXT_H

#include "runtime/server/compat.h"

#include "activity/pure/run.h"

/* Returns a line for each step that has run, indented as by EXPLAIN. */
extern char *ha_run_text(const HaWatchedRun *run);

/* Returns a text such as "Index Scan using orders_pkey on public.orders". */
extern char *ha_run_text_of_step(const HaStep *step);
extern char *ha_run_text_of_table(Oid relation);
extern char *ha_run_text_of_trigger(const HaStep *step);

/* Returns the columns of a scan's join or sort, or else those of its filter. */
extern char *ha_run_text_of_columns(const HaStep *scan, HaColumnUse use);

#endif
