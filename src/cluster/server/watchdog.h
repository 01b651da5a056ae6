/*
 * watchdog.h: notices that this server cannot do a leader's work although its ha worker runs.
 *
 * There are four signs, and each must last: WAL waits to be written and no byte of it reaches the disk (S7, S8), one
 * read or write of a data file does not return (S7), the postmaster is stopped (S3, E13), or nobody reads the log. A
 * leader then resigns. The watchdog itself never waits and reads nothing from a disk. Called by the ha worker only.
 */
#ifndef HA_CLUSTER_SERVER_WATCHDOG_H
#define HA_CLUSTER_SERVER_WATCHDOG_H

#include "status/pure/event_catalog.h"

/* A data file gets so many times the limit: a busy volume can hold one write for seconds, while commits go on. */
#define HA_WATCHDOG_DATA_FACTOR 3

/*
 * Looks, at most a few times a second. What has been wrong for limit_ms; HA_STALL_NONE when nothing has, or when
 * limit_ms is 0. To be called at every turn of a primary; a pause in the calls is counted as a pause.
 */
extern HaStall ha_watchdog_trouble(HaUs now_us, uint32_t limit_ms);

/* Of a standby, at every turn: has its log taken nothing for two seconds? Its promotion would hang. */
extern bool ha_watchdog_log_hangs(HaUs now_us);

#endif
