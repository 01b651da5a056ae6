/*
 * hints.h: can hint bits of a discarded commit outlast a rewind?
 *
 * E29: a standby writes no WAL for hint bits, whatever wal_log_hints says, and stores them with any page that is dirty.
 * pg_rewind and the recovery after it repair only pages that WAL names from the last common checkpoint on. So when a
 * transaction began before that checkpoint and its commit is discarded, pages of a standby may say for ever that it has
 * committed: rows that it deleted are gone. 083_standby_pages.pl watches it.
 */
#ifndef HA_DRIVE_HINTS_H
#define HA_DRIVE_HINTS_H

#include "drive/rewind.h"

/*
 * False with a lasting fault when the WAL in `directory` has such a commit, and with a passing one when pg_waldump
 * can't be run. `hard` tells whose WAL that is.
 */
extern bool ha_hints_check(const HaLocal *local, const char *directory, uint32_t segment_bytes, const HaHard *hard,
						   const HaDivergence *divergence, HaFault *fault);

#endif
