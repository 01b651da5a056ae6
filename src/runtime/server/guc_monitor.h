/*
 * guc_monitor.h: the settings that all workers with a database read.
 */
#ifndef HA_RUNTIME_SERVER_GUC_MONITOR_H
#define HA_RUNTIME_SERVER_GUC_MONITOR_H

#include "runtime/server/compat.h"

extern bool ha_guc_monitor; /* pg_haops.monitor */

/* pg_haops.database: where the rules of alerts stand. */
extern char *ha_guc_database;

/* Called once, in _PG_init, while the library is being preloaded. */
extern void ha_guc_monitor_define(void);

#endif
