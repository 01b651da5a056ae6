/*
 * retention.h: when a backup is due, and which chain of backups may go. Pure; times are microseconds since 1970.
 */
#ifndef HA_BACKUP_PURE_RETENTION_H
#define HA_BACKUP_PURE_RETENTION_H

#include "common/pure/types.h"

/* What a failover has left behind a fork, WAL or a backup, is kept at least so long. */
#define HA_RETENTION_ASIDE_US (30 * HA_DAY_US)

/* A full backup with the incremental ones that build on it. */
typedef struct HaBackupChain
{
	int64_t started_us; /* of the full one, by the backup server's clock */
	int64_t ended_us;	/* by the cluster's */
	bool usable;
	bool behind_fork;
	bool proven;	 /* a drill of one of its backups has passed */
	bool last_sound; /* the newest one without damaged pages: it stays */
} HaBackupChain;

/*
 * The oldest chain that may go, -1 = none; `chain` is ordered by position in the WAL. Every moment of the last keep_us
 * stays restorable, two usable chains stay, and so does the newest proven one. A chain is as old as both clocks say:
 * ours by now_us, the cluster's by the newest chain. So one clock that is wrong, or lies, removes nothing.
 */
extern int ha_retention_choose(const HaBackupChain *chain, int count, int64_t keep_us, int64_t now_us);

/*
 * When work is due that was last begun at last_us (0 = never): at the next of the moments anchor_us + n * every_us.
 * What was begun in the future, by a clock that has been set right since, is due now.
 */
extern int64_t ha_retention_due_us(int64_t last_us, int64_t anchor_us, int64_t every_us, int64_t now_us);

#endif
