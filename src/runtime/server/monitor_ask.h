/*
 * monitor_ask.h: asks another member of the cluster a query. A worker's shared transaction is committed first.
 */
#ifndef HA_RUNTIME_SERVER_MONITOR_ASK_H
#define HA_RUNTIME_SERVER_MONITOR_ASK_H

#include "runtime/server/compat.h"

#include "common/fault.h"
#include "nodes/pg_list.h"
#include "pgtools/pgconn.h"

#define HA_MONITOR_APPLICATION "pg_haops monitor"

/* While this is on, the sessions of this process stay open between questions, so the members log no further logins. */
extern void ha_monitor_keep_sessions(bool keep);

/*
 * Asks in the member's database of this name; the first value of the answer, palloc'd, and empty without one. NULL when
 * it is not to be reached within the limit, says an error or too much: then `why`, one line, says so. Gives up when the
 * process is interrupted, and takes that interrupt. Parameters are always sent as literals.
 */
extern char *ha_monitor_ask(const HaMember *member, const char *database, HaSql sql, int32 limit_ms, HaFault *why);

/* This function returns the whole answer in `rows`. Each row is an array of its values, and all is palloc'd. */
extern bool
ha_monitor_ask_rows(const HaMember *member, const char *database, HaSql sql, int32 limit_ms, List **rows, HaFault *why);

#endif
