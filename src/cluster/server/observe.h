/*
 * observe.h: writes events for what lasts: a silent member, lost readiness, a return, a start without a leader.
 */
#ifndef HA_CLUSTER_SERVER_OBSERVE_H
#define HA_CLUSTER_SERVER_OBSERVE_H

#include "status/pure/cluster_event.h"
#include "peer/pure/status.h"

/* In the sender worker, every turn. */
extern void ha_observe_cluster(const HaStatus *status, HaEventLog log, HaNow now);

#endif
