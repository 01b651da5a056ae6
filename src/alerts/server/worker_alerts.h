/*
 * worker_alerts.h: lets another process do the work of the alerts worker.
 */
#ifndef HA_ALERTS_SERVER_WORKER_ALERTS_H
#define HA_ALERTS_SERVER_WORKER_ALERTS_H

#include "runtime/server/turns.h"

/* The calling process is woken for the alerts from now on. Without a cluster, that is the monitor's process. */
extern HaTurns ha_alerts_turns(void);

#endif
