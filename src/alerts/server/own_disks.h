/*
 * own_disks.h: a standby without a cluster judges its own disks by the replicated rule.
 *
 * No leader asks it for results, and it cannot write the tables of alerts. So its rules worker evaluates that one rule,
 * its alerts worker applies the rule's times and the silences, and its sender makes events (status/pure/disks.h).
 */
#ifndef HA_ALERTS_SERVER_OWN_DISKS_H
#define HA_ALERTS_SERVER_OWN_DISKS_H

#include "runtime/server/compat.h"

#include "nodes/pg_list.h"

/* Returns a list with the rule about disks, or NIL if that is disabled or does not apply to standbys. */
extern List *ha_own_disks_rules(void);

/* Keeps a rules worker running, and gives the sender a report of each new result. */
extern void ha_own_disks_turn(const char *node);

/* Reports that no disk is watched. */
extern void ha_own_disks_withdraw(void);

/* After an error, the last result is read again. */
extern void ha_own_disks_forget(void);

#endif
