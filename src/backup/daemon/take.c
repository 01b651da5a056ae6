/*
 * take.c: one backup: copying -> waiting -> checking -> good. It gets its name only then.
 *
 * The source is a standby if there is one. It is watched meanwhile: pg_basebackup would go on to its end with a standby
 * that was promoted, and fail only then.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "backup/generation.h"
#include "backup/verify.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "common/process.h"
#include "common/pure/foreign_message.h"
#include "pgtools/pgconn.h"
#include "backup/pgbackrest/pgbackrest.h"

#define TRIES 3
#define TURN_US (50 * HA_US_PER_MS)
#define WATCH_EVERY_US (500 * HA_US_PER_MS)
#define SILENT_US (60 * HA_SECOND_US)
#define STUCK_US (3600 * HA_SECOND_US) /* its checkpoint comes before the first byte */
#define WAL_US (600 * HA_SECOND_US)
#define LAG_BYTES_MAX (UINT64_C(1) << 30)
#define LEADER_RATE_MB 32
#define RATE_MB_MAX 1024 /* pg_basebackup's */
#define ARRIVALS "pgsql_tmp.tablespaces"

typedef struct Take
{
	const HaBackupServer *server;
	const HaRepository *repository;
	const HaBackup *parent;
	bool fresh;			 /* it is to begin after a new checkpoint */
	bool plain;			 /* not compressed on its way: not asked for, the source can't, or a try has failed */
	char bad_pages[512]; /* of the last try; empty = it did not fail by checksums */
	bool accepts_bad_pages;
	HaBackup backup;
	char folder[HA_BACKUP_ID_SIZE + 8];
	HaPath path;
	int base_fd; /* It is opened before the copy, because syncfs() reports only later errors. */
	HaTask flush;

	HaBackupSource source;
	int tablespace_count;
	char oid[HA_CLONE_TABLESPACES_MAX][12];
	HaPath mapping[HA_CLONE_TABLESPACES_MAX];
} Take;

static bool
enter(Take *take, HaBackupState state, HaFault *fault)
{
	bool ok;

	take->backup.state = state;
	ok = ha_backup_write_note(take->repository, &take->backup, fault);
	take->server->board->changes++;
	return ok;
}

/* ---- Before ---- */

static bool
name_source(Take *take, HaFault *fault)
{
	bool ok = ha_backup_choose_source(take->server, &take->source, fault);

	snprintf(take->backup.source, sizeof(take->backup.source), "%s", ok ? take->source.name : "");
	return ok;
}

/* Tablespaces are put into the backup's folder, and never where the server says. */
static bool
look_at_source(Take *take, HaFault *fault)
{
	/* Each row has the same first three columns, and then a tablespace, if there is one. */
	static const char sql[] =
		"SET client_encoding = 'SQL_ASCII';" /* The paths must keep their bytes. */
		" SELECT * FROM (SELECT sum(pg_tablespace_size(oid)), " HA_BACKUP_DIGEST_SQL ","
		" (SELECT 'zstd' = ANY (enumvals) FROM pg_settings WHERE name = 'wal_compression') FROM pg_tablespace) server"
		" LEFT JOIN (SELECT oid, replace(pg_tablespace_location(oid), '=', '\\=') FROM pg_tablespace"
		" WHERE pg_tablespace_location(oid) LIKE '/%') tablespace ON true";
	uint64_t space = ha_files_space(take->repository->directory);
	PGresult *result = ha_pgconn_query(ha_backup_target(take->server, take->source.member, HA_LOGIN_DATABASE),
									   HA_SQL(sql), fault);
	uint64_t needed;

	if (result == NULL)
		return false;
	needed = strtoull(ha_pgconn_text(result, 0, 0), NULL, 10) / (take->parent != NULL ? 100 : 10) * 11 +
		ha_repository_reserve(take->repository->directory);
	snprintf(take->backup.tablespaces, sizeof(take->backup.tablespaces), "%s", ha_pgconn_text(result, 0, 1));
	take->plain = !ha_pgconn_is_true(result, 0, 2) || take->plain;
	take->tablespace_count = 0;
	for (int row = 0; row < HA_CLONE_TABLESPACES_MAX && ha_pgconn_text(result, row, 3)[0] != '\0'; row++)
	{
		char *oid = take->oid[row];

		snprintf(oid, sizeof(take->oid[0]), "%u", (unsigned) strtoul(ha_pgconn_text(result, row, 3), NULL, 10));
		take->mapping[take->tablespace_count++] = ha_path("--tablespace-mapping=%s=%s/" ARRIVALS "/%s",
														  ha_pgconn_text(result, row, 4), take->path.text, oid);
	}
	PQclear(result);
	return space >= needed || ha_repository_reserve(take->repository->directory) == 0 ||
		ha_fault_lasting(fault, NULL, "not enough disk space in the repository: %s required, %s free",
						 ha_moment_size(needed).text, ha_moment_size(space).text);
}

