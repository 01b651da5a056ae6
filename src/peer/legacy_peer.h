/*
 * legacy_peer.h: recognizes the members that are too old for this release, where the handshake alone cannot.
 *
 * The handshake refuses protocol 2 (session.h). Protocol 1 has no TLS, and so no such handshake: it is known by its
 * frames in plain text. Releases 1.1 to 1.3 all greet with protocol 3, but only the last of them is supported. So
 * whoever has agreed on protocol 3 with a member asks for its status first, and believes nothing else until then.
 */
#ifndef HA_PEER_LEGACY_PEER_H
#define HA_PEER_LEGACY_PEER_H

#include "common/socket.h"
#include "peer/key.h"
#include "peer/pure/status.h"

/* This function judges a member that has agreed on protocol 3: it must run the last release. */
extern bool ha_legacy_peer_is_supported(const HaStatus *status);

/* Whether these first bytes of a connection begin a frame in plain text. */
extern bool ha_legacy_peer_is_frame(const void *bytes, size_t count);

/* Asks for protocol 1 at that address, for half a second at most. Not for the ha worker. */
extern bool ha_legacy_peer_answers(const HaSocketAddress *address, const HaKey *key);

#endif
