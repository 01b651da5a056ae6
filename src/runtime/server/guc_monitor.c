/*
 * guc_monitor.c: see guc_monitor.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/guc_monitor.h"
#include "utils/guc.h"

bool ha_guc_monitor = true;
char *ha_guc_database = NULL;

void
ha_guc_monitor_define(void)
{
	DefineCustomBoolVariable("pg_haops.monitor", "Enables sampling for views that need a history.", NULL,
							 &ha_guc_monitor, true, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.database", "Database in which alert rules are stored and evaluated.",
							   "Run CREATE EXTENSION pg_haops in that database.", &ha_guc_database, "postgres",
							   PGC_SIGHUP, 0, NULL, NULL, NULL);
}
