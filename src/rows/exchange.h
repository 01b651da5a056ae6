/*
 * exchange.h: the files by which the program and the export worker work together. They lie in one directory.
 *
 *	commits		HaCommit records in the order of the WAL, from the program
 *	changes		HaChange records in the same order
 *	wal			a link to the directory with the WAL files
 *	loaded		an empty file, by which the library shows that it knows this format
 *	OID.wanted	an empty file for each database; the worker removes it when it begins that database
 *	OID.needs	the numbers of the files that the worker reads there, one on each line
 *	OID.sql		the changed rows of that database, for the loader in scripts/
 *	OID.summary	an HaRowsSummary, which is written last
 *	OID.error	the message of the error that has ended the worker instead
 */
#ifndef HA_ROWS_EXCHANGE_H
#define HA_ROWS_EXCHANGE_H

#include "pgtools/pure/wal_reader.h"

/* This variable of the server's environment has the direction, the position to wait for, and the directory. */
#define HA_EXPORT_VARIABLE "PG_HAOPS_EXPORT_2"
#define HA_EXPORT_FORMAT "%d %X/%X "

typedef enum HaRowsDirection
{
	HA_ROWS_UNDO,
	HA_ROWS_REDO
} HaRowsDirection;

/* Commits and changes are numbered from 1, and 0 means none. */
typedef struct HaCommit
{
	HaLsn position;
	int64_t wall_us;
	uint32_t xid;
	bool is_whole; /* The transaction began within the WAL that was read. */
} HaCommit;

typedef enum HaChangeKind : uint8_t
{
	HA_CHANGE_ROW,			  /* A row was inserted, updated or deleted. */
	HA_CHANGE_FILE,			  /* The file was created. */
	HA_CHANGE_SEQUENCE,		  /* The sequence has advanced among the lost commits. */
	HA_CHANGE_SEQUENCE_BEFORE /* It has advanced before them. */
} HaChangeKind;

/* A change without a commit is another transaction's. It is not exported, but tells what became of a row. */
typedef struct HaChange
{
	HaLsn position;
	HaWalRelation relation;
	uint32_t xid;
	uint32_t commit;
	union
	{
		struct
		{
			HaWalTid old;
			HaWalTid new;
		};
		HaWalSequence sequence;
	};
	HaChangeKind kind;
	bool moves;

	/* The worker fills in the rest (server/lineage.h). */
	bool is_ended;		 /* An exported change has replaced the new version. */
	bool is_superseded;	 /* That change belongs to the same step. */
	bool follows_export; /* An exported change of the same row precedes this one. */
	uint32_t next;		 /* This is the next change of the same table. */
	uint32_t first;		 /* This is the first change of the same step. */
	uint32_t row;		 /* This is the first change of the same row. */
	uint32_t previous;	 /* The loader takes this step of the row just before. */
	uint32_t last_step;	 /* In the first change of a row, this is its latest step so far. */
} HaChange;

/* These are the reasons why a commit cannot be undone or repeated as a whole. */
typedef enum HaObstacle : uint8_t
{
	HA_OBSTACLE_NONE,
	HA_OBSTACLE_DEFINITIONS,
	HA_OBSTACLE_COLUMN, /* It has dropped a column, which comes back only in an undo of this commit alone. */
	HA_OBSTACLE_EXTENSION,
	HA_OBSTACLE_FILE,
	HA_OBSTACLE_WAL
} HaObstacle;

/* The texts are in UTF-8, and have no control character except the ends of their lines. */
typedef struct HaRowsSummary
{
	char database[64]; /* This name has the bytes that the catalog has. */
	char encoding[32];
	uint32_t table_count;
	char tables[16384]; /* This has a line for each table, as far as they fit. */
	char notes[4096];	/* Each line names something that the SQL does not cover. */
	char brief[256];	/* This names the tables and counts for an event, in no language. */

	/* These describe the first commit that has an obstacle. */
	uint32_t hindered_commit;
	HaObstacle obstacle;
	char reason[1024];
} HaRowsSummary;

#endif
