/*
 * leave.h: what `pg_haops join` and `replace` take from `leave`.
 */
#ifndef HA_CLI_SETUP_LEAVE_H
#define HA_CLI_SETUP_LEAVE_H

#include "cli/reach.h"

/* After a join that has failed, so that nobody waits for a member that does not come. Warns if it can't. */
extern void ha_leave_take_back(HaContact *contact, const HaMember *member, HaUs limit_us);

/* Asks the leader to remove the member, and says so. It still knows the key. */
extern bool ha_leave_drop(HaContact *contact, const HaMember *member, HaUs limit_us, HaFault *fault);

/* From the running member at `places`: removes `dead` if `drop`, and changes the key. Tells its faults. */
extern HaExit ha_leave_replaced(const HaCommand *as, const HaLocalPlaces *places, const HaMember *dead, bool drop);

#endif
