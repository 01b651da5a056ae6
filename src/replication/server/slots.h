/*
 * slots.h: physical replication slots for the other members, on every node.
 *
 * A promoted standby has only the slots that it had before, and without a slot the other members could not follow it
 * at once. So each node keeps a slot pg_haops_<name> for every other node, and a standby advances them to the
 * positions that the leader reports. A member's slot is dropped with the member; a user's slot with the same
 * prefix stays. A slot that lost its WAL is created
 * again (S49). After a rewind or a clone it is not known where the others stand, so the new slots keep all WAL that is
 * there (S92).
 */
#ifndef HA_REPLICATION_SERVER_SLOTS_H
#define HA_REPLICATION_SERVER_SLOTS_H

#include "runtime/server/compat.h"

#include "peer/pure/status.h"

/* Is it one of these, by its name? ReplicationSlotControlLock is held. */
extern bool ha_slots_is_for_member(const ReplicationSlot *slot);

/*
 * Brings the slots in line with the configuration. Touches the disk and takes locks: of the maintenance worker. Errors
 * are raised, and end the worker; it is started again.
 */
extern void ha_slots_keep(const HaStatus *status);

#endif
