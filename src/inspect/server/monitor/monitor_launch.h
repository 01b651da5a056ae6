/*
 * monitor_launch.h: starts the monitor's job, and ends it when it takes too long or is in somebody's way.
 */
#ifndef HA_INSPECT_SERVER_MONITOR_MONITOR_LAUNCH_H
#define HA_INSPECT_SERVER_MONITOR_MONITOR_LAUNCH_H

#include "inspect/server/monitor/monitor.h"

/*
 * Runs the job in shared memory, and waits for its end. Returns the reason for whatever it has left undone; NULL if it
 * gave way to a command that drops, renames, moves or copies the database.
 */
extern const char *ha_monitor_launch(HaJob *job);

#endif
