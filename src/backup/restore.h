/*
 * restore.h: makes a data directory by a plan: copies, verifies, recovers, and compares where the recovery has ended.
 *
 * What is restored is whatever the cluster's superusers have made of it. So its server runs in a cell (common/cell.h),
 * under a configuration of its own: it loads no library, reaches nobody, and can't write to the repository.
 */
#ifndef HA_BACKUP_RESTORE_H
#define HA_BACKUP_RESTORE_H

#include "backup/drop_tracker.h"
#include "backup/plan.h"
#include "backup/subset.h"
#include "common/task.h"
#include "settings/saved.h"

#define HA_RESTORE_WORK "pgsql_tmp.restore" /* in the data directory, until it is ready */
#define HA_RESTORE_AUTO_CONF "postgresql.auto.conf"

typedef enum HaRestoreUse
{
	HA_RESTORE_COPY,		/* The server stands alone, and the cluster may still run. */
	HA_RESTORE_NEW_CLUSTER, /* Such a copy becomes the first member of another cluster. */
	HA_RESTORE_LOST_CLUSTER /* The server takes the place of a lost cluster, with its archive and hooks. */
} HaRestoreUse;

typedef struct HaRestore
{
	HaPlan *plan;
	HaPath data;				  /* absolute; empty, and ours */
	HaPath tablespaces;			  /* absolute; missing or empty. Each one gets a folder in it */
	const char *preload;		  /* libraries that have WAL of their own; may be NULL */
	const char *const *locations; /* where replay may create tablespaces; ends with NULL */
	bool quiet;					  /* no progress is told */
	HaUs limit_us;				  /* for each phase; 0 = none */
	HaRestoreUse use;
	const char *config;	 /* This directory gets the configuration files; NULL means the data directory. */
	bool keeps_wal;		 /* HA_RESTORE_WORK gets all WAL since the start of the backup. */
	bool takes_files;	 /* The repository is a temporary copy, so the backup's files are linked, and then changed. */
	bool is_thrown_away; /* Nothing of the copy has to reach the disk. */
	HaSubset *subset;	 /* This is NULL if all files are restored; see subset.h. */

	const char *const *pgbackrest_options; /* These end with NULL, and say whether it is a delta; NULL = none. */

	HaSaved saved; /* ha_restore_finish() sets this. */
	bool confined;
	HaPath key_file; /* the backup server's, if it is known */
	HaUs copy_us;	 /* verifying goes on beside it */
	HaUs verify_us;
	HaUs recover_us;
	HaLsn reached_lsn;
	unsigned max_prepared; /* of the backup */
	HaUs heap_us;		   /* of a drill's search for lost pages */
	int unindexed;		   /* tables in which that search cannot be complete */
	int questions;		   /* of the operator's own, that a drill has asked */

	HaTask server;
	uint64_t role;		  /* ends the names of our roles in it */
	int client_exit_code; /* of the last one */
} HaRestore;

/*
 * Checks the locales, libraries and extensions of a saved configuration. What would keep the server from starting is an
 * error if it `must_start`, and otherwise a warning. `options` are the words that create will get.
 */
extern bool ha_restore_check_machine(const HaSaved *saved, const char *programs, bool must_start, const char *options,
									 HaTeller teller, HaFault *fault);

/* A lasting fault: the backup or its WAL does not give what the plan says. The caller removes what is left. */
extern bool ha_restore_run(HaRestore *restore, HaFault *fault);

/* This is its first step: the checked files of the backup, without a signal file, and writable. */
extern bool ha_restore_copy(HaRestore *restore, HaFault *fault);

/* After ha_restore_run(): makes it a directory in which a server of its own can be started. */
extern bool ha_restore_finish(HaRestore *restore, HaFault *fault);

/* ---- Or, of a copy that will be thrown away: asking it ---- */

/* Before ha_restore_run(): chooses what an attempt leaves out. Returns false if the whole server is to be restored. */
extern bool ha_restore_plan_subset(const HaRestore *restore, HaSubset *subset);

/* This function is called before any row is read. It does nothing without a subset. */
[[nodiscard]] extern bool ha_restore_remove_holes(const HaRestore *restore, HaFault *fault);

/* Starts its server, with a superuser of ours. To be closed in either case. */
extern bool ha_restore_open(HaRestore *restore, HaFault *fault);
extern void ha_restore_close(HaRestore *restore);

/* This is true if the recovered server, which is stopped, has an enabled subscription, or does not say. */
extern bool ha_restore_may_subscribe(const HaRestore *restore);

