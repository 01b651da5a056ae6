/*
 * missing_wal.h: WAL that a rewind needs and no member has: from restore_command, or from the backup server.
 *
 * The backup server listens on no port. So the member opens a session on the leader whose application_name names the
 * segment; the backup server sees it, and hands the leader the sealed file, which the member reads.
 */
#ifndef HA_REJOIN_REWIND_MISSING_WAL_H
#define HA_REJOIN_REWIND_MISSING_WAL_H

#include "rejoin/rewind/rewind.h"

#define HA_MISSING_WAL_REQUEST "pg_haops needs "
#define HA_MISSING_WAL_FOLDER "base/pgsql_tmp"
#define HA_MISSING_WAL_FILE HA_MISSING_WAL_FOLDER "/pgsql_tmp.wal." /* on the leader; the name follows both */

typedef struct HaMissingWal
{
	const HaRewind *rewind;
	const HaStatus *leader;
	const char *directory; /* that has pg_wal in it */
	uint32_t segment_bytes;
} HaMissingWal;

/* Before the rewind: can the leader's WAL from `fork` on be fetched, as far as its first file tells? */
extern bool ha_missing_wal_is_available(const HaMissingWal *wal, HaLsn fork);

/* Fetches what pg_wal lacks of the leader's history between two positions. The fault lasts. */
extern bool ha_missing_wal_fill(const HaMissingWal *wal, HaLsn from, HaLsn until, HaFault *fault);

/* ha_rewind_check(), with the common WAL fetched that pg_rewind misses in the directory. */
extern bool ha_missing_wal_check_rewind(const HaMissingWal *wal, HaDivergence *divergence, HaFault *fault);

#endif
