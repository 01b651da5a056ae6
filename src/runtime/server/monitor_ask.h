/*
 * monitor_ask.h: asks another member of the cluster a query. A worker's shared transaction is committed first.
 */
#ifndef HA_RUNTIME_SERVER_MONITOR_ASK_H
#define HA_RUNTIME_SERVER_MONITOR_ASK_H

#include "runtime/server/compat.h"

#include "common/fault.h"
#include "consensus/pure/node.h"

/*
 * Asks in the member's database of this name; the first column of all rows, a line each, palloc'd. NULL when it is not
 * to be reached within the limit, says an error or too much: then `why`, one line, says so. Gives up when the process
 * is interrupted, and takes that interrupt.
 */
extern char *
ha_monitor_ask(const HaMember *member, const char *database, const char *query, int32 limit_ms, HaFault *why);

#endif