/* ---- Copying ---- */

static bool
source_is_well(const Take *take, const HaPgWatch *watch, HaUs quiet_us, HaFault *fault)
{
	const char *name = take->backup.source;
	HaLsn replayed = 0;

	if (ha_process_interrupted())
		return ha_fault_lasting(fault, NULL, "the backup server was stopped");
	if (ha_files_space(take->path.text) < ha_repository_reserve(take->path.text))
		return ha_fault_lasting(fault, NULL, "the repository's disk is almost full");
	if (quiet_us > (watch->answer_us == 0 ? SILENT_US : STUCK_US))
		return ha_fault(fault, NULL, "no data was received from %s for %s", name, ha_moment_length(quiet_us).text);
	if (watch->answer_us == 0 || take->source.leads)
		return true;
	if (!ha_pgdata_lsn(ha_pgconn_text(watch->answer, 0, 0), &replayed))
		return ha_fault(fault, NULL, "source standby %s was promoted during the backup", name);
	return take->server->board->leader_lsn < replayed + LAG_BYTES_MAX ||
		ha_fault(fault, NULL, "source standby %s is more than %s behind the leader", name,
				 ha_moment_size(LAG_BYTES_MAX).text);
}

/* pg_basebackup does not always say so. Returns false. */
static bool
name_promotion(const Take *take, HaFault *fault)
{
	char answer[8];

	return !take->source.leads &&
		ha_pgconn_value(ha_backup_target(take->server, take->source.member, HA_LOGIN_DATABASE),
						HA_SQL("SELECT pg_is_in_recovery()"), answer, sizeof(answer), HA_FAULT_IGNORED) &&
		answer[0] == 'f' &&
		ha_fault(fault, NULL, "source standby %s was promoted during the backup", take->backup.source);
}

/* The warning is translated, but the path in it is not. */
static void
note_bad_file(Take *take, const char *line)
{
	const char *path = strstr(line, "./");
	size_t used = strlen(take->bad_pages);
	char file[128];

	if (path != NULL && sscanf(path, "./%127[a-zA-Z0-9_./]", file) == 1 && strstr(take->bad_pages, file) == NULL)
		snprintf(take->bad_pages + used, sizeof(take->bad_pages) - used, " %s", file);
}

/* What the source has warned of, in whatever language: a configuration file that is a link is left out, for one. */
static void
tell_warnings(Take *take, FILE *output, bool bad_pages)
{
	char line[512];
	char told[4096] = ""; /* each comes twice: the files are counted first */

	rewind(output);
	while (strlen(told) + sizeof(line) < sizeof(told) && fgets(line, sizeof(line), output) != NULL)
	{
		line[strcspn(line, "\r\n")] = '\0';
		if (strchr(" 0123456789", line[0]) != NULL || ha_foreign_says(line, HA_FOREIGN_WAITS_FOR_CHECKPOINT) ||
			strstr(told, line) != NULL)
			continue;
		ha_repository_say(take->repository, "backup %s: message from %s: %s", take->backup.id, take->backup.source,
						  line);
		memcpy(told + strlen(told), line, strlen(line) + 1);
		if (bad_pages)
			note_bad_file(take, line);
	}
}

