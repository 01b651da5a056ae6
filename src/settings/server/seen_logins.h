/*
 * seen_logins.h: who has logged in on this server, in shared memory; see logins.h.
 */
#ifndef HA_SETTINGS_SERVER_SEEN_LOGINS_H
#define HA_SETTINGS_SERVER_SEEN_LOGINS_H

#include "runtime/server/compat.h"

#include <netinet/in.h>

#include "storage/spin.h"

#define HA_LOGINS_MAX 256 /* the one that was not seen for the longest time gives way */
#define HA_DOORS_MAX 4
#define HA_CERTIFICATE_HIS 2
#define HA_BY_SOCKET "the socket" /* as an address */

typedef struct HaSeenLogin
{
	char role[NAMEDATALEN];
	char database[NAMEDATALEN];
	char address[INET6_ADDRSTRLEN];
	uint8 tls;		   /* 12 for TLS 1.2, and so on; 0 = none */
	uint8 certificate; /* 1: he has shown a valid one; HA_CERTIFICATE_HIS: in his role's name */
	bool writes;	   /* as the leader shows it: its transactions are not read-only by default */
	uint8 method;	   /* the same: a UserAuth */
	uint16 authority;  /* of that certificate: ha_certificate_root(); 0 = not known */
	uint32 groups;	   /* the same: a hash of the roles that he belongs to */
} HaSeenLogin;

/* In shared memory. */
typedef struct HaSeenLogins
{
	slock_t lock;
	uint64 count;
	uint32 hash[HA_LOGINS_MAX];
	Oid role[HA_LOGINS_MAX];
	uint64 seen[HA_LOGINS_MAX]; /* `count` at that time; 0 = free */
	HaSeenLogin login[HA_LOGINS_MAX];
	char door[HA_DOORS_MAX][INET6_ADDRSTRLEN]; /* this server's addresses at which they came; the first ones */
} HaSeenLogins;

/* What only the leader shows is zero. `door`: the address that he came to, or "". */
extern void ha_seen_logins_add(HaSeenLogins *all, const HaSeenLogin *login, Oid role, const char *door);

#endif
