/*
 * planned_stop.h: this server's part in `pg_haops stop --all`.
 *
 * The command pauses automatic failover, so that only the present leader can lead after the restart. That leader
 * remembers in a file that the pause was for the stop alone, and ends it when it has a majority again.
 */
#ifndef HA_CLUSTER_SERVER_PLANNED_STOP_H
#define HA_CLUSTER_SERVER_PLANNED_STOP_H

#include "runtime/server/compat.h"

/* This order takes "check", which does nothing, "stop", or "stop and resume". */
extern void ha_planned_stop_carry_out(const char *argument);

/* The maintenance worker calls this in every turn. */
extern void ha_planned_stop_look(void);

#endif
