/*
 * lost_statistics.h: has autovacuum count the dead rows again after a crash or a change of leader.
 *
 * PostgreSQL then starts its counters at zero, so a table that was nearly due for VACUUM is neglected. A job in each
 * database finds the tables that were neither vacuumed nor analyzed since. It raises their count of changed rows to
 * the threshold of autovacuum, for a few tables at a time. The ANALYZE is then autovacuum's own: it is throttled,
 * gives way to other sessions' locks, and leaves out the tables for which the user has turned it off.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_LOST_STATISTICS_H
#define HA_INSPECT_SERVER_MONITOR_LOST_STATISTICS_H

#include "runtime/server/compat.h"

#include "lib/stringinfo.h"

/* The sampler calls this each second. */
extern void ha_lost_statistics_poll(void);

/* The reply says whether any table still lacks its counters. */
extern PGDLLEXPORT void ha_lost_statistics_job(StringInfo request, StringInfo reply);

#endif