typedef struct HaQuestion
{
	const char *database;
	bool by_reader; /* who can read all tables, and nothing else: it may run code of anybody who owns one */
	bool read_only;
	bool users_path;		 /* the search_path is the database's, and not pg_catalog alone */
	bool users_formats;		 /* so are DateStyle and IntervalStyle, in which output may be ambiguous */
	const char *const *argv; /* a client program of PostgreSQL's; NULL = psql */
	const char *script;		 /* for psql */
	const char *variable;	 /* NAME=VALUE, for psql; may be NULL */
} HaQuestion;

/* `output` as for ha_task_begin(). A lasting fault: the program has run, and failed. */
extern bool ha_restore_client(HaRestore *restore, const HaQuestion *question, int output, HaFault *fault);

/* Its output, without the last line's end; to be freed. NULL with a fault. */
extern char *ha_restore_ask(HaRestore *restore, const HaQuestion *question, HaFault *fault);

typedef void (*HaAnswerTaker)(HaRestore *restore, const char *database, const char *answer);

/* Asks in each database of such a list as below, two at a time, until one fails. `take` may be NULL. */
[[nodiscard]] extern bool
ha_restore_ask_each(HaRestore *restore, HaQuestion question, const char *all, HaAnswerTaker take, HaFault *fault);

/* Each name ends with a zero byte, and an empty name ends the list. The list is to be freed, and NULL with a fault. */
extern char *ha_restore_list_databases(HaRestore *restore, HaFault *fault);

/*
 * restore_table.c: opens it, and prints SQL that makes TABLE_restored. `database` NULL: the one that has the table.
 * If `drop` is not NULL, the SQL puts the table itself back. A drop without a table_oid is looked up by name.
 */
extern bool ha_restore_print_table(HaRestore *restore, const char *table, const char *database, const HaTableDrop *drop,
								   HaFault *fault);

/*
 * Locks and empties the repository's scratch directory, and names a data directory in it. Returns the lock, or -1 with
 * a fault. Closing empties the directory again, and does nothing for -1.
 */
extern int ha_restore_scratch_open(const HaRepository *repository, HaPath *data, HaFault *fault);
extern void ha_restore_scratch_close(const HaRepository *repository, int lock);

/* ---- Shared by the files of a restore ---- */

/* Prints the script that undoes the drop. `database` is the name that the drop's database has in the open server. */
extern bool ha_restore_print_dropped(HaRestore *restore, const char *database, const HaTableDrop *drop, HaFault *fault);

/* The files of the plan's backup, checked, without recovery settings. */
extern bool ha_pgbackrest_restore(HaRestore *restore, HaFault *fault);

/* Copies and checks the files of restore->subset, and makes its holes. Each engine lists and copies in its own way. */
[[nodiscard]] extern bool ha_restore_copy_subset(HaRestore *restore, HaFault *fault);
[[nodiscard]] extern bool ha_restore_list_own(const HaRestore *restore, HaSubset *subset);
[[nodiscard]] extern bool ha_restore_copy_own_subset(HaRestore *restore, HaFault *fault);
[[nodiscard]] extern bool ha_restore_list_pgbackrest(const HaRestore *restore, HaSubset *subset);
[[nodiscard]] extern bool ha_restore_copy_pgbackrest_subset(HaRestore *restore, HaFault *fault);

/* `folder` has the plan's backup and its parents under their names. `output` is the data directory, or lies in it. */
extern void ha_restore_begin_combining(const HaRestore *restore, const char *folder, const char *output, HaTask *task);

/* Reports how far the copy is, judging by the free space of its disk before the copy and now. */
extern void ha_restore_tell_copy(const HaRestore *restore, uint64_t space_before);

/* Returns true with a fault if a phase must end: the program is interrupted, or has used up its time or its disk. */
extern bool ha_restore_is_over(const HaRestore *restore, HaUs began_us, HaFault *fault);

/* Waits for a task, within the limit of a phase that began at began_us. False with a passing fault: it was stopped. */
extern bool ha_restore_await(const HaRestore *restore, HaTask *task, HaUs began_us, HaFault *fault);

/* Returns the cell in which its server runs if restore->confined. */
extern HaCell ha_restore_cell(const HaRestore *restore);

/* Starts the server, waits until it has ended its recovery, and stops it. */
extern bool ha_restore_recover(HaRestore *restore, HaFault *fault);

#endif
