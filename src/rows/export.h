/*
 * export.h: turns the changes of some commits into a script for psql that undoes them, or does them again.
 *
 * A stopped data directory that has replayed the changes is started as a standby that nobody can connect to. Such a
 * server writes no WAL and removes no row version. The export worker reads the old and the new versions from its pages,
 * and rebuilds from the WAL those that were removed earlier.
 *
 * For an undo, the directory has not replayed the last commit record. So it has the definitions from before that
 * commit.
 */
#ifndef HA_ROWS_EXPORT_H
#define HA_ROWS_EXPORT_H

#include "common/cell.h"
#include "common/path.h"
#include "rows/changes.h"

#define HA_EXPORT_TOO_LONG "the export took too long"

typedef struct HaExport
{
	const char *programs;
	int major;
	const char *data;
	HaPath work;		 /* This absolute directory exists, and has the changes. The caller removes it. */
	HaPath wal;			 /* This absolute directory has the WAL files. */
	HaLsn replayed;		 /* The worker begins when the server has replayed up to here. */
	const char *preload; /* This names further libraries, or is NULL. */
	const HaCell *cell;	 /* This is NULL if the server is not confined. */
	HaUs deadline_us;	 /* This is 0 if there is none. */
	HaRowsDirection direction;
	const HaChanges *changes;
	const char *name;  /* The loader knows by this name whether it has loaded the script before. */
	const char *title; /* These lines begin the summary. */

	/* Printing sets these. */
	unsigned table_count;
	char brief[256];
	HaFault failure; /* This is the first error, if the rows of a database are missing. */
} HaExport;

/* Runs the server until the worker has been in every database. The data directory ends as a stopped standby. */
extern bool ha_export_run(const HaExport *export, HaFault *fault);

/* Tells whether the worker has finished in every database. */
extern bool ha_export_is_finished(const HaExport *export);

/* After the run of an undo: fails if a commit cannot be reversed as a whole, or if a database has failed. */
[[nodiscard]] extern bool ha_export_check_undo(const HaExport *export, HaFault *fault);

/* Prints the script, and tells the lines of its summary. A database that has failed is named in the summary. */
extern bool ha_export_print(HaExport *export, FILE *out, HaTeller teller, HaFault *fault);

/* Prints the psql commands that connect to the database, whose name is given as its bytes, and set the encoding. */
extern void ha_export_print_connect(FILE *out, const char *database, const char *encoding);

/* This is scripts/run_as.sql, for every file that runs statements as the owner of a table. */
extern const char ha_export_run_as_sql[];

#endif
