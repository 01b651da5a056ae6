/*
 * alone.h: a member at work in a process of its own, without a server: a witness, or a deputy.
 */
#ifndef HA_MEMBER_ENGINE_ALONE_H
#define HA_MEMBER_ENGINE_ALONE_H

#include "member/engine/engine.h"

/*
 * Opens an engine, with the times that its state remembers, and wipes the keys in `options`. NULL with a fault. SIGTERM
 * and SIGINT are blocked from now on.
 */
extern HaEngine *ha_alone_open(HaEngineOptions *options, const HaWorld *world, HaFault *fault);

/* One turn, and the wait for the next. False when SIGTERM or SIGINT has come. */
extern bool ha_alone_turn(HaEngine *engine);

#endif
