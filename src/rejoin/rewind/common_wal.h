/*
 * common_wal.h: keeps the WAL that a member has in common with the leader from being copied by a rewind (E41).
 *
 * pg_rewind copies every file of the source's pg_wal, with all that is kept there for slots and by wal_keep_size. The
 * source leaves out of its list what the member says that it has (rejoin/server/listing.h), and pg_rewind then removes
 * those files here. So they have a second name outside of pg_wal meanwhile. When pg_wal is on a file system of its own
 * they can't, and are copied.
 */
#ifndef HA_REJOIN_REWIND_COMMON_WAL_H
#define HA_REJOIN_REWIND_COMMON_WAL_H

#include "consensus/pure/history.h"
#include "common/fault.h"

typedef struct HaCommonWal
{
	const char *directory; /* that has pg_wal in it */
	const char *aside;	   /* for the second names; it is made and removed here */
	uint32_t segment_bytes;
	HaLsn from; /* the segments from here on, up to `until`, are set aside; both 0 = none */
	HaLsn until;
} HaCommonWal;

/*
 * Sets the segments aside that precede the one of `common_end` without a gap, durably; sets `from` and `until`. The
 * member's WAL must equal the leader's up to there. It can't fail: what is not set aside is copied.
 */
extern void ha_common_wal_keep(HaCommonWal *wal, const HaHistory *history, HaLsn common_end);

/* Puts back whatever is aside, durably, also after a crash. */
extern bool ha_common_wal_restore(const HaCommonWal *wal, HaFault *fault);

#endif
