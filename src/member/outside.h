/*
 * outside.h: has a standby been run as a primary outside of the cluster (S96)?
 *
 * Single-user mode does that, and a start without standby.signal and the library. There is no promotion then, so the
 * member has WAL of its own on the leader's timeline. No position and no history tells that WAL from the leader's, and
 * pg_rewind does not undo it. Only the control file tells, until the next recovery. 060_run_alone.pl watches it.
 */
#ifndef HA_MEMBER_OUTSIDE_H
#define HA_MEMBER_OUTSIDE_H

#include "consensus/pure/node.h"
#include "pgtools/pgdata.h"

/*
 * False, with a lasting fault, when the stopped server in `data` was last a primary, and the member a standby. `state`
 * is its state directory. Uses the state and the timelines of `control`. Not to be asked while a rewind or clone is
 * under way (marker.h).
 */
extern bool
ha_outside_check(const char *data, const char *state, const HaControl *control, const HaHard *hard, HaFault *fault);

#endif
