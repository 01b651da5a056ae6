/*
 * auto_switchover.h: a leader that clients can't use (usability.h) switches over to a healthy standby.
 *
 * It never resigns for this reason, so no commit is lost. Without a healthy standby it keeps the lead and reports the
 * fault once. Called by the ha worker only.
 */
#ifndef HA_CLUSTER_SERVER_AUTO_SWITCHOVER_H
#define HA_CLUSTER_SERVER_AUTO_SWITCHOVER_H

#include "member/engine/engine.h"

/* Every turn, in every role, after ha_engine_facts() was given `pg`. */
extern void ha_auto_switchover_check(HaEngine *engine, const HaPg *pg);

#endif
