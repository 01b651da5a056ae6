/*
 * horizon.h: no row counts as dead on a new leader before its first checkpoint has ended.
 *
 * E30: a promoted server has pages that are dirty since before the last checkpoint that it replayed, and a hint on a
 * dirty page writes no WAL (MarkBufferDirtyHint(), 15 to 19). An index scan marks entries of dead rows in this way.
 * When the deletion is discarded later, pg_rewind brings the row back and leaves its entry dead.
 * 083_interim_leader.pl watches it.
 */
#ifndef HA_REJOIN_SERVER_HORIZON_H
#define HA_REJOIN_SERVER_HORIZON_H

#include "catalog/pg_control.h"

/* Of the maintenance worker: once, and then whenever it has read the control file. */
extern void ha_horizon_begin(void);
extern void ha_horizon_look(const ControlFileData *control);

#endif
