/*
 * undo.h: finds transactions by the positions of their commits, and prints SQL that reverses them.
 *
 * The rows come from one copy, which is restored up to the start of the last commit record. That transaction counts as
 * aborted there, so the copy still has a column that it has dropped. Nothing can have removed the row versions of a
 * single transaction, because it was still running. Those of earlier ones may have to be rebuilt from the WAL.
 */
#ifndef HA_BACKUP_UNDO_H
#define HA_BACKUP_UNDO_H

#include "backup/commit_filter.h"
#include "backup/restore.h"
#include "rows/changes.h"

/* This starts as zeros, apart from the range, the filter and the subset. */
typedef struct HaUndo
{
	HaLsn first;
	HaLsn last;
	HaCommitFilter filter;
	HaSubset *subset; /* This is told of the changed files. */

	/* ha_undo_find() sets these. */
	HaChanges changes;
	const HaBackup *backup; /* The transactions began after the start of this backup. */
	HaLsn first_change;
	HaLsn target_lsn;
	HaLsn replays_from; /* This is for HaTarget. */
} HaUndo;

/* Reads POSITION or FIRST..LAST. */
[[nodiscard]] extern bool ha_undo_parse_range(HaUndo *undo, const char *text);

/* Reads the WAL of the transactions, and refuses what clearly cannot be undone. */
extern bool ha_undo_find(HaUndo *undo, const HaCatalog *catalog, HaFault *fault);

/* Prints the SQL after ha_restore_run(), or nothing at all. */
extern bool ha_undo_print(HaUndo *undo, const HaRestore *restore, HaFault *fault);

#endif
