/*
 * samples.h: the last samples of a standby's own counters, in shared memory.
 *
 * A standby cannot write tables. It keeps one sample for each run of the health duty, an hour of them with the default
 * settings. A primary stores them in a table.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_SAMPLES_H
#define HA_INSPECT_SERVER_MONITOR_SAMPLES_H

#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

/* Takes one. Of the monitor, outside of a transaction, while recovery is in progress and takes queries. */
extern void ha_samples_take(void);

/* What is there, palloc'd; empty where there is no monitor. */
extern HaSamples *ha_samples_read(void);

#endif
