/*
 * mismatch.h: differences from the leader that pg_rewind does not look for, and after which the member is broken.
 *
 * E39: it installs the leader's control file. With track_commit_timestamp on in that, replay fails in WAL that was
 * written with it off; with data checksums on in it, no page can be read that has none. And when two tablespaces have
 * one location, it removes the leader's files with the member's. 044_rewind_mismatch.pl watches all three.
 */
#ifndef HA_REJOIN_REWIND_MISMATCH_H
#define HA_REJOIN_REWIND_MISMATCH_H

#include "rejoin/rewind/hints.h"

/* False with a lasting fault when there is one, and with a passing one when that can't be found out now. */
extern bool ha_mismatch_check(const HaHints *own, const HaRewind *rewind, HaLsn checkpoint, HaFault *fault);

#endif
