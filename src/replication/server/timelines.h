/*
 * timelines.h: timeline numbers: a promotion takes a new one, and leaves nothing behind when it is not finished.
 *
 * PostgreSQL takes the first number, above the timeline that it recovers, without a history file in pg_wal
 * (findNewestTimeLine(), 15 to 18). A member that was away lacks the files of the others' timelines, and would take
 * one of their numbers: pg_rewind could not tell the two timelines apart (E9). So a placeholder, an empty history file,
 * goes before the promotion to each number that the configuration knows (R17). It stays: a standby asks its primary
 * for the history files of all numbers between its own timeline and the primary's. No recovery follows a placeholder,
 * because it names no parent. PostgreSQL's own history files are never empty. 055_clean_stops.pl watches all this.
 *
 * A promotion first writes the history file of its new timeline. If it ends there, because the server was killed or
 * the term was lost, the timeline has no WAL. The next recovery would still choose it as its target
 * (recovery_target_timeline = latest) and could never follow a leader again: "highest timeline of the primary is
 * behind recovery timeline".
 *
 * A standby that received more of a lost leader's WAL than the next leader has may hold that one's history file
 * already. With it as its target PostgreSQL would not start at all. Without the file it starts, and the ha worker finds
 * out that the member must be rewound. WAL receivers fetch history files anew.
 */
#ifndef HA_REPLICATION_SERVER_TIMELINES_H
#define HA_REPLICATION_SERVER_TIMELINES_H

#include "common/pure/types.h"

/*
 * Puts placeholders for the numbers up to `last`. False when a number can't be taken: then no promotion may be
 * asked for. Of the ha worker, right before it asks; without an fsync: PostgreSQL
 * makes pg_wal durable when it writes the new timeline's own history file.
 */
extern bool ha_timelines_prepare(HaTli last);

/*
 * Of a WAL receiver, before it receives a timeline at whose fork replay stands: makes the timeline's first file, a
 * durable copy of the WAL up to the fork (E23, see receiver.h). Returns the fork, or 0 when the file was there
 * already. Raises an error when it can't.
 */
extern HaLsn ha_timelines_begin(HaTli tli);

/*
 * Of the maintenance worker, after a promotion: makes the files that a standby on an older timeline needs. Its WAL
 * sender reads the last segment of a timeline from the file of the next one (WalSndSegmentOpen(), 15 to 19). When that
 * one ends in the same segment, the promotion has renamed its file to ".partial", if there is an archive; or it was
 * never received. "requested WAL segment has already been removed" would cost the standby a clone.
 * And it asks for the history files of all numbers between, of which a clone has brought only the last one.
 */
extern void ha_timelines_complete(void);

/* True for a history file that is only a placeholder. */
extern bool ha_timelines_placeholder(const char *path);

/*
 * Removes history files and WAL files of timelines that neither the control file nor this member's history nor the
 * configuration's history knows, and placeholders, unless they lie below a timeline that is known: without them
 * recovery would not find it. The same for history files of timelines that left this server's before the end of its
 * WAL. Before recovery, in the postmaster. When the state can't be read nothing is touched.
 */
extern void ha_timelines_tidy(void);

/* Where a standby's timeline began, from its history file: read once for each timeline. */
extern void ha_timelines_publish_start(void);

#endif
