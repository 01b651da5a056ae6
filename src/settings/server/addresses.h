/*
 * addresses.h: where clients reach the members, in a file that base backups contain.
 *
 * A backup holds no other state of a member. From this file a restored copy learns that it stands in a member's place,
 * as after "pgbackrest restore --delta", where it would take the writes of the cluster's clients beside the leader.
 */
#ifndef HA_SETTINGS_SERVER_ADDRESSES_H
#define HA_SETTINGS_SERVER_ADDRESSES_H

#include <stdbool.h>

#define HA_ADDRESSES_FILE "addresses" /* in HA_LOCAL_FOLDER: a line "HOST PORT" for each member with data */

/* Each turn of the maintenance worker. The file is written only when an address has changed. */
extern void ha_addresses_record(void);

/* In the postmaster of a copy: does it have the address of a member, in a cluster where another one could lead? */
extern bool ha_addresses_include_this_server(void);

#endif
