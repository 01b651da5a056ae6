/*
 * parts.h: what the processes of the backup server share; for nobody else.
 */
#ifndef HA_BACKUP_DAEMON_PARTS_H
#define HA_BACKUP_DAEMON_PARTS_H

#include <stdatomic.h>

#include "backup/daemon/backup.h"
#include "backup/catalog.h"
#include "common/moment.h"
#include "pgtools/login.h"
#include "pgtools/pgconn.h"
#include "backup/pure/retention.h"

#define HA_BACKUP_ASK_US (10 * HA_SECOND_US)
/* Without the locations, which can differ among the members. */
#define HA_BACKUP_DIGEST_SQL "(SELECT md5(string_agg(oid::text, '' ORDER BY oid)) FROM pg_tablespace)"

#define HA_BACKUP_IDENTITY_SQL "system_identifier, current_setting('pg_haops.cluster_id', true)"

typedef struct HaBackupMember
{
	char host[HA_HOST_SIZE];
	uint16_t port; /* 0 = nobody */
} HaBackupMember;

typedef enum HaReceiverState
{
	HA_RECEIVER_ASKING,
	HA_RECEIVER_RECEIVING,
	HA_RECEIVER_FULL,
	HA_RECEIVER_FOREIGN
} HaReceiverState;

/* What haops.backup_now() can ask for. */
#define HA_REQUEST_FULL 1u
#define HA_REQUEST_INCREMENTAL 2u
#define HA_REQUEST_DRILL 4u

/* In shared memory. Each part has one writer, and no lock: what is read half written fails once, or is shown once. */
typedef struct HaBackupBoard
{
	/* By the receiver */
	HaReceiverState state;
	int64_t since_us;
	char reason[1024];
	HaBackupMember leader;
	HaTli leader_tli;
	HaLsn leader_lsn;
	HaLsn received_lsn;

	/* By the reporter */
	HaBackupMember member[HA_MEMBERS_MAX];
	char database[64]; /* that has the extension */
	char tablespaces[40];
	bool summarizes;
	HaTli recovered_tli;  /* The cluster was recovered from a backup on this timeline; 0 = it was not. */
	atomic_uint requests; /* the scheduler takes them */

	/* By the scheduler */
	int64_t next_backup_us;
	int64_t next_drill_us;
	bool forbids_expiry;	 /* The next backup may be worse than one that pgBackRest would expire for it. */
	bool has_one_sound_full; /* A full backup could expire that one before it is known to be sound itself. */

	atomic_uint changes; /* goes up when something is worth a report */
} HaBackupBoard;

typedef struct HaBackupServer
{
	const HaBackupOrder *order;
	HaRepository repository;
	HaPath given_key_file;
	HaPath key_file; /* This is the given file, or its copy (next_key.c). */
	HaBackupBoard *board;
} HaBackupServer;

typedef struct HaConninfo
{
	char text[HA_LOGIN_CONNINFO_SIZE];
} HaConninfo;

/* From the last moment of the schedule before last_us on, so that it stays at its hour when summer time ends. */
static inline int64_t
ha_backup_due_us(const HaBackupOrder *order, int64_t last_us, HaUs every_us, int64_t now_us)
{
	int64_t anchor_us = 0;

	ha_moment_parse_weekly(order->at, last_us, &anchor_us);
	return ha_retention_due_us(last_us, anchor_us, every_us, now_us);
}

/* ---- cluster.c ---- */

/* `database` NULL: the one that has the extension. */
extern HaConninfo ha_backup_conninfo(const HaBackupServer *server, HaBackupMember member, const char *database);

/* Queries to this target fail for a member that is nobody. */
extern HaPgTarget ha_backup_target(const HaBackupServer *server, HaBackupMember member, const char *database);

/* These functions return 0, or nobody, for a value that is missing or malformed. */
extern HaLsn ha_backup_lsn_of(const char *text);
extern HaBackupMember ha_backup_member_of(const char *address);

