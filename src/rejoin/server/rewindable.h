/*
 * rewindable.h: a member whose WAL may have left the history keeps what its rewind would read.
 *
 * E47: pg_rewind reads the target's WAL from the last common checkpoint on. Any checkpoint or restartpoint behind the
 * fork removes that WAL, also the one with which the server stops: the slots of the other members stand at the fork
 * (KeepLogSeg(), 15 to 19). So those slots are set back to where the last checkpoint began, for as long as a primary
 * may not commit, or a standby has no leader with a majority. Afterwards they stand where they stood, so that this
 * costs no disk while all is well, and no absent member its slot.
 *
 * A leader that is stopped is succeeded without its shutdown checkpoint if that takes a while. Until then its standbys
 * move their slots on again, so it leaves a temporary slot of its own behind, which the next start removes.
 *
 * 044_rewind_after_checkpoint.pl watches both.
 */
#ifndef HA_REJOIN_SERVER_REWINDABLE_H
#define HA_REJOIN_SERVER_REWINDABLE_H

#include "runtime/server/compat.h"

#include "catalog/pg_control.h"
#include "peer/pure/status.h"

/* Of the maintenance worker, whenever it has read the control file. */
extern void ha_rewindable_look(const ControlFileData *control);

/* Of the same, after it has moved the slots, and with `ending` before it exits: the shutdown checkpoint follows. */
extern void ha_rewindable_keep(const HaStatus *status, bool ending);

/* The worker calls this when it starts. Its predecessor may have been ended while the server ran on. */
extern void ha_rewindable_begin(void);

/* The worker calls this after all else, because it can fail on a full disk. */
extern void ha_rewindable_keep_through_stop(const HaStatus *status);

#endif