static bool
watch_copy(Take *take, HaTask *task, const HaConninfo *conninfo, HaFault *fault)
{
	HaPgWatch watch = {0};
	HaUs heard_us = task->child.began_us;
	FILE *output = task->child.pid != 0 ? fdopen(fcntl(task->output, F_DUPFD_CLOEXEC, 0), "r") : NULL;
	uint64_t said = 0;
	bool bad_pages;
	bool ok = true;

	while (ok && ha_task_runs(task, TURN_US))
	{
		uint64_t says = ha_task_listen(task);

		heard_us = says != said ? ha_clock_now().mono_us : heard_us;
		said = says;
		ha_task_flush(&take->flush, take->path.text);
		ha_pgconn_watch(&watch, conninfo->text,
						HA_SQL("SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() END"),
						WATCH_EVERY_US, HA_BACKUP_ASK_US);
		ok = source_is_well(take, &watch, ha_clock_now().mono_us - heard_us, fault);
	}
	ha_pgconn_unwatch(&watch);
	ha_task_stop(task, SIGKILL, 0);
	bad_pages = ha_foreign_says(task->end.tail, HA_FOREIGN_CHECKSUM_ERROR);
	if (bad_pages)
		snprintf(take->bad_pages, sizeof(take->bad_pages),
				 "%.400s:", ha_path("wrong checksums on %s", take->backup.source).text);
	if (output != NULL && (task->end.exit_code == 0 || bad_pages))
		tell_warnings(take, output, bad_pages);
	if (output != NULL)
		fclose(output);
	if (ok && bad_pages)
		return ha_fault(fault, NULL, "%s", take->bad_pages);
	if (strstr(task->end.tail, "pg_basebackup: ") != NULL) /* without its lines of progress */
		memmove(task->end.tail, strstr(task->end.tail, "pg_basebackup: "),
				strlen(strstr(task->end.tail, "pg_basebackup: ")) + 1);
	return ok && (ha_task_succeeded(task, fault) || name_promotion(take, fault));
}

static bool
copy(Take *take, HaFault *fault)
{
	HaConninfo conninfo = ha_backup_conninfo(take->server, take->source.member, HA_LOGIN_DATABASE);
	long rate_mb = take->server->order->max_rate_mb;
	HaPath rate = ha_path("--max-rate=%ldM", rate_mb != 0 ? rate_mb : LEADER_RATE_MB);
	HaPath manifest = ha_path("--incremental=%s/base/%s/backup_manifest", take->repository->directory,
							  take->parent != NULL ? take->parent->id : "");
	const char *argv[HA_CLONE_TABLESPACES_MAX + 16] =
		{"pg_basebackup", "-D", take->path.text, "-d", conninfo.text, "--checkpoint=fast", "--wal-method=stream",
		 "--no-sync",	  "-wP"};
	HaCell cell = {.network = true, .writable = {take->path.text}};
	int used = 9;
	HaTask task;
	bool ok;

	if (rate_mb != 0 ? rate_mb < RATE_MB_MAX : take->source.leads)
		argv[used++] = rate.text;
	if (take->accepts_bad_pages)
		argv[used++] = "--no-verify-checksums";
	if (!take->plain)
		argv[used++] = "--compress=server-zstd:1";
	if (take->parent != NULL)
		argv[used++] = manifest.text;
	for (int i = 0; i < take->tablespace_count; i++)
		argv[used++] = take->mapping[i].text;
	if (take->base_fd < 0)
		take->base_fd = open(ha_repository_path(take->repository, "base").text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (take->base_fd < 0)
		return ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, ha_repository_path(take->repository, "base").text);
	if (!ha_files_remove_tree(take->path.text, fault))
		return false;
	if (mkdir(take->path.text, 0700) != 0)
		return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, take->path.text);
	ha_task_begin(&task, take->repository->programs,
				  &(HaProcessJob){.argv = argv, .cell = ha_cell_possible() ? &cell : NULL}, -1);
	ok = watch_copy(take, &task, &conninfo, fault);
	take->backup.copy_us = task.child.took_us;
	return ok;
}

static uint64_t counted_bytes;

