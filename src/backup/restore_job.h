/*
 * restore_job.h: the steps of a restore: a data directory, a new cluster, or one table, as they were at some moment,
 * or the SQL that undoes transactions.
 *
 * It says what it will do before it writes anything. It never writes to a directory that is not empty.
 */
#ifndef HA_BACKUP_RESTORE_JOB_H
#define HA_BACKUP_RESTORE_JOB_H

#include "backup/pgbackrest/attach.h"
#include "backup/restore_cluster.h"
#include "backup/restore_volumes.h"
#include "backup/undo.h"
#include "common/option_list.h"

typedef struct HaRestoreJob
{
	/* The command line gives these. */
	const char *directory;
	const char *to;
	const char *data;
	const char *tablespaces;
	const char *wal;
	const char *table;
	const char *undo_position;
	const char *database;
	const char *programs;
	const char *aside;
	const char *system_id;
	HaOptionList locations;
	bool as_cluster;
	bool before_drop;
	bool recover_cluster;
	bool dry_run;
	HaStanzaOptions stanza;
	bool sends_archive;
	bool prints_sql; /* The restored copy is removed afterwards. */
	HaRestoreCluster cluster;

	HaRepository repository;
	HaRestore restore;
	HaTableDrop drop;
	HaUndo undo;
	HaSubset subset;
	int scratch_lock;
	HaPath temporary_repository;
	HaRestoreLinks links;
	bool needs_create; /* The data is restored, but the command has failed before create. */
} HaRestoreJob;

/* This function does everything up to the creation of a cluster. After a failure, the caller undoes cluster.vacated. */
extern bool ha_restore_job_run(HaRestoreJob *job, HaTarget *target, HaFault *fault);

#endif
