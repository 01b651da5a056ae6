/*
 * monitor_query.h: runs one query of the monitor's jobs in a transaction of its own.
 */
#ifndef HA_RUNTIME_SERVER_MONITOR_QUERY_H
#define HA_RUNTIME_SERVER_MONITOR_QUERY_H

#include "runtime/server/compat.h"
#include "executor/spi.h"
#include "runtime/server/monitor_transaction.h"

/*
 * Raises an error unless the schemas belong to the extension, and keeps them until the transaction ends
 * (pgtools/schema.h). To be called first in every transaction of a worker that uses them, with an active snapshot. The
 * rest of that transaction has the rights of the role haops_worker.
 */
extern void ha_monitor_enter_schema(void);

/*
 * The first column of the first row as text, palloc'd in the caller's context; NULL when there is none. All values are
 * texts. A query on the extension's schemas enters them first. Raises an error after limit_ms, and whatever else the
 * query raises: then the transaction is the caller's to abort.
 */
extern char *ha_monitor_query(const char *query, int count, const char *const *value, int32 limit_ms);

/* The same for a literal that only reads, and runs often: its plan is kept, and the transaction stays open. */
extern char *ha_monitor_read(const char *query, int count, const char *const *value, int32 limit_ms);

/* Inside SPI: the plan of a literal, whose parameters all have this type. Kept for the life of the process. */
extern SPIPlanPtr ha_monitor_plan(const char *query, int count, Oid type);

#endif
