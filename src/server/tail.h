/*
 * tail.h: does replay stand at the end of the WAL that this standby holds (R14)?
 *
 * To recovery a page that can't be read is the end of the WAL: it waits for more, and says so in the log at most
 * (XLogPageRead(), 15 to 19). Such a member would vote, and lead, without WAL that it has acknowledged. So the next
 * record is read once more, by a reader that tells an error of the disk from the end. 080_unreadable_wal.pl watches it.
 */
#ifndef HA_SERVER_TAIL_H
#define HA_SERVER_TAIL_H

#include "core/types.h"

/*
 * Of the startup process, while it has no restore_command: the end of the replayed WAL if no whole record follows it in
 * pg_wal; 0 if one does, or if that can't be found out.
 */
extern HaLsn ha_tail_find(void);

#endif
