/*
 * newcomer.h: what `pg_haops join` and `replace` ask about a new member before they change anything.
 */
#ifndef HA_CLI_SETUP_NEWCOMER_H
#define HA_CLI_SETUP_NEWCOMER_H

#include "cli/reach.h"

/* Do the two have a name or an address in common? If so, the fault says which. */
extern bool ha_newcomer_clashes(const HaMember *member, const HaMember *other, HaFault *fault);

/* Names and addresses must be one member's own. Those of `except` (0 = nobody) are about to become free. */
extern bool ha_newcomer_is_unique(const HaConfig *config, const HaMember *member, HaId except, HaFault *fault);

/* Finds the member of that name. It must have data, and answer neither the leader nor this program. */
extern bool
ha_newcomer_replaces(HaContact *contact, const HaStatus *leader, const char *name, HaMember *dead, HaFault *fault);

/* Is it a stopped standby on the leader's timeline, with the settings of a member? Reads its control file. */
extern bool ha_newcomer_can_be_adopted(const HaLocal *local, const HaStatus *leader, const HaKey *key, bool may_lead,
									   HaControl *control, HaFault *fault);

/* Names the replication slots of an adopted standby. */
extern void ha_newcomer_tell_slots(const HaLocal *local);

#endif
