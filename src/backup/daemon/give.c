/*
 * give.c: of parts.h, what the backup server does for the cluster's own WAL: it gives a standby what the
 * leader no longer has, and reads what the leader has archived.
 *
 * Whoever can give WAL to a standby can change its data. So a standby takes only a segment that a leader has sealed
 * with the cluster's key (backup/server/backup.c). Seals are asked for while some member is away or behind, and its
 * slot keeps the files on the leader.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/daemon/parts.h"
#include "backup/generation.h"
#include "common/clock.h"
#include "common/files.h"
#include "pgtools/pgconn.h"
#include "common/task.h"
#include "rejoin/rewind/missing_wal.h"

#define SEALS_AT_ONCE 16
#define GIVE_AHEAD_SEGMENTS 8
#define GIVE_AGAIN_US (5 * HA_SECOND_US)
#define INSIST_US (900 * HA_SECOND_US)
#define READ_US (60 * HA_SECOND_US)
#define REQUEST_SQL \
	"SELECT (SELECT right(application_name, 24) FROM pg_stat_activity" \
	" WHERE application_name ^@ '" HA_MISSING_WAL_REQUEST "' AND usename IN ('" HA_LOGIN_ROLE "', '" HA_LOGIN_ROLE_2 \
	"') ORDER BY backend_start LIMIT 1)"

/*
 * Each row has the requested segment, the leader's oldest one, and where the member stands that is furthest behind.
 * The rest is about one standby, and is NULL if there is none.
 */
#define NEEDS_SQL \
	"SELECT * FROM (" REQUEST_SQL "," \
	" (SELECT '00000001' || min(substr(name, 9)) FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$')," \
	" (SELECT min(greatest(CASE WHEN state IN ('following', 'blocked', 'delayed') THEN lsn END, '0/1'))" \
	" FROM haops.cluster WHERE kind = 'data' AND NOT this_server" \
	" AND (state <> 'following' OR lag_bytes > 2 * $1::bigint)) OFFSET 0) needs" \
	" LEFT JOIN (SELECT id, member, address, greatest(lsn, replay_lsn) FROM haops.cluster" \
	" WHERE kind = 'data' AND state IN ('following', 'blocked', 'delayed')) standby ON true"

enum
{
	REQUESTED_FILE,
	OLDEST_FILE,
	BEHIND_LSN,
	STANDBY_ID,
	STANDBY_NAME,
	STANDBY_ADDRESS,
	STANDBY_LSN
};

static HaWalFile
file_at(const HaWalFolder *wal, HaLsn start, char name[HA_WAL_FILE_NAME_SIZE])
{
	HaWalFile file = {start, ha_windows_tli_at(wal->line, start + wal->files.segment_bytes - 1), false, 0};

	ha_windows_file_name(file, wal->files.segment_bytes, name);
	return file;
}

/* From `from` on, which the leader still has. True when it has not come to the end. */
static bool
have_sealed(const HaBackupServer *server, const HaWalFolder *wal, HaLsn from)
{
	HaPath seals = ha_repository_path(&server->repository, "notes/seals");
	char seal[128];
	int asked = 0;

	for (size_t i = ha_windows_find(&wal->files, from - from % wal->files.segment_bytes); i < wal->files.count; i++)
	{
		char name[HA_WAL_FILE_NAME_SIZE];
		HaWalFile file = file_at(wal, wal->files.file[i].start, name);

		if (ha_windows_compare(&file, &wal->files.file[i]) != 0 ||
			ha_files_exists(ha_path("%s/%s", seals.text, name).text))
			continue;
		if (!ha_pgconn_value(ha_backup_target(server, server->board->leader, NULL),
							 HA_SQL("SELECT haops_internal.seal_wal($1)", name), seal, sizeof(seal),
							 HA_FAULT_IGNORED) ||
			!ha_files_write_line(seals.text, name, seal, HA_FAULT_IGNORED))
			return false;
		if (++asked == SEALS_AT_ONCE)
			return true;
	}
	return false;
}

static bool
give_segment(const HaBackupServer *server, const HaWalFolder *wal, struct pg_conn *session, HaLsn start, HaFault *fault)
{
	char name[HA_WAL_FILE_NAME_SIZE];
	HaWalFile file = file_at(wal, start, name);
	char *seal = ha_files_read(ha_repository_path(&server->repository, "notes/seals/%s", name).text, 128, NULL);
	uint8_t *bytes = malloc(wal->files.segment_bytes);
	bool ok;

	if (bytes == NULL || !ha_wal_folder_read(wal, &file, bytes))
		ok = ha_fault(fault, NULL, "could not read WAL segment %s from the repository: %s", name, strerror(errno));
	else if (seal == NULL || seal[0] == '\n')
		ok = ha_fault(fault, NULL, "WAL segment %s is not signed, because the leader removed it before signing it",
					  name);
	else
	{
		HaSql sql = HA_SQL("SELECT haops_internal.take_wal($1::text, $2::text, $3::bytea)", name, seal,
						   (const char *) bytes);

		seal[strcspn(seal, "\n")] = '\0';
		ok = ha_pgconn_value(ha_pgconn_session(session, 6 * HA_BACKUP_ASK_US),
							 ha_pgconn_binary(sql, 3, wal->files.segment_bytes), NULL, 0, fault);
	}
	free(seal);
	free(bytes);
	return ok;
}

