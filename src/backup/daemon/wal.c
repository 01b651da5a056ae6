/*
 * wal.c: of parts.h, what is done to wal/ between two runs of pg_receivewal.
 *
 * A file with WAL of a deposed leader is dangerous: a recovery that finds no other one replays it, and opens. So what
 * lies behind a fork goes to aside/, and the file in which the fork lies is cut there. Its first part must stay until
 * the new timeline's file has come. The history file is written last: when it is there, all this has been done.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"

#define HISTORY_BYTES_MAX (1 << 21)
#define FIRST_RECORD_BYTES 256 /* all of it */
#define COMMAND_US (2 * HA_SECOND_US)

typedef struct Fork
{
	const HaRepository *repository;
	HaWalFolder wal; /* its line is NULL when it is not known */
	const HaLine *line;
	HaTli other_from; /* our timelines from this one on are not the leader's of the same numbers; 0 = none */
	HaPath aside;
	uint8_t *bytes;
	HaLsn from; /* the first byte that was put aside; 0 = none */
} Fork;

[[nodiscard]] static bool
copy_history(const char *from, const char *to, HaTli tli, HaFault *fault)
{
	HaPath source = ha_path("%s/%08X.history", from, (unsigned) tli);
	size_t count = 0;
	char *text = ha_files_read(source.text, HISTORY_BYTES_MAX, &count);
	bool ok;

	if (text == NULL)
		return ha_file_fault(fault, HA_FILE_READ, source.text);
	ok = ha_files_write(ha_path("%s/%08X.history", to, (unsigned) tli).text, text, count, 0600, fault);
	free(text);
	return ok;
}

/* Never one that is there: no file in it may be replaced. */
static HaPath
new_aside(const HaRepository *repository)
{
	for (int64_t wall_us = ha_clock_wall_us();; wall_us += HA_SECOND_US)
	{
		HaPath path = ha_repository_path(repository, "aside/%s", ha_moment_id(wall_us).text);

		if (!ha_files_exists(path.text))
			return path;
	}
}

/* With the history on which its files lie, for ha_repository_look_aside(). */
[[nodiscard]] static bool
make_aside(const Fork *fork, HaFault *fault)
{
	const HaLine *old = fork->wal.line;

	return ha_files_exists(fork->aside.text) ||
		(ha_files_make_directory(fork->aside.text, 0700, fault) &&
		 (old == NULL || old->count == 1 ||
		  copy_history(fork->wal.path.text, fork->aside.text, old->tli[old->count - 1], fault)));
}

[[nodiscard]] static bool
move_aside(const Fork *fork, HaPath path, HaFault *fault)
{
	HaPath to = ha_path("%s%s", fork->aside.text, strrchr(path.text, '/'));

	return make_aside(fork, fault) &&
		(rename(path.text, to.text) == 0 || errno == ENOENT || ha_file_fault_rename(fault, path.text, to.text));
}

/* pg_receivewal goes on at the beginning of a partial file, so the whole one goes last. */
[[nodiscard]] static bool
cut(Fork *fork, HaWalFile file, HaLsn end, HaFault *fault)
{
	uint32_t size = fork->repository->segment_bytes;
	uint32_t kept = end > file.start ? (uint32_t) (end - file.start) : 0;
	HaPath path = ha_wal_folder_path(&fork->wal, file);

	if (kept == 0 && !file.partial)
	{
		fork->from = file.start;
		return move_aside(fork, path, fault);
	}
	if (!ha_wal_folder_read(&fork->wal, &file, fork->bytes))
		return errno == ENOENT || ha_file_fault(fault, HA_FILE_READ, path.text);
	if (file.partial && ha_wal_reader_written(fork->bytes, size) <= kept)
		return kept > 0 || unlink(path.text) == 0 || ha_file_fault(fault, HA_FILE_REMOVE, path.text);
	fork->from = file.start + kept;
	if (kept == 0)
		return move_aside(fork, path, fault);
	if (!make_aside(fork, fault) ||
		!ha_files_write(ha_path("%s%s", fork->aside.text, strrchr(path.text, '/')).text, fork->bytes, size, 0600,
						fault))
		return false;
	memset(fork->bytes + kept, 0, size - kept);
	return ha_files_write(ha_wal_folder_path(&fork->wal, (HaWalFile){file.start, file.tli, true, 0}).text, fork->bytes,
						  size, 0600, fault) &&
		(file.partial || unlink(path.text) == 0 || ha_file_fault(fault, HA_FILE_REMOVE, path.text));
}

