/*
 * lost.h: keeps the WAL that a rewind or a clone is about to discard (S47).
 *
 * The segments from the last common checkpoint to the end, and the history files, go to lost/<timeline>-<lsn>/ in the
 * state directory. pg_waldump can read afterwards what was lost. An interrupted rewind also needs them to start again
 * (S43), because pg_rewind overwrites the WAL from which it knows what to copy.
 * Only a person removes WAL that holds discarded commits.
 */
#ifndef HA_REJOIN_LOST_H
#define HA_REJOIN_LOST_H

#include "common/path.h"
#include "common/pure/types.h"
#include "pgtools/pgdata.h"
#include "rows/changes.h"

#define HA_LOST_NAME_SIZE 32
#define HA_LOST_ROWS_FILE "rows.sql"

typedef struct HaLost
{
	const char *programs;
	const char *state; /* directory */
	uint64_t system_id;
	uint32_t segment_bytes;
	HaTli tli;					  /* on which the diverged WAL lies */
	HaLsn checkpoint;			  /* the last common one: what is kept begins in its segment */
	HaLsn fork;					  /* what is lost begins here */
	HaLsn end;					  /* and ends about here */
	char name[HA_LOST_NAME_SIZE]; /* of the folder; empty: nothing could be kept */
	long commits;				  /* that are lost; -1 = could not be counted */
	bool was_synchronous;		  /* No client has seen a discarded commit succeed, unless that was relaxed (R62). */
	bool needed;				  /* a copy that does not fit is a failure */
} HaLost;

/* Copies from the data directory's pg_wal, durable; sets name. A copy that is not needed is made only up to 2 GB. */
extern bool ha_lost_keep(HaLost *lost, const char *data, HaFault *fault);

/* Puts the kept segments back into `directory`/pg_wal, over what is there. */
extern bool ha_lost_restore(const char *state, const char *name, const char *directory, HaFault *fault);

/*
 * Recovery after a rewind begins at the redo point of the last common checkpoint. No slot keeps that WAL on the source,
 * and pg_rewind removes what the source does not have. The first function finds that point (`tli`: of the checkpoint),
 * from which on WAL should be kept; the second one puts back what is missing up to the fork, by `tli`, `fork`, `name`.
 */
extern HaLsn ha_lost_redo(const HaLost *lost, const char *data, HaTli tli);
extern bool ha_lost_complete(const HaLost *lost, const char *directory, HaFault *fault);

/*
 * Counts the commits after the fork that a client may have seen succeed, and raises `end` to the end of the WAL.
 * The number is unknown when the WAL can't be read as far as `end`.
 */
extern void ha_lost_count(HaLost *lost, const char *data);

/* Adds the commits that ha_lost_count() counts. */
extern void ha_lost_add_commits(const HaLost *lost, const char *data, HaChanges *changes);

/* Visits the records of the data directory's WAL, from the start of a segment on. */
extern void ha_lost_read(const HaLost *lost, const char *data, HaLsn from, HaWalVisit visit, void *self);

/* Returns the start of the oldest segment from which the data directory has all WAL up to the fork. */
extern HaLsn ha_lost_oldest(const HaLost *lost, const char *data);

/* The two newest folders, `name` first, stay whole. An older one keeps its WAL from the fork on, if that has commits.
 */
extern void ha_lost_prune(const char *state, const char *name, uint32_t segment_bytes);

/* This function returns the size of the folders that hold discarded commits, and the directory in which they lie. */
extern uint64_t ha_lost_bytes(const char *state, HaPath *folder);

#endif
