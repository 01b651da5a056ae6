/*
 * address.h: addresses as people write them, and which of them belong to the public internet.
 */
#ifndef HA_PEER_ADDRESS_H
#define HA_PEER_ADDRESS_H

#include <sys/socket.h>

#include "consensus/pure/config.h"
#include "common/socket.h"

/*
 * "db1:5", "1.2.3.4:5", "[::1]:5", or without the port, then also "::1", into a host and a port. Names become lower
 * case, and are not looked up. *port on entry is the default, 0 = there is none: the port must be there. False for
 * anything else; host and port are undefined then.
 */
extern bool ha_address_split(const char *text, char host[HA_HOST_SIZE], uint16_t *port);

/* Why that text was refused, as the rest of a sentence about it. */
extern const char *ha_address_error(const char *text);

/* Is it a well-formed host name? */
extern bool ha_address_is_name(const char *host);

/* A name other than localhost, which is always 127.0.0.1. */
extern bool ha_address_can_change(const char *host);

/*
 * Where to listen in order to be reached as `host`: an IP address, or "*" for one that can change. Such a listener
 * needs no name server, and works where a machine's own name is 127.0.1.1, as on Debian.
 */
extern const char *ha_address_listen_host(const char *host);
extern bool ha_address_listener(const char *host, uint16_t port, HaSocketAddress *address);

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