/* Where the new line leaves a timeline that we have; 0 also for another one of the same number. */
static HaLsn
end_of(const Fork *fork, HaTli tli)
{
	static HaLine stored;

	if (fork->other_from != 0 && tli >= fork->other_from)
		return 0;
	if ((fork->wal.line == NULL || !ha_windows_descends(fork->line, fork->wal.line)) &&
		ha_wal_folder_read_line(fork->wal.path.text, tli, &stored) && !ha_windows_descends(fork->line, &stored))
		return 0;
	return ha_windows_end_of(fork->line, tli);
}

[[nodiscard]] static bool
put_aside(Fork *fork, HaFault *fault)
{
	const HaLine *old = fork->wal.line;
	bool descends = old != NULL && fork->other_from == 0 && ha_windows_descends(fork->line, old);
	bool ok = true;

	ha_wal_folder_note_received(fork->repository, 0, 0);
	for (size_t i = fork->wal.files.count; ok && i-- > 0;)
	{
		HaWalFile file = fork->wal.files.file[i];
		HaLsn end = end_of(fork, file.tli);

		if (file.start + fork->repository->segment_bytes > end &&
			!(descends && end == ha_windows_end_of(old, file.tli)))
			ok = cut(fork, file, end, fault);
	}
	for (uint32_t i = old != NULL && !descends ? old->count : 0; ok && i-- > 0;)
	{
		if (end_of(fork, old->tli[i]) == 0)
			ok = move_aside(fork, ha_path("%s/%08X.history", fork->wal.path.text, (unsigned) old->tli[i]), fault);
	}
	return ok && ha_files_sync_directory(fork->wal.path.text, fault);
}

/* Each history is kept twice, so that a damaged one is not taken for that of another line. */
static bool
open_mended(Fork *fork, HaFault *fault)
{
	static HaLine second;
	HaPath notes = ha_repository_path(fork->repository, "notes");
	HaTli tli;

	if (!ha_wal_folder_open(&fork->wal, fork->repository, "wal", fault))
		return false;
	tli = fork->wal.line->tli[fork->wal.line->count - 1];
	if (!ha_windows_descends(fork->line, fork->wal.line) && ha_wal_folder_read_line(notes.text, tli, &second) &&
		ha_windows_descends(fork->line, &second) &&
		copy_history(notes.text, fork->wal.path.text, tli, HA_FAULT_IGNORED))
		*fork->wal.line = second;
	return true;
}

[[nodiscard]] static bool
write_history(const Fork *fork, HaTli tli, const char *history, HaFault *fault)
{
	return tli == 1 ||
		(ha_files_write(ha_repository_path(fork->repository, "notes/%08X.history", (unsigned) tli).text, history,
						strlen(history), 0600, fault) &&
		 copy_history(ha_repository_path(fork->repository, "notes").text, fork->wal.path.text, tli, fault));
}

static bool
stop_at_once(void *self, const HaWalRecord *record)
{
	(void) self;
	(void) record;
	return false;
}

/* A record that is damaged on the leader is no other timeline's. It is read in the place of ours. */
static bool
is_sound(Fork *fork, HaTli tli, HaLsn lsn, const uint8_t *theirs, size_t count)
{
	uint32_t size = fork->repository->segment_bytes;
	HaWalFile file = {lsn - lsn % size, tli, true, 0};
	HaWalReader reader;

	if (!ha_wal_folder_read(&fork->wal, &file, fork->bytes))
		return false;
	memcpy(fork->bytes + lsn % size, theirs, count < size - lsn % size ? count : size - lsn % size);
	ha_wal_reader_begin(&reader, size, fork->repository->system_id, lsn);
	return ha_wal_reader_read(&reader, fork->bytes, true, stop_at_once, NULL) != HA_WAL_DAMAGED;
}