static struct pg_conn *
connect_to(const HaBackupServer *server, HaBackupMember member, HaFault *fault)
{
	return ha_pgconn_open(ha_pgconn_target(ha_backup_conninfo(server, member, NULL).text, HA_BACKUP_ASK_US), fault);
}

/* The leader has the file for as long as this session lasts. True if a rewind may ask for more. */
static bool
give_rewind(const HaBackupServer *server, const HaWalFolder *wal, const char *name)
{
	static HaFault said;
	static HaUs hurry_us = 0; /* until when */
	HaUs now_us = ha_clock_now().mono_us;
	char wanted[64];
	struct pg_conn *session;
	HaWalFile file;
	HaFault fault;

	if (!ha_windows_parse_file(name, wal->files.segment_bytes, &file))
		return now_us < hurry_us;
	session = connect_to(server, server->board->leader, &fault);
	if (session == NULL || !give_segment(server, wal, session, file.start, &fault))
	{
		ha_fault_prefix(&fault, "could not deliver WAL that a rewind needs: ");
		ha_backup_complain(server, &said, &fault);
	}
	else
	{
		while (ha_process_pause(20 * HA_US_PER_MS) && ha_clock_now().mono_us - now_us < READ_US / 2 &&
			   ha_pgconn_value(ha_pgconn_session(session, HA_BACKUP_ASK_US), HA_SQL(REQUEST_SQL), wanted,
							   sizeof(wanted), &fault) &&
			   strcmp(wanted, name) == 0)
			;
		hurry_us = ha_clock_now().mono_us + GIVE_AGAIN_US;
	}
	ha_pgconn_close(session);
	return now_us < hurry_us;
}

/* A few segments ahead of what it has replayed, up to `until`. They are given again if it has not moved. */
static bool
give_member(const HaBackupServer *server, const HaWalFolder *wal, HaLsn until, const PGresult *needs, int row)
{
	static struct
	{
		HaLsn next;
		HaLsn held;
		HaUs moved_us;
		HaFault said;
	} known[HA_ID_MAX + 1];
	unsigned id = (unsigned) atoi(ha_pgconn_text(needs, row, STANDBY_ID)) % (HA_ID_MAX + 1);
	const char *name = ha_pgconn_text(needs, row, STANDBY_NAME);
	HaBackupMember member = ha_backup_member_of(ha_pgconn_text(needs, row, STANDBY_ADDRESS));
	HaLsn held = ha_backup_lsn_of(ha_pgconn_text(needs, row, STANDBY_LSN));
	uint32_t size = wal->files.segment_bytes;
	HaUs now_us = ha_clock_now().mono_us;
	HaFault fault;

	if (held == 0 || held >= until ||
		(ha_generation_has_several(&server->repository) && ha_backup_runs_other_generation(server, member)))
		return false;
	if (known[id].next < held || now_us - known[id].moved_us > GIVE_AGAIN_US)
		known[id].next = held - held % size;
	if (held != known[id].held || now_us - known[id].moved_us > GIVE_AGAIN_US)
		known[id].moved_us = now_us;
	known[id].held = held;
	for (; known[id].next < until && known[id].next < held + (HaLsn) GIVE_AHEAD_SEGMENTS * size; known[id].next += size)
	{
		struct pg_conn *session = connect_to(server, member, &fault);
		bool given = session != NULL && give_segment(server, wal, session, known[id].next, &fault);

		ha_pgconn_close(session);
		if (!given)
		{
			ha_fault_prefix(&fault,
							"standby %s needs WAL that the leader has removed, but the backup server could "
							"not deliver it: ",
							name);
			ha_backup_complain(server, &known[id].said, &fault);
			return false;
		}
		ha_fault(&fault, NULL, "sending standby %s the WAL up to " HA_LSN_FORMAT ", which the leader has removed", name,
				 HA_LSN_ARGS(until));
		ha_backup_complain(server, &known[id].said, &fault);
	}
	return true;
}

