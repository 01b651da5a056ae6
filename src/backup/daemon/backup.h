/*
 * backup.h: the backup server (docs/backup.md).
 *
 * It is no member, and pulls: the cluster knows its slot and its reports, and nothing of its directory. It is three
 * processes, so that none of their waits holds up another one:
 *
 *	the receiver	follows the leader with pg_receivewal, and starts the other two		receive.c, wal.c
 *	the scheduler	takes backups, runs drills, removes what has expired				schedule.c, take.c
 *	the reporter	writes the catalog to the leader, and gives WAL to standbys			report.c, give.c
 *
 * With pgBackRest as the engine nothing is received, and a fourth process lists its repository (lister.c).
 * After a major upgrade, all but the first start anew in another generation of the repository (upgrade.c).
 *
 * Any of them may be killed at any moment: what counts is on disk, under its final name only when it is whole.
 */
#ifndef HA_BACKUP_DAEMON_BACKUP_H
#define HA_BACKUP_DAEMON_BACKUP_H

#include "backup/drill.h"
#include "backup/pgbackrest/attach.h"

/* NULL = not given. */
typedef struct HaBackupOrder
{
	const char *directory;
	const char *key_file;
	const char *programs;
	char join_host[HA_HOST_SIZE]; /* empty = not given */
	uint16_t join_port;

	const char *at; /* a moment of the schedule, for ha_moment_parse_weekly() */
	HaUs full_every_us;
	HaUs incremental_every_us;
	HaUs drill_every_us; /* 0 = never */
	HaUs keep_us;
	HaUs report_every_us;
	long max_rate_mb; /* a second; 0 = no limit, but on the leader */

	bool compress;				/* on the wire */
	const char *builtin_option; /* one that was given, and that pgBackRest would ignore */
	HaStanzaOptions stanza;

	const char *drill_directory;
	const char *preload;
	const char *restore_command; /* reads the cluster's own archive */
} HaBackupOrder;

/* This function makes the checks with which ha_backup_run() begins. The process must end afterwards. */
extern bool ha_backup_check(const HaBackupOrder *order, HaTeller teller, HaFault *fault);

/* Until this process is told to end. False when it can't begin. */
extern bool ha_backup_run(const HaBackupOrder *order, HaTeller teller, HaFault *fault);

/* Takes its slot and its rows out of the cluster. The repository stays as it is. */
extern bool ha_backup_remove(const HaBackupOrder *order, HaTeller teller, HaFault *fault);

#endif
