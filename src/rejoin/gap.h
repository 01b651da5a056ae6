/*
 * gap.h: does the WAL of a stopped member go on in the leader's (S49, S87)?
 */
#ifndef HA_REJOIN_GAP_H
#define HA_REJOIN_GAP_H

#include "consensus/pure/config.h"
#include "member/local.h"
#include "peer/pure/status.h"

/* Of a stopped member; empty = none. False if its settings cannot be read. */
extern bool ha_gap_restore_command(const HaLocal *local, char command[HA_PGDATA_VALUE_SIZE]);

/*
 * False, with a lasting fault, when the leader has removed it and no archive is named that may have it. What can't be
 * found out is no fault: the server asks for itself.
 *
 * `fork`: from where a rewound member needs WAL; 0 = from the end of its own. A rewind has to read that WAL (E31), so
 * only the leader counts here (see rewind/missing_wal.h), and what can't be found out is a passing fault.
 */
extern bool ha_gap_check(const HaLocal *local, const HaControl *control, HaLsn fork, const HaMember *leader,
						 const HaKey *key, HaFault *fault);

/*
 * S90: false, with a lasting fault, when the WAL of a member that has led does not reach its watermark. pg_rewind would
 * leave the pages that the missing WAL has changed. Of a standby's pages its control file tells.
 */
extern bool ha_gap_check_watermark(const HaLocal *local, const HaControl *control, const HaHard *hard, HaFault *fault);

/*
 * S87: false, with a fault, when the last record of a stopped standby on the leader's timeline is not the leader's: a
 * copy that is started as a primary keeps its timeline. WAL so old that the leader has removed it passes: it is behind,
 * and if it is foreign no record will ever link to it.
 */
extern bool ha_gap_check_foreign(const HaLocal *local, const HaControl *control, const HaStatus *leader,
								 const HaKey *key, HaFault *fault);

/*
 * E27: pg_rewind leaves the target's file of the last common timeline when the source has none, and recovery would
 * replay the discarded records in it over the rewound pages. Ends that file where the leader has left timeline `tli`.
 * Then the rest comes from the archive, or the member says that it needs a clone.
 */
extern bool
ha_gap_cut(const char *directory, uint32_t segment_bytes, HaTli tli, const HaHistory *leader, HaFault *fault);

#endif
