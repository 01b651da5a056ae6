/*
 * legacy_peer.h: recognizes a member that speaks peer protocol 1, which has no TLS and so cannot negotiate a version.
 */
#ifndef HA_PEER_LEGACY_PEER_H
#define HA_PEER_LEGACY_PEER_H

#include "peer/key.h"
#include "common/socket.h"

/* Whether these first bytes of a connection begin a frame in plain text. */
extern bool ha_legacy_peer_is_frame(const void *bytes, size_t count);

/* Asks at that address, for half a second at most. Not for the ha worker. */
extern bool ha_legacy_peer_answers(const HaSocketAddress *address, const HaKey *key);

#endif
