/*
 * seal.h: the seal of a configuration or of an event, which only members with data can make: it needs the cluster's
 * key.
 *
 * Witnesses store the configuration and pass it on, because a member that was away must learn it from whoever has it
 * (R11). They pass events on, too: of two members with data one may never meet the other again, and must know what
 * people were told. With the seal a stolen witness can't make either up.
 */
#ifndef HA_MEMBER_ENGINE_SEAL_H
#define HA_MEMBER_ENGINE_SEAL_H

#include "consensus/pure/config.h"
#include "peer/key.h"
#include "peer/pure/event.h"

/* Called by the leader for the version that it has just written. False when OpenSSL fails. */
extern bool ha_seal_make(const HaKey *key, HaConfig *config);

extern bool ha_seal_holds(const HaKey *key, const HaConfig *config);

extern bool ha_seal_event(const HaKey *key, HaEventRecord *record);
extern bool ha_seal_of_event_holds(const HaKey *key, const HaEventRecord *record);

#endif
