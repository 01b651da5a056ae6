/*
 * monitor_collect.h: stores here what only the other members know, such as counters and settings.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_MONITOR_COLLECT_H
#define HA_INSPECT_SERVER_MONITOR_MONITOR_COLLECT_H

#include "runtime/server/compat.h"

/*
 * Asks all other members that have a server, in this database, the query of haops.<domain>_query(), and stores what
 * they said by haops.<domain>_store(), or why they did not by haops.<domain>_missed(). Of the monitor's job, outside of
 * a transaction. Raises errors as queries do.
 */
extern void ha_monitor_collect(const char *domain, int32 limit_ms);

/* Either the answer or the fault is NULL. */
typedef void (*HaMemberAnswer)(void *arg, const char *member, const char *answer, const char *fault);

/* Runs the query on each other data member, in this database. */
extern void ha_monitor_ask_members(const char *query, HaMemberAnswer take, void *arg);

#endif
