/*
 * changes.h: collects from the WAL which row versions a set of commits has made and ended.
 *
 * The caller reads the WAL twice: once to choose the commits, and once from before their transactions began.
 */
#ifndef HA_ROWS_CHANGES_H
#define HA_ROWS_CHANGES_H

#include <stdio.h>

#include "common/fault.h"
#include "rows/exchange.h"

/* The worker needs up to 16 bytes of memory for each change. */
#define HA_CHANGES_MAX 50000000

typedef struct HaIdEntry
{
	uint32_t id;
	uint32_t commit; /* An xid belongs to the commit with this number. */
} HaIdEntry;

typedef struct HaIdList
{
	HaIdEntry *entry;
	size_t count;
} HaIdList;

/* This starts as zeros. */
typedef struct HaChanges
{
	HaCommit *commit;
	uint32_t commit_count;
	HaIdList xids;
	HaLsn until;		  /* The last commit ends here. */
	HaLsn sequences_from; /* If this is not 0, the lost WAL begins here, and sequences are collected too. */
	bool is_too_large;

	/* A reading sets these. */
	FILE *file;
	bool is_whole; /* All of the transactions began after the start of the reading. */
	HaLsn reached_lsn;
	uint64_t count;
	uint64_t record_count; /* This includes the changes of other transactions. */
	HaIdList databases;
	HaIdList files;
} HaChanges;

/* Reads the WAL and passes each record to ha_changes_visit(). */
typedef bool (*HaChangesReader)(void *self, HaFault *fault);

/* Commits are added in the order of the WAL. */
extern void ha_changes_add_commit(HaChanges *changes, const HaWalRecord *commit);

/* Tells whether a transaction had no xid yet when that record of the kind HA_WAL_RUNNING was written. */
extern bool ha_changes_began_after(uint32_t xid, uint32_t next_xid);

/* Prepares a reading that only sets `is_whole`, and stops as soon as that is known. */
extern void ha_changes_begin_probe(HaChanges *changes);

/* This is the HaWalVisit of a reading. */
extern bool ha_changes_visit(void *self, const HaWalRecord *record);

/* Writes the files "changes" and "commits" of exchange.h. It fails unless the reader reaches the last commit. */
[[nodiscard]] extern bool
ha_changes_write(HaChanges *changes, const char *directory, HaChangesReader read, void *self, HaFault *fault);

/* Fails if there are so many changes, or so many subtransactions. */
[[nodiscard]] extern bool ha_changes_check_size(const HaChanges *changes, uint64_t count, HaFault *fault);

extern void ha_changes_free(HaChanges *changes);

#endif
