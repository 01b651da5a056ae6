/*
 * lockouts.h: finds the clients that another pg_hba.conf would lock out of this server.
 */
#ifndef HA_SETTINGS_SERVER_LOCKOUTS_H
#define HA_SETTINGS_SERVER_LOCKOUTS_H

#include "runtime/server/compat.h"

/*
 * This function returns a line for each client that is connected, or has logged in on the leader, and that the file at
 * `path` would reject or ask for another proof. It raises an error if members could not log in.
 */
extern const char *ha_lockouts_find(char *path);

#endif