/*
 * The result must begin with HA_BACKUP_IDENTITY_SQL. A cluster that was restored from these backups is another one,
 * unless --recover-cluster has put it in the place of ours.
 */
extern bool ha_backup_is_ours(const HaBackupServer *server, const PGresult *result);

extern bool ha_backup_is_same_cluster(const HaBackupServer *server, const char *cluster_id);

/* This function tells from the same columns whether the server is of this cluster, but of another generation. */
extern bool ha_backup_is_other_generation(const HaBackupServer *server, const PGresult *result);

/* This function asks a member the same, and returns false if it does not answer. */
extern bool ha_backup_runs_other_generation(const HaBackupServer *server, HaBackupMember member);

/* This function asks a member for the fields of `identity` that a repository's file `cluster` holds. */
extern bool
ha_backup_identify(const HaBackupServer *server, HaBackupMember member, HaRepository *identity, HaFault *fault);

/* Asks a member for the members and what else the board knows of the cluster, and notes them in the repository. */
extern bool ha_backup_learn(const HaBackupServer *server, HaBackupMember member, HaFault *fault);

/* Notes that, and where the key is, which no drill may read; puts what was noted on the board. */
extern void ha_backup_note_cluster(const HaBackupServer *server);
extern void ha_backup_recall(const HaBackupServer *server);

/* Logs a fault, unless it is the one in `last`; NULL forgets that. */
extern void ha_backup_complain(const HaBackupServer *server, HaFault *last, const HaFault *fault);

/* ---- upgrade.c ---- */

/* This function looks for the programs of the open generation. The fault says what to install. */
extern bool ha_backup_search_programs(const HaBackupServer *server, char programs[PATH_MAX], HaFault *fault);

/* This function returns the later major versions whose programs are installed, as an array that is the caller's. */
extern json_t *ha_backup_later_versions(const HaBackupServer *server);

/* This function tells whether the repository or one of the members has seen a major upgrade. */
extern bool ha_backup_is_upgraded(const HaBackupServer *server, HaBackupMember join);

/* This function makes the generation of that leader the current one. No other process of the server may run. */
extern bool ha_backup_change_generation(HaBackupServer *server, HaBackupMember leader, HaFault *fault);

/* ---- wal.c ---- */

/* The text of the leader's history file, valid until the next call, and its line. NULL with a fault. */
extern const char *
ha_backup_fetch_history(const HaBackupServer *server, HaBackupMember leader, HaTli tli, HaLine *line, HaFault *fault);

/* Makes wal/ fit the history of the leader's timeline, and stores that. No receiver may run. */
extern bool ha_backup_follow_line(const HaBackupServer *server, HaBackupMember leader, HaTli tli, HaFault *fault);

/* Removes what can keep a receiver from beginning: a slot that is missing, lost or held; WAL that is gone. */
extern bool ha_backup_mend(const HaBackupServer *server, HaBackupMember leader, HaFault *fault);

/* ---- partial.c ---- */

/* Before a receiver begins. Returns where the WAL ends that was saved; 0 = none was. */
extern HaLsn ha_backup_save_partial(const HaRepository *repository);

/* When the receiver has passed that position, or has ended. */
extern void ha_backup_check_partial(const HaRepository *repository);

/* ---- take.c: the source ---- */

typedef struct HaBackupSource
{
	char name[HA_NAME_SIZE];
	HaBackupMember member;
	bool leads;
	char tried[HA_MEMBERS_MAX * (HA_NAME_SIZE + 1) + 2]; /* by the caller: ",n1,n2," */
} HaBackupSource;

extern bool ha_backup_choose_source(const HaBackupServer *server, HaBackupSource *source, HaFault *fault);

/* Until it has replayed what the leader has now; if `fresh`, with a new checkpoint. */
extern bool
ha_backup_await_source(const HaBackupServer *server, const HaBackupSource *source, bool fresh, HaFault *fault);