static int
count_file(const char *path, const struct stat *about, int kind, struct FTW *where)
{
	(void) path;
	(void) where;
	counted_bytes += kind == FTW_F ? (uint64_t) about->st_size : 0;
	return kind == FTW_SL;
}

/* Without links a backup can be moved, and copied by anything. And nothing of ours can be led out of it. */
static bool
gather(Take *take, HaFault *fault)
{
	const char *path = take->path.text;
	bool ok = !ha_files_is_apart(ha_path("%s/pg_tblspc", path).text) &&
		!ha_files_is_apart(ha_path("%s/" ARRIVALS, path).text);

	for (int i = 0; ok && i < take->tablespace_count; i++)
	{
		HaPath link = ha_path("%s/pg_tblspc/%s", path, take->oid[i]);

		if (unlink(link.text) == 0 &&
			!ha_files_rename(ha_path("%s/" ARRIVALS "/%s", path, take->oid[i]).text, link.text, fault))
			return false;
	}
	if (ok && !ha_files_remove_tree(ha_path("%s/" ARRIVALS, path).text, fault))
		return false;
	counted_bytes = 0;
	ok = ok && nftw(path, count_file, 16, FTW_PHYS) == 0;
	take->backup.size_bytes = counted_bytes;
	return ok ||
		ha_fault(fault, NULL,
				 "the copy contains an unexpected symbolic link or is unreadable; a tablespace may have "
				 "been created during the backup");
}

/* By the clock that dates the commits. Ours will do when that server is gone. */
static void
note_end(Take *take)
{
	char now[32];
	bool known = ha_pgconn_value(ha_backup_target(take->server, take->source.member, HA_LOGIN_DATABASE),
								 HA_SQL("SELECT (extract(epoch FROM clock_timestamp()) * 1e6)::bigint"), now,
								 sizeof(now), HA_FAULT_IGNORED);

	take->backup.ended_us = known ? strtoll(now, NULL, 10) : ha_clock_wall_us();
}

/* ---- Waiting and checking ---- */

static bool
before_end(void *self, const HaWalRecord *record)
{
	return record->end < *(const HaLsn *) self;
}

/* False with a fault when it will never be there. */
static bool
look_for_wal(Take *take, bool *there, HaFault *fault)
{
	HaBackup *backup = &take->backup;
	HaWalFolder wal;
	HaWalFolder own = {0};
	uint32_t size = take->repository->segment_bytes;
	HaScan scan = {.wal = &wal,
				   .own = &own,
				   .own_end = backup->end_lsn - 1 - (backup->end_lsn - 1) % size,
				   .visit = before_end,
				   .self = &backup->end_lsn};
	HaWalEnd end = HA_WAL_END;
	bool ok = ha_wal_folder_open(&wal, take->repository, "wal", fault) &&
		ha_wal_folder_list(&own, take->repository, ha_path("base/%s/pg_wal", take->folder).text, fault);

	if (ok && backup->tli <= wal.line->tli[wal.line->count - 1])
	{
		ok = ha_backup_is_on(take->repository, take->folder, backup, &wal) ||
			ha_fault(fault, NULL, "the backup ends in WAL that a failover discarded");
		end = ok ? ha_scan_run(&scan, backup->start_lsn, fault) : HA_WAL_DAMAGED;
	}
	*there = end == HA_WAL_STOPPED;
	if (*there)
	{
		/* Its source's clock may be behind the leader's. */
		int64_t commit_us = ha_catalog_commit_before(&wal, backup->end_lsn);
		HaFirstRecord first = ha_wal_folder_first_record(&wal, backup->tli);

		backup->ended_us = commit_us > backup->ended_us ? commit_us : backup->ended_us;
		ok = ha_files_write(ha_path("%s/" HA_BACKUP_FIRST_RECORD, take->path.text).text, first.byte, first.count, 0600,
							fault);
		*there = ok;
	}
	ha_wal_folder_close(&wal);
	ha_wal_folder_close(&own);
	return ok &&
		(end != HA_WAL_DAMAGED || ha_fault_prefix(fault, "%s: ", "could not read the WAL up to the end of the backup"));
}

/*
 * A standby may have WAL that the next leader has not. What the slot gives, that one has
 * (replication/server/consumers.h).
 */
