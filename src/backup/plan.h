/*
 * plan.h: from which backup, and up to which record, a target is restored.
 *
 * All WAL that will be replayed is read and checked first. So a hole or a damaged file is told before anything is
 * copied, and the position at which the recovery must end is known without asking PostgreSQL.
 */
#ifndef HA_BACKUP_PLAN_H
#define HA_BACKUP_PLAN_H

#include "backup/catalog.h"

#define HA_PLAN_TABLESPACES_MAX 8

typedef enum HaTargetKind
{
	HA_TARGET_LATEST,
	HA_TARGET_TIME, /* up to the last commit before the first one that is later */
	HA_TARGET_LSN,	/* all records that end at it or before */
	HA_TARGET_NAME	/* the newest restore point, or the end of the backup with this name */
} HaTargetKind;

typedef struct HaTarget
{
	HaTargetKind kind;
	const char *text; /* as it was given */
	int64_t wall_us;
	HaLsn lsn;
	HaLsn replays_from; /* If this is not 0, a backup that starts later does not count. */
} HaTarget;

typedef struct HaPlan
{
	const HaCatalog *catalog;
	const HaBackup *backup;	 /* also after a failure, unless none was chosen */
	const HaBackup *damaged; /* after a failure, also of the restore: the backup to blame; NULL = none */
	bool own_only;			 /* the target is the end of the backup */
	HaWalFolder own;		 /* its pg_wal */
	HaLsn last_lsn;			 /* start of the last record that is replayed */
	HaLsn expected_lsn;		 /* its end */
	int64_t commit_us;		 /* of the last commit up to there; 0 = none since the backup began */
	HaLsn next_commit_lsn;	 /* The first commit after a target time starts here; UINT64_MAX if there is none. */
	bool past_end;			 /* no commit follows the target time */
	int tablespace_count;	 /* that are created on the way */
	char tablespace[HA_PLAN_TABLESPACES_MAX][HA_WAL_NAME_SIZE];
	char *settings;		/* HA_LEDGER_FILE at the target; NULL = as in the backup */
	char *saved_config; /* This is HA_SAVED_FILE at the target, or NULL if that is as in the backup. */
} HaPlan;

/* The text must outlive the target. */
extern bool ha_target_parse(const char *text, HaTarget *target, HaFault *fault);

/*
 * The fault lasts when the repository is damaged or has a hole on the way. To be closed in either case; the catalog
 * must outlive it.
 */
extern bool ha_plan_make(HaPlan *plan, const HaCatalog *catalog, const HaTarget *target, HaFault *fault);
extern void ha_plan_close(HaPlan *plan);

/* Beyond this position, which is after `from`, no commit was made before that time, whatever the leader's clock said.
 */
extern HaLsn ha_plan_horizon(const HaCatalog *catalog, HaLsn from, int64_t wall_us);

/* How WAL is read for it. */
extern HaScan ha_plan_scan(const HaPlan *plan);

/* Runs a scan, whose WAL is filled in here, from a position at or after the start of the backup. */
extern bool ha_plan_read(const HaCatalog *catalog, const HaBackup *backup, HaScan scan, HaLsn from, HaFault *fault);

/* Bytes of the backup and of those on which it builds. */
extern uint64_t ha_plan_bytes(const HaPlan *plan);

#endif