static HaUs
seal_and_give(const HaBackupServer *server, const HaWalFolder *wal)
{
	PGresult *needs = ha_pgconn_query(ha_backup_target(server, server->board->leader, NULL),
									  HA_SQL(NEEDS_SQL, ha_pgconn_number(wal->files.segment_bytes).text),
									  HA_FAULT_IGNORED);
	HaWalFile oldest;
	HaLsn behind = 0;
	bool more = false;

	if (ha_windows_parse_file(ha_pgconn_text(needs, 0, OLDEST_FILE), wal->files.segment_bytes, &oldest))
	{
		behind = ha_backup_lsn_of(ha_pgconn_text(needs, 0, BEHIND_LSN));
		more = behind != 0 && have_sealed(server, wal, behind > oldest.start ? behind : oldest.start);
		more = give_rewind(server, wal, ha_pgconn_text(needs, 0, REQUESTED_FILE)) || more;
		for (int row = 0; row < PQntuples(needs); row++)
			more = give_member(server, wal, oldest.start, needs, row) || more;
	}
	PQclear(needs);
	return more														 ? 0 :
		behind != 0 && server->order->report_every_us > HA_SECOND_US ? HA_SECOND_US :
																	   server->order->report_every_us;
}

HaUs
ha_backup_give(const HaBackupServer *server)
{
	HaWalFolder wal;
	HaUs again_us = ha_wal_folder_open(&wal, &server->repository, "wal", HA_FAULT_IGNORED) ?
		seal_and_give(server, &wal) :
		server->order->report_every_us;

	ha_wal_folder_close(&wal);
	return again_us;
}

/* ---- The cluster's own archive ---- */

/* As PostgreSQL does with restore_command, but the shell gets the two as arguments. */
static HaPath
command_of(const char *given)
{
	HaPath command = {""};
	size_t used = 0;

	for (const char *c = given; *c != '\0' && used + 8 < sizeof(command.text); c++)
	{
		bool placeholder = c[0] == '%' && (c[1] == 'f' || c[1] == 'p');

		if (placeholder)
			used += (size_t) snprintf(command.text + used, 8, "%s", c[1] == 'f' ? "$1" : "$2");
		else
			command.text[used++] = *c;
		c += placeholder || (c[0] == '%' && c[1] == '%');
	}
	return command;
}

static const char *
read_archived(const HaBackupServer *server, const HaWalFolder *wal, const char *name, HaWalFile file, HaFault *fault)
{
	uint32_t size = wal->files.segment_bytes;
	HaPath command = command_of(server->order->restore_command);
	HaPath path = ha_repository_path(&server->repository, "notes/archived");
	const char *const argv[] = {"/bin/sh", "-c", command.text, "sh", name, path.text, NULL};
	uint8_t *ours = malloc(size);
	const char *state = "unreadable";
	char *theirs = NULL;
	size_t count = 0;
	HaTask task;

	ha_files_discard(path.text);
	ha_task_begin(&task, NULL, &(HaProcessJob){.argv = argv, .keep_environment = true}, -1);
	task.name = "--restore-command";
	task.end.timed_out = ha_task_runs(&task, READ_US);
	ha_task_stop(&task, SIGKILL, 0);
	if (ha_task_succeeded(&task, fault) && (theirs = ha_files_read(path.text, size, &count)) == NULL)
		ha_fault(fault, NULL, "--restore-command succeeded, but its output file could not be read: %s",
				 strerror(errno));
	if (theirs != NULL)
		state = count == size &&
				(ours == NULL || !ha_wal_folder_read(wal, &file, ours) || memcmp(ours, theirs, size) == 0) ?
			"readable" :
			"differs";
	ha_files_discard(path.text);
	free(theirs);
	free(ours);
	return state;
}

/*
 * The file that was the last one at the report before: some archivers confirm a file before they have stored it. One
 * that can't be read is tried again, long enough for an alert: that a later one is there mends no gap.
 */
void
ha_backup_watch_archive(const HaBackupServer *server, const HaWalFolder *wal, json_t *row)
{
	static char waiting[HA_WAL_FILE_NAME_SIZE];
	static char tried[HA_WAL_FILE_NAME_SIZE];
	static const char *state = "";
	static HaUs insist_us = 0; /* until when */
	static HaFault fault;
	HaWalFile file;
	char last[64];

	if (ha_windows_parse_file(waiting, wal->files.segment_bytes, &file) && !file.partial &&
		(strcmp(waiting, tried) != 0 || strcmp(state, "readable") != 0))
	{
		memset(&fault, 0, sizeof(fault));
		state = read_archived(server, wal, waiting, file, &fault);
		if (strcmp(state, "readable") == 0)
			insist_us = 0;
		else if (strcmp(waiting, tried) != 0)
			insist_us = ha_clock_now().mono_us + INSIST_US;
		memcpy(tried, waiting, sizeof(tried));
	}
	if (ha_pgconn_value(ha_backup_target(server, server->board->leader, NULL),
						HA_SQL("SELECT last_archived_wal FROM pg_stat_archiver"), last, sizeof(last),
						HA_FAULT_IGNORED) &&
		ha_clock_now().mono_us >= insist_us && ha_windows_parse_file(last, wal->files.segment_bytes, &file) &&
		!file.partial)
		ha_windows_file_name(file, wal->files.segment_bytes, waiting);
	ha_json_set_text(row, "archive_state", state);
	ha_json_set_text(row, "archive_file", tried);
	ha_json_set_text(row, "archive_reason", fault.text);
}
