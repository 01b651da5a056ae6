/*
 * standalone.h: the sender's turn on a server without a cluster. There is no ha worker, so the sender keeps the events,
 * watches replication and the disks of a standby, and supplies the web process.
 */
#ifndef HA_NOTIFY_SERVER_STANDALONE_H
#define HA_NOTIFY_SERVER_STANDALONE_H

#include "common/clock.h"

/* Returns the milliseconds until the next turn at the latest. */
extern int ha_standalone_turn(const char *cluster, HaNow now);

#endif
