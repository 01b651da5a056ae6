/*
 * parts.h: what the parts of the export worker know about the changes of one database.
 *
 * The parts work in this order: changed_files.h, lineage.h, versions.h, definitions.h, and then the sections.
 */
#ifndef HA_ROWS_SERVER_PARTS_H
#define HA_ROWS_SERVER_PARTS_H

#include "runtime/server/compat.h"

#include "rows/exchange.h"
#include "utils/hsearch.h"
#include "utils/rel.h"

/* The partitions of a table count as that table, because a row can move between them. */
typedef struct HaChangedTable
{
	Oid oid;
	uint32 head; /* This is the number of its first change. */
	uint32 tail;
	uint32 count;
} HaChangedTable;

typedef enum HaFileUse
{
	HA_USE_NONE,
	HA_USE_GONE, /* No relation has the file any more. */
	HA_USE_CATALOG,
	HA_USE_TABLE,
	HA_USE_VIEW,
	HA_USE_LONG_VALUES,
	HA_USE_SEQUENCE
} HaFileUse;

typedef struct HaChangedFile
{
	HaWalRelation key;
	Oid oid;
	HaFileUse use;
	Oid root;
	Oid extension;	/* The table belongs to this extension. */
	Oid toast;		/* This relation has its long values. */
	uint32 creator; /* This commit has created the file. */

	/* A sequence has these two records (lost_commits.c). */
	const HaChange *logged;
	const HaChange *last_logged;

	Relation relation; /* This is NULL while the file is closed. */
	TupleDesc descriptor;
	BlockNumber block_count;
	AttrNumber *columns; /* These are its numbers for the columns of the table. */
} HaChangedFile;

typedef struct HaCommitState
{
	bool has_users_rows;
	uint32 step_count; /* The sections have so many of its steps. */
	HaObstacle obstacle;
	char *reason;
	char *definitions; /* This names the objects that it has changed, and is NULL if there are none. */
} HaCommitState;

typedef struct HaDroppedColumn
{
	Oid table;
	AttrNumber number;
} HaDroppedColumn;

/* A lost commit has dropped or renamed this column, or this table if the number is 0. */
typedef struct HaLostName
{
	uint32 commit;
	Oid table;
	AttrNumber number;
	NameData name;
} HaLostName;

typedef struct HaWork
{
	HaRowsDirection direction;
	const char *directory;
	MemoryContext context;
	HaChange *change;
	uint32 change_count;
	const HaCommit *commit;
	HaCommitState *state;
	uint32 commit_count;

	HTAB *files;
	List *tables;	/* These are HaChangedTable, in the order of their first changes. */
	List *catalogs; /* So are these. */
	List *dropped;	/* These are the HaDroppedColumn that the undo brings back. */
	List *lost_names;
} HaWork;

static inline HaChange *
ha_work_change(const HaWork *work, uint32 number)
{
	return &work->change[number - 1];
}

static inline HaCommitState *
ha_work_state(const HaWork *work, uint32 commit)
{
	return &work->state[commit - 1];
}

/* Returns NULL for a change in another database. */
static inline HaChangedFile *
ha_work_file(const HaWork *work, const HaChange *change)
{
	return hash_search(work->files, &change->relation, HASH_FIND, NULL);
}

/* The first obstacle of a commit is told, except that an extension's table also explains that extension's DDL. */
static inline void
ha_work_hinder(const HaWork *work, uint32 commit, HaObstacle obstacle, const char *reason)
{
	HaCommitState *state = ha_work_state(work, commit);

	if (state->obstacle != HA_OBSTACLE_NONE &&
		(state->obstacle != HA_OBSTACLE_DEFINITIONS || obstacle != HA_OBSTACLE_EXTENSION))
		return;
	state->obstacle = obstacle;
	state->reason = MemoryContextStrdup(work->context, reason);
}

#endif
