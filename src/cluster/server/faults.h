/*
 * faults.h: the leader breaks itself for a failover drill, and comes back without help.
 *
 * All is done by the ha worker, which stands still on purpose meanwhile. Nothing else knows of the drill: the lease
 * runs out, and the others act, as they would without one.
 */
#ifndef HA_CLUSTER_SERVER_FAULTS_H
#define HA_CLUSTER_SERVER_FAULTS_H

#include "runtime/server/compat.h"

#include "consensus/pure/node.h"

/* HA_REQUEST_KILL, _FREEZE or _PARTITION. It happens when the answer has left, whatever comes between. */
extern HaAnswer ha_faults_ask(const HaNode *node, HaRequestKind kind);

/* Every turn. */
extern void ha_faults_progress(const HaNode *node);

#endif