static bool
await_wal(Take *take, HaFault *fault)
{
	HaUs began_us = ha_clock_now().mono_us;
	bool there = false;

	while (look_for_wal(take, &there, fault) && !there)
	{
		HaUs waited_us = ha_clock_now().mono_us - began_us;

		if (waited_us > WAL_US)
			return ha_fault(fault, NULL, "timed out after %s waiting for the WAL up to the end of the backup",
							ha_moment_length(WAL_US).text);
		if (!ha_process_pause(TURN_US + waited_us / 4))
			return ha_fault_lasting(fault, NULL, "the backup server was stopped");
	}
	return there;
}

/* The disk writes while the processor checks. */
static bool
check(Take *take, HaFault *fault)
{
	HaTask task;
	bool ok;

	ha_verify_begin(take->repository, take->folder, &task);
	ok = syncfs(take->base_fd) == 0 || ha_file_fault(fault, HA_FILE_SYNC, take->path.text);
	ok = ok && ha_verify_end(take->repository, take->folder, &task, fault);
	ha_task_stop(&task, SIGKILL, 0);
	take->backup.verify_us = ha_clock_now().mono_us - task.child.began_us;
	fault->lasting = false;
	return ok;
}

/* ---- All of it ---- */

/* A lasting fault: another source would not help. */
static bool
try_source(Take *take, HaFault *fault)
{
	bool ok;

	take->backup.incremental = take->parent != NULL;
	snprintf(take->backup.bad_pages, sizeof(take->backup.bad_pages), "%s",
			 take->accepts_bad_pages  ? take->bad_pages :
				 take->parent != NULL ? take->parent->bad_pages :
										"");
	take->bad_pages[0] = '\0';
	if (!(take->accepts_bad_pages || name_source(take, fault)) || !enter(take, HA_BACKUP_COPYING, fault) ||
		!ha_backup_await_source(take->server, &take->source, take->fresh, fault) || !look_at_source(take, fault))
		return false;
	ha_repository_say(take->repository, "backup %s: copying %s from %s", take->backup.id,
					  take->parent != NULL ? "changed data" : "all data", take->backup.source);
	if (!copy(take, fault))
	{
		take->plain = true;
		return false;
	}
	note_end(take);
	ok = gather(take, fault) && ha_backup_read(take->repository, take->folder, &take->backup, fault) &&
		enter(take, HA_BACKUP_WAITING, fault) && await_wal(take, fault) && enter(take, HA_BACKUP_CHECKING, fault) &&
		check(take, fault);
	fault->lasting = ha_process_interrupted();
	if (ok && take->parent != NULL && take->backup.tli != take->parent->tli)
		return ha_fault(fault, NULL, "the timeline has changed since the parent backup");
	return ok;
}

static bool
try_sources(Take *take, HaFault *fault)
{
	bool leader_tried = false;

	for (int tries = 1; take->parent != NULL; tries++)
	{
		if (try_source(take, fault) || fault->lasting)
			return !fault->lasting;
		ha_repository_say(take->repository, "backup %s: %s: %s", take->backup.id,
						  tries == 1 ? "incremental backup failed, retrying after a checkpoint" :
									   "incremental backup failed again, starting a full backup",
						  fault->text);
		take->fresh = true; /* a standby refuses when it has had no restartpoint since the parent */
		take->parent = tries == 1 ? take->parent : NULL;
	}
	for (int tries = 1; !try_source(take, fault); tries++)
	{
		leader_tried = leader_tried || take->source.leads;
		if (leader_tried && take->bad_pages[0] != '\0')
		{
			ha_repository_say(take->repository,
							  "backup %s: could not get an undamaged copy from any member; keeping a copy "
							  "with %s",
							  take->backup.id, take->bad_pages);
			take->accepts_bad_pages = true;
			return try_source(take, fault);
		}
		if (fault->lasting || tries == HA_MEMBERS_MAX || (tries >= TRIES && leader_tried) ||
			take->backup.source[0] == '\0')
			return false;
		ha_repository_say(take->repository, "backup from %s failed, retrying: %s", take->backup.source, fault->text);
		snprintf(take->source.tried + strlen(take->source.tried),
				 sizeof(take->source.tried) - strlen(take->source.tried), "%s,", take->backup.source);
	}
	return true;
}

