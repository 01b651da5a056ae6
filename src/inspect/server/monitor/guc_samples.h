/*
 * guc_samples.h: how often samples are taken, and how long they are kept.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_GUC_SAMPLES_H
#define HA_INSPECT_SERVER_MONITOR_GUC_SAMPLES_H

#include "inspect/server/monitor/monitor.h"

extern int ha_guc_duty_s[HA_DUTY_COUNT]; /* pg_haops.<duty>_interval; 0 = never */

/* pg_haops.sample_retention, in seconds; the samples' own functions read it by its name. */
extern int ha_guc_sample_retention_s;
extern int ha_guc_history_size_mb;

/* In _PG_init. */
extern void ha_guc_samples_define(void);

#endif
