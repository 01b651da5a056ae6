/*
 * archive_progress.h: a new leader archives what the old one had not.
 *
 * PostgreSQL's standby marks all WAL that it receives as archived. So the leader writes how far it has archived into a
 * WAL record (E36), standbys keep the segments after that position, and a promoted one marks them for its archiver. A
 * segment that it lacks is a hole, which the rule archive_hole reports.
 *
 * The record can be late, so a file may be offered twice; archive.h says what happens if the archive refuses it.
 */
#ifndef HA_REPLICATION_SERVER_ARCHIVE_PROGRESS_H
#define HA_REPLICATION_SERVER_ARCHIVE_PROGRESS_H

#include "replication/server/shmem.h"
#include "runtime/server/wal_format.h"

extern const HaWalSubject ha_archive_progress_wal_subject;

/* In the postmaster of a member, before recovery. */
extern void ha_archive_progress_restore(void);

extern HaArchiveProgress ha_archive_progress(void);

/* Of the maintenance worker, every turn. */
extern void ha_archive_progress_update(void);

/* Of the same, on a primary. `last`: before a stop or switchover. `may_write` enters the gate. */
extern void ha_archive_progress_log(bool last, bool (*may_write)(void));

/* From where a standby keeps WAL for the archive; 0 = none. */
extern HaLsn ha_archive_progress_keep_from(void);

/* Of the archiver: a working archive refuses this inherited segment. False if it must not be given up. */
extern bool ha_archive_progress_give_up(const char *file);

#endif