/* pgBackRest finds the primary itself, and names the backup. Until then the attempt has a name of ours. */
static bool
take_with_pgbackrest(Take *take, HaFault *fault)
{
	HaBackup *backup = &take->backup;
	HaPath attempt = ha_repository_path(take->repository, "notes/%s.json", backup->id);

	backup->incremental = take->parent != NULL;
	memcpy(backup->tablespaces, take->server->board->tablespaces, sizeof(backup->tablespaces));
	if (!enter(take, HA_BACKUP_COPYING, fault) ||
		!ha_backup_run_pgbackrest(take->server, take->repository, backup->incremental, fault) ||
		!ha_pgbackrest_read_newest(take->repository, backup, fault))
		return false;
	ha_files_discard(attempt.text);
	return true;
}

bool
ha_backup_take(const HaBackupServer *server, const HaBackup *parent, bool fresh)
{
	static Take take;
	const HaRepository *repository = &server->repository;
	HaBackup *backup = &take.backup;
	HaUs began_us = ha_clock_now().mono_us;
	HaFault fault = {.text = ""};
	int64_t named_us;
	bool ok;

	take = (Take){.server = server,
				  .repository = repository,
				  .parent = parent,
				  .fresh = fresh,
				  .base_fd = -1,
				  .flush.child.began_us = began_us,
				  .plain = !server->order->compress,
				  .source.tried = ","};
	named_us = backup->started_us = ha_clock_wall_us();
	while (ha_files_exists(ha_repository_path(repository, "notes/%s.json", ha_moment_id(named_us).text).text) ||
		   ha_files_exists(ha_repository_path(repository, "base/%s", ha_moment_id(named_us).text).text))
		named_us += HA_SECOND_US;
	snprintf(backup->id, sizeof(backup->id), "%.16s", ha_moment_id(named_us).text);
	snprintf(take.folder, sizeof(take.folder), "%s.new", backup->id);
	take.path = ha_repository_path(repository, "base/%s", take.folder);
	ok = ha_repository_has_stanza(repository) ? take_with_pgbackrest(&take, &fault) :
												try_sources(&take, &fault) &&
			ha_files_rename(take.path.text, ha_repository_path(repository, "base/%s", backup->id).text, &fault) &&
			ha_files_sync_directory(ha_repository_path(repository, "base").text, &fault);
	ha_task_stop(&take.flush, SIGKILL, 0);
	if (take.base_fd >= 0)
		close(take.base_fd);
	backup->took_us = ha_clock_now().mono_us - began_us;
	backup->checked_us = ok ? ha_clock_wall_us() : 0;
	snprintf(backup->reason, sizeof(backup->reason), "%s", ok ? "" : fault.text);
	(void) ha_files_remove_tree(take.path.text, HA_FILE_WARN);
	enter(&take, ok ? HA_BACKUP_GOOD : HA_BACKUP_FAILED, &fault);
	if (ok)
		ha_repository_say(repository, "backup %s is good: %s in %s", backup->id,
						  ha_moment_size(backup->size_bytes).text, ha_moment_length(backup->took_us).text);
	else
		ha_repository_say(repository, "backup %s failed: %s", backup->id, backup->reason);
	return ok;
}

/* ---- The source of a backup ---- */

#define AGAIN_US (100 * HA_US_PER_MS)
#define CATCH_UP_US (15 * HA_SECOND_US) /* without any progress */

/*
 * The standby that has the most to spare: it keeps up, and is the last to be elected. One that failed comes later, and
 * so does one whose copy has failed the last drill: the damage may be its own.
 */
