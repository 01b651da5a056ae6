/*
 * deferral.h: the ha worker puts a switchover off until the poolers are paused.
 *
 * Every planned change of leader is a request that passes here, whoever has made it. The worker goes on with its turns
 * meanwhile, and a failover never comes this way.
 */
#ifndef HA_POOLER_SERVER_DEFERRAL_H
#define HA_POOLER_SERVER_DEFERRAL_H

#include "member/engine/engine.h"

/* This function is HaWorld.defer_transfer. */
extern HaAnswer ha_deferral_begin(void *self, const HaNode *node, const HaRequest *request);

/* The ha worker calls this in every turn, with the facts that it has given to the engine. */
extern void ha_deferral_progress(HaEngine *engine, const HaPg *pg);

/* Does a switchover wait for the poolers? */
extern bool ha_deferral_is_waiting(void);

#endif
