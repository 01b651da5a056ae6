/*
 * clone_backup.c: see clone_backup.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/files.h"
#include "common/task.h"
#include "pgtools/member_query.h"
#include "pgtools/waldump.h"
#include "rejoin/clone/clone_backup.h"
#include "rejoin/lost.h"

#define SLOW_LIMIT_US (1800 * HA_SECOND_US)

bool (*ha_clone_restore_backup)(const HaClone *clone, const HaStatus *leader, HaLsn *last_lsn, HaFault *fault);

/* A segment that the leader has removed stays as the repository had it. What lies beyond `flushed` may be torn. */
static bool
fetch_segment(const HaClone *clone, HaTli tli, HaLsn start, uint32_t size, HaLsn flushed, HaFault *fault)
{
	const HaMemberLogin login = {clone->key, clone->leader, "pg_haops", .limit_us = SLOW_LIMIT_US};
	char name[HA_WALDUMP_NAME_SIZE];
	HaPath path;

	ha_waldump_name(tli, start, size, name);
	path = ha_path("%s/pg_wal/%s", clone->target, name);
	return ha_member_copy_file(&login, ha_path("pg_wal/%s", name).text, size, path.text, fault) &&
		(flushed - start >= size ||
		 (truncate(path.text, (off_t) (flushed - start)) == 0 && truncate(path.text, size) == 0) ||
		 ha_file_fault(fault, HA_FILE_WRITE, path.text));
}

static bool
note_start(void *self, const HaWalRecord *record)
{
	*(HaLsn *) self = record->start;
	return true;
}

/* The records of the repository must lead to those of the leader, by their positions and checksums. */
static bool
complete_wal(const HaClone *clone, const HaHistory *history, HaLsn last_lsn, HaLsn *checkpoint, HaFault *fault)
{
	static const char sql[] =
		"CHECKPOINT; SELECT checkpoint_lsn, pg_current_wal_flush_lsn() FROM pg_control_checkpoint()";
	HaPgTarget leader = ha_member_target(clone->key, clone->leader);
	HaLost wal = {.tli = ha_history_last(history)->tli};
	HaLsn reached = 0;
	HaLsn flushed = 0;
	HaControl control;
	PGresult *result;
	uint32_t size;
	bool ok;

	leader.limit_us = SLOW_LIMIT_US;
	if (!ha_pgdata_control(clone->programs, clone->target, &control, fault) ||
		(result = ha_pgconn_query(leader, HA_SQL(sql), fault)) == NULL)
		return false;
	ok = ha_pgdata_lsn(ha_pgconn_text(result, 0, 0), checkpoint) &&
		ha_pgdata_lsn(ha_pgconn_text(result, 0, 1), &flushed);
	PQclear(result);
	size = wal.segment_bytes = control.segment_bytes;
	wal.system_id = control.system_id;
	for (HaLsn start = last_lsn - last_lsn % size; ok && start < flushed; start += size)
	{
		const HaHistoryEntry *entry = ha_history_at(history, start + size);

		ok = fetch_segment(clone, entry != NULL ? entry->tli : history->entry[0].tli - 1, start, size, flushed, fault);
	}
	if (!ok)
		return false;
	ha_lost_read(&wal, clone->target, last_lsn - last_lsn % size - size, note_start, &reached);
	if (reached == 0)
		ha_lost_read(&wal, clone->target, last_lsn - last_lsn % size, note_start, &reached);
	return reached >= *checkpoint ||
		ha_fault(fault, NULL, "the leader's WAL does not continue that of the backup at " HA_LSN_FORMAT,
				 HA_LSN_ARGS(reached));
}

/* pg_checksums writes no WAL, so replay would not make the copy like the leader. */
static bool
has_same_checksums(const HaClone *clone, HaFault *fault)
{
	HaControl control;
	char value[16];

	return ha_pgdata_control(clone->programs, clone->target, &control, fault) &&
		ha_pgconn_value(ha_member_target(clone->key, clone->leader), HA_SQL("SHOW data_checksums"), value,
						sizeof(value), fault) &&
		(control.checksums == (strcmp(value, "on") == 0) ||
		 ha_fault(fault, "take a new backup", "data checksums were turned on or off after the backup"));
}

static bool
take_histories(const HaClone *clone, HaTli last, HaFault *fault)
{
	static const char sql[] = "SELECT 'pg_wal/' || name FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{8}[.]history$'"
							  " AND name COLLATE \"C\" <= $1";
	PGresult *names = ha_pgconn_query(ha_member_target(clone->key, clone->leader),
									  HA_SQL(sql, ha_path("%08X.history", (unsigned) last).text), fault);
	bool ok = names != NULL;

	for (int row = 0; ok && row < PQntuples(names); row++)
		ok = ha_clone_take_file(clone, ha_pgconn_text(names, row, 0), fault);
	PQclear(names);
	return ok;
}

static bool
note_in_label(const HaClone *clone, HaLsn lsn, HaFault *fault)
{
	HaPath path = ha_path("%s/backup_label", clone->target);
	char *label = ha_files_read(path.text, PATH_MAX / 2, NULL);
	HaPath text = ha_path("%s" HA_CLONE_LABEL_LINE ": " HA_LSN_FORMAT "\n", label != NULL ? label : "",
						  HA_LSN_ARGS(lsn));
	bool ok = (label != NULL || ha_file_fault(fault, HA_FILE_READ, path.text)) &&
		ha_files_write(path.text, text.text, strlen(text.text), 0600, fault);

	free(label);
	return ok;
}

bool
ha_clone_backup_run(const HaClone *clone, HaFault *fault)
{
	static HaStatus leader;
	const char *const argv[] = {"initdb", "--sync-only", "-D", clone->target, NULL};
	HaLsn last_lsn = 0;
	HaLsn checkpoint = 0;
	HaTask sync;

	if (!ha_contact_member(clone->contact, clone->leader, &leader, HA_CONTACT_ONE_US, fault) ||
		!ha_clone_restore_backup(clone, &leader, &last_lsn, fault) || !has_same_checksums(clone, fault) ||
		!complete_wal(clone, &leader.config.history, last_lsn, &checkpoint, fault) ||
		!take_histories(clone, ha_history_last(&leader.config.history)->tli, fault))
		return false;
	if (!ha_contact_member(clone->contact, clone->leader, &leader, HA_CONTACT_ONE_US, fault) ||
		!note_in_label(clone, checkpoint, fault))
		return false;
	if (leader.term != clone->receiver.joined_term)
		return ha_fault(fault, "try again", "the leader changed during the copy");
	ha_task_begin(&sync, clone->programs, &(HaProcessJob){.argv = argv}, -1);
	return ha_task_await(&sync, fault);
}
