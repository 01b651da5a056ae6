/*
 * lost_rows.h: saves what the discarded commits wrote as SQL, in the file rows.sql beside their WAL (lost.h).
 */
#ifndef HA_REJOIN_LOST_ROWS_H
#define HA_REJOIN_LOST_ROWS_H

#include "member/local.h"
#include "peer/pure/event.h"
#include "rejoin/lost.h"

/*
 * Starts the stopped data directory as a standby that nobody can reach, for at most 30 s. Returns the event that says
 * what came of it. If that server crashes, the next call does not try again.
 */
extern HaEventRecord ha_lost_rows_save(const HaLost *lost, const HaLocal *local);

#endif
