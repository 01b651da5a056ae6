/*
 * sheet_query.h: runs the query of one sample in the current database, with the rights of pg_monitor.
 */
#ifndef HA_WEB_SERVER_SHEET_QUERY_H
#define HA_WEB_SERVER_SHEET_QUERY_H

#include "runtime/server/compat.h"

#include "executor/spi.h"
#include "web/pure/sampling.h"

/*
 * Replaces the rows of the sheet, in a transaction of its own: a standby's replay may wait for its snapshot. `top` is
 * the query's $1. *plan starts as NULL, and is kept for the next call. Raises errors.
 */
extern void ha_sheet_query(HaSampleId id, int top, SPIPlanPtr *plan, HaSheet *sheet);

#endif
