/*
 * sockets.h: gives a server a socket directory that its user can write, because PostgreSQL does not start otherwise.
 */
#ifndef HA_SETTINGS_SOCKETS_H
#define HA_SETTINGS_SOCKETS_H

#include "settings/settings.h"

/* The origin of a server's configuration decides whether its unix_socket_directories may be replaced. */
typedef enum HaSocketsOrigin
{
	HA_SOCKETS_OWN,	  /* The administrator wrote the files, so only PostgreSQL's default is replaced. */
	HA_SOCKETS_COPIED /* The files come from initdb or from another machine, so any value is replaced. */
} HaSocketsOrigin;

/*
 * Adds unix_socket_directories to the wishes and says so, if this user cannot write a configured directory. A value
 * that is already among the wishes stays. The caller runs as the server's user, and calls ha_settings_write() next.
 */
extern bool ha_sockets_choose(const HaLocal *local, HaSocketsOrigin origin, HaSettingsWishes *wishes, HaTeller teller,
							  HaFault *fault);

#endif
