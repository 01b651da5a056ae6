/*
 * restored.h: adapts the configuration of a restored server to this machine, so that the server starts here.
 *
 * Each function says what it has changed. The server is stopped.
 */
#ifndef HA_SETTINGS_RESTORED_H
#define HA_SETTINGS_RESTORED_H

#include "settings/settings.h"

/*
 * Gives a setting this value, in the file where it counts: postgresql.auto.conf if that or the cluster's settings have
 * the setting, and otherwise postgresql.conf.
 */
extern bool ha_restored_set(const HaLocal *local, const char *name, const char *value, HaFault *fault);

/* Changes the memory, addresses, certificate and log directory where this machine lacks those of the leader. */
extern bool ha_restored_fit(const HaLocal *local, HaTeller teller, HaFault *fault);

/* Gives a server that stays a copy a socket directory which this account can write. */
extern bool ha_restored_choose_sockets(const HaLocal *local, HaTeller teller, HaFault *fault);

/* Lets this account log in through the socket as `superuser`, which is named after the account that ran the leader. */
extern bool ha_restored_admit(const HaLocal *local, const char *superuser, HaTeller teller, HaFault *fault);

#endif
