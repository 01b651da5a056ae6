/*
 * hints.h: can hint bits that tell of discarded WAL outlast a rewind?
 *
 * E29: a standby writes no WAL for hint bits, whatever wal_log_hints says, and stores them with any page that is dirty.
 * pg_rewind and the recovery after it repair only pages that WAL names from the last common checkpoint on. So pages may
 * tell the wrong outcome, for ever, of a transaction that began before that checkpoint and was open at the fork:
 *
 * - "committed", when its commit is discarded: rows that it deleted are gone;
 * - "aborted", when a promotion is discarded, and the leader has the WAL in which it goes on: rows that it inserted.
 *
 * E30: a server that was just promoted marks index entries of rows as dead in the same way. rejoin/server/horizon.h
 * prevents that, except for rows that were pruned or deleted before the promotion: a session from that time goes on
 * taking them for dead. Both kinds of marks travel with a rewind from it.
 *
 * 083_standby_pages.pl and 083_interim_leader.pl watch it.
 */
#ifndef HA_REJOIN_REWIND_HINTS_H
#define HA_REJOIN_REWIND_HINTS_H

#include "rejoin/rewind/rewind.h"

typedef struct HaHints
{
	const HaLocal *local;
	const char *directory; /* that is to be rewound */
	uint32_t segment_bytes;
	const HaHard *hard; /* tells whose WAL that holds */
	const HaHistory *leader;
} HaHints;

/*
 * False with a lasting fault when there may be such marks, or when pg_waldump prints a record that is not understood.
 * False with a passing one when pg_waldump can't be run.
 */
extern bool ha_hints_check(const HaHints *hints, const HaDivergence *divergence, HaFault *fault);

#endif