/* Which of our timelines are not the leader's, although its history names them (HaFirstRecord). */
static bool
find_other(const HaBackupServer *server, HaBackupMember leader, Fork *fork, HaFault *fault)
{
	const HaLine *old = fork->wal.line;

	for (uint32_t i = old != NULL && fork->bytes != NULL ? old->count - 1 : 0; i > 0; i--)
	{
		uint8_t theirs[FIRST_RECORD_BYTES];
		size_t count = sizeof(theirs);

		if (i >= fork->line->count || fork->line->tli[i] != old->tli[i] || fork->line->begin[i] != old->begin[i] ||
			ha_wal_folder_first_record(&fork->wal, old->tli[i]).count == 0)
			continue;
		if (!ha_pgconn_read_wal(ha_backup_conninfo(server, leader, HA_LOGIN_DATABASE).text, old->tli[i], old->begin[i],
								theirs, &count, COMMAND_US, fault))
			return false;
		if (!ha_wal_folder_begins_otherwise(&fork->wal, old->tli[i], theirs, count) ||
			!is_sound(fork, old->tli[i], old->begin[i], theirs, count))
			break;
		fork->other_from = old->tli[i];
	}
	return true;
}

/* For the time until the leader's first record has been received. */
static bool
discard_backups(const Fork *fork, HaFault *fault)
{
	HaCatalog catalog;
	bool ok = ha_catalog_open(&catalog, fork->repository, fault);

	for (int i = 0; ok && i < catalog.count; i++)
		ok = catalog.backup[i].tli < fork->other_from ||
			ha_backup_note_discarded(fork->repository, &catalog.backup[i], fault);
	ha_catalog_close(&catalog);
	ha_files_discard(ha_repository_path(fork->repository, "notes/canary").text);
	return ok;
}

static bool
follow(const HaBackupServer *server, HaBackupMember leader, const HaLine *line, const char *history, HaFault *fault)
{
	const HaRepository *repository = &server->repository;
	Fork fork = {.repository = repository,
				 .line = line,
				 .aside = new_aside(repository),
				 .bytes = malloc(repository->segment_bytes)};
	HaTli tli = line->tli[line->count - 1];
	bool ok = open_mended(&fork, fault);

	if (!ok && fault->lasting)
	{
		ha_wal_folder_close(&fork.wal);
		ok = ha_wal_folder_list(&fork.wal, repository, "wal", fault);
	}
	ok = ok && find_other(server, leader, &fork, fault) && (fork.other_from == 0 || discard_backups(&fork, fault));
	if (ok &&
		(fork.wal.line == NULL || fork.other_from != 0 || fork.wal.line->count != line->count ||
		 !ha_windows_descends(line, fork.wal.line)))
		ok = (fork.bytes != NULL || ha_fault(fault, NULL, "out of memory")) && put_aside(&fork, fault) &&
			write_history(&fork, tli, history, fault);
	if (fork.from != 0)
		ha_repository_say(repository,
						  "WAL from " HA_LSN_FORMAT " onward is no longer part of the cluster's history; moved it "
						  "to \"%s\"",
						  HA_LSN_ARGS(fork.from), fork.aside.text);
	ha_wal_folder_close(&fork.wal);
	free(fork.bytes);
	return ok;
}

const char *
ha_backup_fetch_history(const HaBackupServer *server, HaBackupMember leader, HaTli tli, HaLine *line, HaFault *fault)
{
	static PGresult *result = NULL;
	HaPgTarget target = ha_backup_target(server, leader, HA_LOGIN_DATABASE);
	char command[32];
	const char *history;

	/* The grammar of replication commands has neither parameters nor quoted numbers. */
	snprintf(command, sizeof(command), "TIMELINE_HISTORY %u", (unsigned) tli);
	target.replication = true;
	target.limit_us = COMMAND_US;
	PQclear(result);
	result = tli > 1 ? ha_pgconn_query(target, HA_SQL(command), fault) : NULL;
	if (tli > 1 && result == NULL)
		return NULL;
	history = ha_pgconn_text(result, 0, 1);
	if (ha_windows_parse_line(history, tli, line))
		return history;
	ha_fault(fault, NULL, "could not parse the history file of timeline %u", (unsigned) tli);
	return NULL;
}

bool
ha_backup_follow_line(const HaBackupServer *server, HaBackupMember leader, HaTli tli, HaFault *fault)
{
	static HaLine line;
	const char *history = ha_backup_fetch_history(server, leader, tli, &line, fault);

	return history != NULL && follow(server, leader, &line, history, fault);
}

/* ---- What keeps a receiver from beginning ---- */

