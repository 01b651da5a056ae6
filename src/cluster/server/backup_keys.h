/*
 * backup_keys.h: a member keeps the parcels with the backup server's next key (pgtools/backup_key.h), and shows them.
 *
 * They lie in a file of the state directory, one on each line. Only the backup server can open them, so they go to a
 * client whose login has failed.
 */
#ifndef HA_CLUSTER_SERVER_BACKUP_KEYS_H
#define HA_CLUSTER_SERVER_BACKUP_KEYS_H

#include "runtime/server/compat.h"

#include "libpq/libpq-be.h"

/* This function carries out the order of a command. */
extern void ha_backup_keys_keep(const char *parcel);

/* The authentication hook calls this for a failed login. It ends the session if that has asked for the parcels. */
extern void ha_backup_keys_show(const Port *port);

#endif