/* ---- urgency.c ---- */

/* Why a full backup cannot wait for its turn. */
typedef struct HaUrgency
{
	const char *code; /* stored in the notes */
	const char *text;
} HaUrgency;

/* NULL = it can wait. */
extern const HaUrgency *ha_backup_urgency(const HaBackupServer *server, const HaCatalog *catalog);

/* A full backup for one urgency, in the present state of the cluster. The key is empty without an urgency. */
typedef struct HaRemedy
{
	char key[80];
} HaRemedy;

extern HaRemedy ha_backup_remedy_for(const HaBackupServer *server, const HaUrgency *urgency);

/* Notes that it has been tried. That is forgotten when nothing is urgent any more. */
extern void ha_backup_note_remedy(const HaBackupServer *server, const HaRemedy *remedy);
extern void ha_backup_forget_remedies(const HaBackupServer *server, const HaCatalog *catalog);

/* When it was last tried; 0 = not since the urgency began. */
extern int64_t ha_backup_remedied_us(const HaBackupServer *server, const HaRemedy *remedy);

/* ---- pgbackrest_backup.c ---- */

/* This function has pgBackRest take one backup into `repository`, from the leader if its standby is of no use. */
extern bool ha_backup_run_pgbackrest(const HaBackupServer *server, const HaRepository *repository, bool incremental,
									 HaFault *fault);

/* ---- other_repositories.c ---- */

/* The scheduler calls this function in each turn. It visits at most one repository, and returns whether it did. */
extern bool ha_backup_serve_other_repositories(const HaBackupServer *server);

/* ---- expire.c ---- */

/* At most one chain, and the WAL that no backup needs. The caller holds HA_LOCK_REMOVE. */
extern void ha_backup_expire(HaCatalog *catalog, HaUs keep_us);

/* This function expires the other generations, as if their backups came before those of the current one. */
extern void ha_backup_expire_generations(const HaCatalog *current, HaUs keep_us);

/* Old notes of drills, and of backups that failed. */
extern void ha_backup_expire_notes(const HaCatalog *catalog);

/* Folders of backups that were being made or removed. Of the scheduler. */
extern void ha_backup_remove_leftovers(const HaRepository *repository);

/* ---- The processes, and their parts ---- */

/*
 * Calls `turn` now and then. Returns when it is interrupted, when missing programs have been installed, or when another
 * generation leads. The result is that leader, or nobody.
 */
extern HaBackupMember ha_backup_receive(const HaBackupServer *server, void (*turn)(const HaBackupServer *server));
extern void ha_backup_schedule(const HaBackupServer *server);
extern void ha_backup_report(const HaBackupServer *server);

/* next_key.c: the reporter sends the public key, and looks for the next key file while it reaches no leader. */
extern json_t *ha_backup_public_key(const HaBackupServer *server);
extern void ha_backup_fetch_next_key(const HaBackupServer *server);
[[nodiscard]] extern bool ha_backup_place_key(HaBackupServer *server, HaFault *fault);
extern void ha_backup_list(const HaBackupServer *server);

/* Of the reporter, with a stanza: notes how far the leader has archived. */
extern bool ha_backup_follow_archive(const HaBackupServer *server, HaFault *fault);

/*
 * A full backup, or one that builds on `parent` if that can be done. `fresh`: it needs no WAL from before now, at the
 * price of a checkpoint on the leader. Notes and logs how it went.
 */
extern bool ha_backup_take(const HaBackupServer *server, const HaBackup *parent, bool fresh);

/* Has WAL sealed that a standby may come to lack, and gives it to those that do. Returns how soon to do so again. */
extern HaUs ha_backup_give(const HaBackupServer *server);

/* Reads a file of the cluster's own archive, and adds what came of it to the report. */
extern void ha_backup_watch_archive(const HaBackupServer *server, const HaWalFolder *wal, json_t *row);

#endif