static bool
ask_for_source(const HaBackupServer *server, HaBackupSource *source, const char *excluded, bool *expected,
			   HaFault *fault)
{
	static const char sql[] =
		"SELECT member, address, this_server, EXISTS (SELECT FROM haops.cluster WHERE kind = 'data'"
		" AND state IN ('joining', 'unknown', 'deposed primary')) FROM haops.cluster WHERE kind = 'data' AND"
		" (this_server OR state IN ('following', 'blocked') AND lsn - replay_lsn + lag_bytes < 5e8)"
		" AND strpos($2, ',' || member || ',') = 0 ORDER BY strpos($1, ',' || member || ',') > 0,"
		" member IN (SELECT b.source FROM (SELECT * FROM haops.drills WHERE kind = 'restore' LIMIT 1) d"
		" JOIN haops.backups b USING (backup) WHERE d.verdict = 'failed'), this_server, state <> 'following',"
		" lsn - replay_lsn + lag_bytes > 16e6, priority, lag_bytes, id DESC LIMIT 1";
	PGresult *result = ha_pgconn_query(ha_backup_target(server, server->board->leader, NULL),
									   HA_SQL(sql, source->tried, excluded), fault);

	if (result == NULL)
		return false;
	snprintf(source->name, sizeof(source->name), "%s", ha_pgconn_text(result, 0, 0));
	source->member = ha_backup_member_of(ha_pgconn_text(result, 0, 1));
	source->leads = ha_pgconn_is_true(result, 0, 2);
	*expected = ha_pgconn_is_true(result, 0, 3);
	PQclear(result);
	return (source->member.port != 0 && ha_name_valid(source->name)) ||
		ha_fault(fault, NULL, "no member is available as a backup source");
}

/* During a major upgrade, a standby can still run the other version. */
static bool
ask_for_own_source(const HaBackupServer *server, HaBackupSource *source, bool *expected, HaFault *fault)
{
	HaPath excluded = {","};

	for (int i = 0; i < HA_MEMBERS_MAX; i++)
	{
		if (!ask_for_source(server, source, excluded.text, expected, fault))
			return false;
		if (!ha_generation_has_several(&server->repository) || !ha_backup_runs_other_generation(server, source->member))
			return true;
		excluded = ha_path("%s%s,", excluded.text, source->name);
	}
	return ha_fault(fault, NULL, "no member is available as a backup source");
}

/* Just after a failover there is no leader, or no standby follows it yet. */
bool
ha_backup_choose_source(const HaBackupServer *server, HaBackupSource *source, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + HA_BACKUP_ASK_US;
	bool expected = false;
	bool ok;

	do
		ok = ask_for_own_source(server, source, &expected, fault);
	while ((!ok || (source->leads && expected)) && ha_clock_now().mono_us < until_us && ha_process_pause(5 * AGAIN_US));
	return ok;
}

/*
 * A standby's backup begins at the last checkpoint that it has replayed, and ends where its replay stands. It must end
 * after the present, or it would mend no hole and be due again at once.
 */
bool
ha_backup_await_source(const HaBackupServer *server, const HaBackupSource *source, bool fresh, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + CATCH_UP_US;
	HaLsn replayed = 0;
	HaPgTarget leader = ha_backup_target(server, server->board->leader, HA_LOGIN_DATABASE);
	HaPgTarget standby = ha_backup_target(server, source->member, HA_LOGIN_DATABASE);
	HaLsn lsn;
	char text[32];

	if (source->leads)
		return true;
	if (fresh)
		(void) ha_pgconn_value(leader, HA_SQL("CHECKPOINT"), NULL, 0, fault);
	(void) ha_pgconn_value(leader, HA_SQL("SELECT pg_current_wal_flush_lsn()"), text, sizeof(text), fault);
	lsn = ha_backup_lsn_of(text);
	while (lsn != 0 && ha_pgconn_value(standby, HA_SQL("SELECT pg_last_wal_replay_lsn()"), text, sizeof(text), fault))
	{
		HaLsn before = replayed;

		replayed = ha_backup_lsn_of(text);
		if (replayed >= lsn)
			return true;
		until_us = replayed != before ? ha_clock_now().mono_us + CATCH_UP_US : until_us;
		if (ha_clock_now().mono_us > until_us || !ha_process_pause(AGAIN_US))
			return ha_fault(fault, NULL, "WAL replay on the source standby is not advancing");
	}
	return false;
}
