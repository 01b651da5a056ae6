/*
 * extent.h: how far this server's WAL has gone, and whether it still goes so far (R14).
 *
 * A member must not vouch for WAL that it has lost: by a restore while it was stopped (S78), or by a damaged record or
 * a deleted file while it runs, which to recovery are the end of the WAL (S86).
 *
 * Data that a clone was to replace counts as such, too, until it has caught up with a leader: it has stood still for as
 * long as that copy took, and in asynchronous mode nothing else would keep it from being elected.
 */
#ifndef HA_REPLICATION_SERVER_EXTENT_H
#define HA_REPLICATION_SERVER_EXTENT_H

#include "consensus/pure/node.h"
#include "member/watermark.h"

/*
 * The end of a whole record that is flushed, as far on as this process knows. WAL is flushed and sent up to the end of
 * a record or of a page (XLogFlush(), XLogSendPhysical(), 15 to 19). 099_torn_record.pl and 060_restored_data.pl watch
 * it. Behind a damaged record it is all that was received.
 */
extern HaWatermark ha_extent_end(void);

/* Of the postmaster, with new shared memory: what the state directory says of it. */
extern void ha_extent_read(const char *directory);

/* Does replay stand before that end? */
extern bool ha_extent_unreplayed(const HaPg *pg);

/* Of the ha worker: adds the blocks of a member whose WAL ends earlier than it did, and tells it as an event. */
extern void ha_extent_compare(HaPg *pg, const HaNode *node);

/* Of the maintenance worker, every turn: notes the end beside the state. May wait for the disk. */
extern void ha_extent_raise_watermark(void);

/* Of the postmaster, before the first recovery: raises FATAL when the WAL was continued outside (member/outside.h). */
extern void ha_extent_refuse_own_wal(void);

#endif
