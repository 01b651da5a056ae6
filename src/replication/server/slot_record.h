/*
 * slot_record.h: users' replication slots follow the leader, by a record in the WAL (S50).
 *
 * Whenever its slots have changed, the leader writes all of them into one record (slot_record.c), and a standby that
 * replays it makes its copies the same (slot_replay.c). The leader keeps the catalog rows that the last record needs
 * until it has written the next. So wherever a standby's WAL ends, its copies suit its data: without
 * hot_standby_feedback, and without a lost standby holding anything up.
 *
 * E36: PostgreSQL and its tools pass over a record of kind XLOG_NOOP, whatever it contains, so the WAL can be restored
 * without pg_haops. A slot decodes every transaction after its confirmed position only if it finds the snapshot that
 * was saved at its restart position, so the record contains that file. 034_slots_follow.pl watches both.
 */
#ifndef HA_REPLICATION_SERVER_SLOT_RECORD_H
#define HA_REPLICATION_SERVER_SLOT_RECORD_H

#include "runtime/server/compat.h"
#include "runtime/server/wal_format.h"

/* The record: this text with its closing zero, then entries, each followed by its snapshot. Nothing is aligned. */
#define HA_SLOT_RECORD_HEAD "pg_haops slots 2"

typedef struct HaSlotEntry
{
	ReplicationSlotPersistentData data;
	uint32 snapshot_bytes;
	uint32 mapping_count;
} HaSlotEntry;

/* Of the maintenance worker, every turn once the slots are loaded, on standbys too. Raises errors. */
extern void ha_slot_record_look(void);

/*
 * Of the ha worker, in a switchover, when no session is left that could change a slot: asks for a last record, or
 * withdraws that. True when it is written. Does not wait.
 */
extern bool ha_slot_record_last(bool wanted);

/*
 * Should it look again soon? A logical slot is being made; or a member is being copied, which must find a record before
 * its first session decides which catalog rows are dead.
 */
extern bool ha_slot_record_expected(void);

/* Is it of a kind that is copied? */
extern bool ha_slot_record_copies(const ReplicationSlot *slot);

/* Of the maintenance worker of a standby: publishes whether a copy is missing, or lacks WAL that the original has. */
extern void ha_slot_replay_look(void);

extern const HaWalSubject ha_slot_wal_subject;

/* The postmaster calls this once, so that the copies of slots do not stop the replay of DROP DATABASE. */
extern void ha_slot_replay_install(void);

/* ---- Shared by the two ---- */

/* This server's slots of the kinds that are copied, in the current memory context. Returns their number. */
extern int ha_slot_record_list(HaSlotEntry **entries);

extern void ha_slot_record_snapshot_path(const HaSlotEntry *entry, char path[MAXPGPATH]);

/* The files of this server that tell the slot where rewrites of catalogs have moved rows. */
extern uint32 ha_slot_record_count_mappings(const HaSlotEntry *entry);

/* A slot that was in a record has a mark in its directory. Any other is a standby's own. */
extern bool ha_slot_record_marked(const char *name);
extern void ha_slot_record_mark(const HaSlotEntry *entry);

/*
 * A slot that has had a consumer on a standby, or that an adopted standby had, stays with that server like one named
 * local_*: it is neither copied nor replaced by a copy. Any other may be what a tool such as Patroni has copied.
 */
extern bool ha_slot_record_is_own(const char *name);
extern void ha_slot_record_mark_own(const char *name);

#endif
