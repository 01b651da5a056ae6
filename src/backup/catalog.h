/*
 * catalog.h: what a repository holds: backups, the windows of time that can be restored, drills.
 *
 * It is read from the files each time, and needs neither the cluster nor the backup server. A backup is "good" only
 * while its folder is there, it has passed pg_verifybackup, so have its parents, and it lies on the cluster's history.
 */
#ifndef HA_BACKUP_CATALOG_H
#define HA_BACKUP_CATALOG_H

#include "backup/wal_folder.h"

#define HA_BACKUP_ID_SIZE 40
#define HA_BACKUP_FIRST_RECORD "pg_wal/first_record" /* in a backup: the bytes of its timeline's HaFirstRecord */

typedef enum HaBackupState
{
	HA_BACKUP_COPYING,
	HA_BACKUP_WAITING, /* for the WAL up to its end */
	HA_BACKUP_CHECKING,
	HA_BACKUP_FAILED,
	/* From here on it has a folder */
	HA_BACKUP_DAMAGED,
	HA_BACKUP_BEHIND_FORK,
	HA_BACKUP_UNCHECKED, /* nothing is noted of it */
	HA_BACKUP_GOOD
} HaBackupState;

typedef struct HaBackup
{
	char id[HA_BACKUP_ID_SIZE];

	/* Noted */
	HaBackupState state;
	char reason[1024];
	char source[HA_NAME_SIZE];
	bool incremental;
	int64_t started_us; /* by the backup server's clock */
	int64_t ended_us;	/* by the cluster's: it contains no later commit */
	int64_t checked_us;
	HaUs took_us;
	HaUs copy_us;
	HaUs verify_us;
	char bad_pages[512];	 /* where the source had wrong checksums; empty = nowhere */
	uint64_t restored_bytes; /* 0 = the sum of its chain */
	uint64_t size_bytes;
	char tablespaces[40]; /* a digest of their list */

	/* Derived */
	int parent; /* index; -1 = none */
	HaLsn parent_lsn;
	char prior[HA_BACKUP_ID_SIZE]; /* how pgBackRest names the parent */
	HaLsn start_lsn;
	HaLsn end_lsn;
	HaTli start_tli;
	HaTli tli;				/* of its end */
	int64_t proven_us;		/* the last drill that passed; 0 = none */
	bool has_damaged_files; /* in a stanza: its own, or those of a parent; missing WAL does not count */
	bool away;				/* only its note is there */
	const char *doubt;		/* why its last drill has failed, in the catalog; NULL = it has not */
} HaBackup;

typedef struct HaCatalog
{
	const HaRepository *repository;
	HaWalFolder wal;
	int count;
	HaBackup *backup; /* by their ends in the WAL; those without a folder first */
	json_t *drills;	  /* their notes, the oldest first */
	bool sound_only;  /* plans pass over backups with bad pages */
	bool strict;	  /* a gap ends a window even if the missing file may still be on its way */
	json_t *listing;  /* of its stanza; NULL = it has none */
} HaCatalog;

/* To be closed in either case. */
extern bool ha_catalog_open(HaCatalog *catalog, const HaRepository *repository, HaFault *fault);
extern void ha_catalog_close(HaCatalog *catalog);

static inline bool
ha_backup_is_usable(const HaBackup *backup)
{
	return backup->state >= HA_BACKUP_UNCHECKED;
}

/* The newest usable backup, or full one; NULL = none. */
extern const HaBackup *ha_catalog_newest(const HaCatalog *catalog, bool full);

/* The index of a backup that has data; -1 = none. */
extern int ha_catalog_find(const HaCatalog *catalog, const char *id);

/* Takes it, and those that build on it, for damaged as long as the catalog is open. */
extern void ha_catalog_distrust(HaCatalog *catalog, const HaBackup *backup);

/* Sets positions, kind and parent_lsn from the files in base/FOLDER. */
extern bool ha_backup_read(const HaRepository *repository, const char *folder, HaBackup *backup, HaFault *fault);

/* Completes a backup from its entry in the listing of a stanza. */
extern void ha_pgbackrest_read_backup(const json_t *entry, HaBackup *backup);

/* Is it on this history? */
extern bool
ha_backup_is_on(const HaRepository *repository, const char *folder, const HaBackup *backup, const HaWalFolder *wal);

/* From now on it is on none. */
extern bool ha_backup_note_discarded(const HaRepository *repository, const HaBackup *backup, HaFault *fault);

extern bool ha_backup_write_note(const HaRepository *repository, const HaBackup *backup, HaFault *fault);

/* This writes the note after a check, and its fault names what the check has found. */
[[nodiscard]] extern bool
ha_backup_write_verdict(const HaRepository *repository, const HaBackup *backup, HaFault *fault);

/* From now on windows end where this segment can't be read. */
extern void ha_catalog_note_damage(const HaRepository *repository, HaLsn segment);

/* The time of the last commit before a position, if there is one in the last few segments; else 0. */
extern int64_t ha_catalog_commit_before(const HaWalFolder *wal, HaLsn lsn);

/* Is the first segment that the newest backup lacks one that the leader has not reported as archived yet? */
extern bool ha_catalog_awaits_wal(const HaCatalog *catalog);

/* ---- As data, with the columns of the views haops.backups and haops.restore_windows. The caller's ---- */

extern json_t *ha_backup_row(const HaBackup *backup, const char *parent);

/* These rows are the catalog's backups. */
extern void ha_catalog_add_own_rows(const HaCatalog *catalog, json_t *rows);

/* These rows name the other repositories that get no backups. They start at started_us, or for 0 at the attempt. */
extern void ha_catalog_add_failure_rows(const HaCatalog *catalog, int64_t started_us, json_t *rows);

/* This function returns both kinds of rows, and rows that point to the stanza's other backups. */
extern json_t *ha_catalog_backups(const HaCatalog *catalog);
extern json_t *ha_catalog_windows(const HaCatalog *catalog);

/* Never from a stored listing. `passing` says if a window ends only because WAL cannot be read now, or is emptied. */
extern json_t *ha_catalog_read_windows(const HaCatalog *catalog, HaFault *passing);

#endif
