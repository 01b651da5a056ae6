/*
 * address.h: addresses as people write them, and which of them belong to the public internet.
 */
#ifndef HA_PEER_ADDRESS_H
#define HA_PEER_ADDRESS_H

#include <sys/socket.h>

#include "consensus/pure/config.h"

/*
 * "1.2.3.4:5", "[::1]:5", or without the port, then also "::1", into a numeric host and a port. *port on entry is the
 * default, 0 = there is none: the port must be there. False for anything else, names above all: nobody is asked (R24);
 * host and port are undefined then.
 */
extern bool ha_address_split(const char *text, char host[HA_HOST_SIZE], uint16_t *port);

/* "0.0.0.0" and "::", however they are written: all addresses of a machine. One can listen there, but nobody can call.
 */
extern bool ha_address_is_any(const char *host);

/* Is it a numeric address on which this machine can't listen? With port 0: that it has not; else, or has in use. */
extern bool ha_address_is_foreign(const char *host, uint16_t port);

/*
 * True for an address that is routed on the public internet. Loopback, link-local, private, shared, multicast,
 * reserved and documentation addresses are not, nor is anything that wraps one of them (IPv4 in IPv6, NAT64, 6to4),
 * nor another family.
 */
extern bool ha_address_public(const struct sockaddr *address);

#endif
