/*
 * commit_tally.h: tells a reader of WAL who has made each commit, how much it has written, and to which tables.
 *
 * Subtransactions that were not rolled back count for their transaction. A row counts each time that it is changed.
 */
#ifndef HA_BACKUP_COMMIT_TALLY_H
#define HA_BACKUP_COMMIT_TALLY_H

#include "backup/pure/table_name.h"
#include "common/fault.h"
#include "common/path.h"
#include "pgtools/pure/wal_reader.h"

#define HA_TALLY_TABLES_MAX 10
#define HA_AUTHOR_NAME_SIZE 64

typedef struct HaFileTally HaFileTally;

/* The role is empty if the WAL does not tell it. */
typedef struct HaAuthor
{
	char role[HA_AUTHOR_NAME_SIZE];
	char application[HA_AUTHOR_NAME_SIZE];
} HaAuthor;

typedef struct HaRowTally
{
	int64_t inserted;
	int64_t updated;
	int64_t deleted;
} HaRowTally;

/* Partitions and tables that inherit count as the table at their root. The names last as long as the tally. */
typedef struct HaTableTally
{
	HaWalRelation relation;
	const char *database;
	const HaTableName *name; /* This is NULL if the WAL does not name the file. */
	HaRowTally rows;
} HaTableTally;

typedef struct HaCommitTables
{
	HaTableTally table[HA_TALLY_TABLES_MAX];
	int count;
	bool has_more;
} HaCommitTables;

/* A tally starts as zeros. */
typedef struct HaCommitTally
{
	void *open;	 /* This tree has what each open transaction has written to each file. */
	void *names; /* This tree has the table of each file that the WAL has named. */
	HaFileTally *last;
	HaLsn database_mark;
	bool lacks_ancestry; /* Some names are from 1.3, which did not tell from which tables a table inherits. */
	bool out_of_memory;

	/* These describe the commit that was read last. */
	HaFileTally *files;
	HaAuthor author;
	HaLsn first_lsn;
	uint64_t change_count; /* This includes the rows of catalogs and the pieces of long values. */
	uint64_t bytes;
	HaLsn database_drop; /* If it has dropped a database, a restore to this position still has that. Otherwise 0. */
} HaCommitTally;

/* The caller passes each record in order, and stops if this returns false. */
extern bool ha_commit_tally_read(HaCommitTally *tally, const HaWalRecord *record);

/* Finds the table among those whose rows the last commit has changed, or among their ancestors. */
extern bool
ha_commit_tally_find(const HaCommitTally *tally, const HaTableName *wanted, const char **database, HaTableName *found);

/* Passes the number of each file whose rows the last commit has changed. */
extern void
ha_commit_tally_list_files(const HaCommitTally *tally, void (*take)(void *self, uint32_t number), void *self);

/* Returns the database of the last commit, or NULL if the WAL does not name it. */
extern const char *ha_commit_tally_database(const HaCommitTally *tally);

/* Tells whether the last commit has changed rows of a table, or has updated a catalog as DROP COLUMN does. */
extern bool ha_commit_tally_has_rows(const HaCommitTally *tally);
extern bool ha_commit_tally_has_updates(const HaCommitTally *tally);

/* Tells whether it has changed rows without naming any table, as before 1.3 or with track_counts off. */
extern bool ha_commit_tally_is_unnamed(const HaCommitTally *tally);

/* Returns its tables, those with the most changes first. `first` may be NULL. This uses up the counts of the commit. */
extern HaCommitTables ha_commit_tally_take_tables(HaCommitTally *tally, const HaTableName *first);

/* Returns a text such as "DDL; shop.orders: 3 deleted in database sales", or an empty one. */
extern HaPath ha_commit_tally_describe(const HaCommitTally *tally, const HaCommitTables *tables, bool names_catalogs);

/* These add texts such as "shop.orders: 3 deleted" and "app/psql". */
extern void ha_commit_tally_add_table(HaText *text, const HaTableTally *table);
extern void ha_commit_tally_add_author(HaText *text, const HaAuthor *author);

/* Adds the tables of the last commit that nearly have this name to a list; see ha_drop_search_add_candidate(). */
extern void ha_commit_tally_note_similar(const HaCommitTally *tally, const char *text, HaPath *list);

/* Frees the tally. Returns false if it has run out of memory. */
extern bool ha_commit_tally_close(HaCommitTally *tally, HaFault *fault);

#endif
