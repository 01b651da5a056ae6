/*
 * counters.h: records by how much PostgreSQL's counters have grown since the last call.
 *
 * All need a transaction. With `elapsed_ms` 0 they only note where the counters stand.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_COUNTERS_H
#define HA_INSPECT_SERVER_HISTORY_COUNTERS_H

#include "runtime/server/compat.h"

extern void ha_recorder_transactions(int64 elapsed_ms);
extern void ha_recorder_databases(int64 elapsed_ms);
extern void ha_recorder_statements(int64 elapsed_ms);

/* The transactions of all databases. Unlike the sum of their counters, it survives a reset or a dropped database. */
extern int64 ha_databases_transactions(void);

#endif
