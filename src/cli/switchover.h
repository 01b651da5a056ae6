/*
 * switchover.h: the switchover, as a step of other commands.
 */
#ifndef HA_CLI_SWITCHOVER_H
#define HA_CLI_SWITCHOVER_H

#include "cli/reach.h"

/* Returns when that member leads, and prints so. */
extern bool ha_switchover_to(HaReach *reach, const char *name, HaFault *fault);

#endif
