/*
 * rotate.h: gives a running cluster a new key (member/keyring.h), and by that its replication role a new password.
 */
#ifndef HA_SETUP_ROTATE_H
#define HA_SETUP_ROTATE_H

#include "operate/reach.h"

/*
 * From a member with data, whose server runs; all members must answer. No lease is lost, and no connection of a client.
 * False with a fault, which says whether it has to be done again.
 *
 * With *keeps_backups, the backup server is passed its next key. That becomes false if none is known to get it.
 */
extern bool ha_rotate(HaReach *reach, bool *keeps_backups, HaFault *fault);

#endif