/* Where the slot keeps WAL from; 0 with a fault. A sender that still has it serves a connection that we have lost. */
static HaLsn
mend_slot(const HaBackupServer *server, HaBackupMember leader, HaFault *fault)
{
	static const char sql[] =
		"DO $$ DECLARE s pg_replication_slots; BEGIN"
		" SELECT * INTO s FROM pg_replication_slots WHERE slot_name = '" HA_LOGIN_BACKUP "';"
		" PERFORM pg_terminate_backend(s.active_pid, 1000);"
		" IF s.wal_status = 'lost' OR s.slot_name IS NOT NULL AND s.restart_lsn IS NULL OR s.slot_type = 'logical' THEN"
		" PERFORM pg_drop_replication_slot(s.slot_name); s.slot_name := NULL; END IF;"
		" IF s.slot_name IS NULL THEN PERFORM pg_create_physical_replication_slot('" HA_LOGIN_BACKUP "', true); END IF;"
		" END $$; SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = '" HA_LOGIN_BACKUP "'";
	char text[32];
	bool ok = ha_pgconn_value(ha_backup_target(server, leader, HA_LOGIN_DATABASE), HA_SQL(sql), text, sizeof(text),
							  fault);
	HaLsn lsn = ha_backup_lsn_of(text);

	if (lsn == 0 && ok)
		ha_fault(fault, NULL, "replication slot \"%s\" does not reserve any WAL", HA_LOGIN_BACKUP);
	return lsn;
}

/* An empty partial file tells pg_receivewal where to go on. */
static bool
skip_hole(const HaWalFolder *wal, HaLsn from, HaLsn to, HaFault *fault)
{
	HaPath path = ha_wal_folder_path(wal,
									 (HaWalFile){to, ha_windows_tli_at(wal->line, to + wal->files.segment_bytes - 1),
												 true, 0});

	if (!ha_files_write(ha_repository_path(wal->repository, "notes/lost-%016" PRIX64, to).text, "", 0, 0600, fault) ||
		!ha_files_write(path.text, "", 0, 0600, fault))
		return false;
	ha_repository_say(wal->repository,
					  "WAL is missing from " HA_LSN_FORMAT " to " HA_LSN_FORMAT ", because the cluster has already "
					  "removed it; no point between this gap and the next backup can be restored",
					  HA_LSN_ARGS(from), HA_LSN_ARGS(to));
	return true;
}

/* pg_receivewal refuses a file that a full disk or a copy has left short. */
static bool
mend_files(const HaBackupServer *server, HaBackupMember leader, const HaWalFolder *wal, HaLsn kept, HaFault *fault)
{
	uint32_t size = wal->files.segment_bytes;
	HaWalFile last = wal->files.file[wal->files.count - 1];
	HaWalFile next = {last.start, last.tli, true, 0};
	HaPath partial = ha_wal_folder_path(wal, next);
	struct stat about;
	char name[HA_WAL_FILE_NAME_SIZE];
	char there[8];

	if (!last.partial && stat(ha_wal_folder_path(wal, last).text, &about) == 0 && about.st_size != size)
		last.partial = rename(ha_wal_folder_path(wal, last).text, partial.text) == 0;
	if (last.partial)
		(void) !truncate(partial.text, size);
	next = (HaWalFile){last.start + (last.partial ? 0 : size), last.tli, false, 0};
	if (next.start + size > kept)
		return true;
	ha_windows_file_name(next, size, name);
	return ha_pgconn_value(ha_backup_target(server, leader, HA_LOGIN_DATABASE),
						   HA_SQL("SELECT count(*) > 0 FROM pg_ls_waldir() WHERE substr(name, 9) = $1", name + 8),
						   there, sizeof(there), fault) &&
		(strcmp(there, "t") == 0 || skip_hole(wal, next.start, kept - kept % size, fault));
}

bool
ha_backup_mend(const HaBackupServer *server, HaBackupMember leader, HaFault *fault)
{
	HaLsn kept = mend_slot(server, leader, fault);
	HaWalFolder wal = {0};
	bool ok = kept != 0 && ha_wal_folder_open(&wal, &server->repository, "wal", fault) &&
		(wal.files.count == 0 || mend_files(server, leader, &wal, kept, fault));

	ha_wal_folder_close(&wal);
	return ok;
}
