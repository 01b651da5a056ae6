/*
 * views.h: publishes the status and the events, for SQL, the other workers and the web process.
 */
#ifndef HA_CLUSTER_SERVER_VIEWS_H
#define HA_CLUSTER_SERVER_VIEWS_H

#include "member/engine/engine.h"

/* Of the ha worker, at the end of every turn. Wakes those that wait for news. */
extern void ha_views_publish(const HaEngine *engine, bool events_new);

#endif
