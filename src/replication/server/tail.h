/*
 * tail.h: where the WAL of a standby ends (R14), and on which timeline (R17).
 *
 * To recovery a page that can't be read is the end of the WAL: it waits for more, and says so in the log at most
 * (XLogPageRead(), 15 to 19). Such a member would vote, and lead, without WAL that it has acknowledged. So the next
 * record is read once more, by a reader that tells an error of the disk from the end. 080_unreadable_wal.pl watches it.
 */
#ifndef HA_REPLICATION_SERVER_TAIL_H
#define HA_REPLICATION_SERVER_TAIL_H

#include "common/pure/types.h"

/*
 * Of the startup process, while it has no restore_command: the end of the replayed WAL if no whole record follows it in
 * pg_wal; 0 if one does, or if that can't be found out. `received`: how far WAL was received if the next record was a
 * part of that and is damaged or gone (S86), else 0.
 */
extern HaLsn ha_tail_find(HaLsn *received);

/*
 * Is this timeline's file of the segment in which `end` lies there, with every record that begins in it before `end` as
 * it was written? What belongs to an earlier record is not checked; false when that is a page or more.
 */
extern bool ha_tail_is_sound(HaTli tli, HaLsn end);

/*
 * E26: a promotion takes the timeline that recovery aims at for its parent (StartupXLOG(), 15 to 19), also when it has
 * only the history file of that one, and its own WAL ends before the fork. The new history would run backwards, and
 * pg_rewind would leave pages of the WAL in between. So while a standby has no source of WAL, which is when it can be
 * promoted, it aims at the newest timeline that it has begun, and at no later one. 095_false_parent.pl watches it.
 *
 * Of the startup process, whenever it reads its configuration; the second one takes the first one back.
 */
extern void ha_tail_aim_at_own(void);
extern void ha_tail_aim_at_latest(void);

#endif
