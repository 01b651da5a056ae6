/*
 * report.c: the backup server's reporter: writes a copy of the catalog to the leader, and takes its requests.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/daemon/parts.h"
#include "backup/drill_ask.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/moment.h"
#include "pgtools/pgconn.h"
#include "common/process.h"

#define NEXT_KEY_EVERY_US (3 * HA_SECOND_US)
#define TURN_US (100 * HA_US_PER_MS)
#define DRILLS_REPORTED 100
#define RATE_FROM_US (600 * HA_SECOND_US)
#define RATE_OVER_US HA_DAY_US

static const char *const state_names[] = {"asking", "receiving", "full", "foreign"};

/* At the rate of WAL of the last one to two days, and with room for the next full backup. 0 = not known. */
static HaUs
full_in_us(const HaBackupServer *server, const HaCatalog *catalog, uint64_t free_bytes)
{
	static struct
	{
		HaUs us;
		HaLsn lsn;
	} older, newer;
	const HaBackup *full = ha_catalog_newest(catalog, true);
	uint64_t needed = ha_repository_reserve(server->repository.directory) + (full != NULL ? full->size_bytes : 0);
	HaUs now_us = ha_clock_now().mono_us;
	HaLsn lsn = server->board->leader_lsn;
	double left_us;

	if (newer.lsn == 0 || now_us - newer.us >= RATE_OVER_US)
	{
		older = newer;
		newer.us = now_us;
		newer.lsn = lsn;
		older = older.lsn != 0 ? older : newer;
	}
	if (free_bytes <= needed)
		return 1;
	if (now_us - older.us < RATE_FROM_US || lsn <= older.lsn)
		return 0;
	left_us = (double) (free_bytes - needed) / (double) (lsn - older.lsn) * (double) (now_us - older.us);
	return left_us < 3650.0 * HA_DAY_US ? (HaUs) left_us + 1 : 0;
}

static json_t *
describe_server(const HaBackupServer *server, const HaCatalog *catalog, const HaFault *trouble)
{
	static int64_t trouble_us = 0; /* since when */
	const HaBackupBoard *board = server->board;
	uint64_t free_bytes = ha_files_space(server->repository.directory);
	json_t *row = json_pack("{ss sI}", "state", state_names[board->state], "free_bytes", (json_int_t) free_bytes);
	HaPath notes = ha_repository_path(&server->repository, "notes");
	HaFault unwritable;
	char host[256] = "";
	char text[1100];

	if (trouble == NULL && access(notes.text, W_OK) != 0)
	{
		ha_file_fault(&unwritable, HA_FILE_WRITE_DIRECTORY, notes.text);
		trouble = &unwritable; /* no backup could say that it has failed */
	}
	trouble_us = trouble == NULL ? 0 : trouble_us != 0 ? trouble_us : ha_clock_wall_us();
	gethostname(host, sizeof(host) - 1);
	ha_json_set_text(row, "repository", ha_path("%s:%s", host, server->repository.root).text);
	ha_json_set_text(row, "reason",
					 trouble != NULL && server->repository.programs[0] != '\0' ? trouble->text : board->reason);
	json_object_set_new(row, "later_versions", ha_backup_later_versions(server));
	ha_json_set_time(row, "since", trouble != NULL ? trouble_us : board->since_us);
	ha_json_set_lsn(row, "received_lsn", board->received_lsn);
	ha_json_set_seconds(row, "full_in_s", full_in_us(server, catalog, free_bytes));
	ha_json_set_time(row, "next_backup", board->next_backup_us);
	ha_json_set_time(row, "next_drill", board->next_drill_us);
	ha_drill_describe(json_array_get(catalog->drills, json_array_size(catalog->drills) - 1), text, sizeof(text));
	ha_json_set_text(row, "last_drill", text);
	if (server->order->restore_command != NULL && trouble == NULL)
		ha_backup_watch_archive(server, &catalog->wal, row);
	return row;
}

/*
 * The rule backup_failing reads only the newest row. So another pgBackRest repository that fails is reported as failing
 * now, unless that would hide a problem with the last backup in the directory's own repository.
 */
static json_t *
describe_backups(const HaCatalog *catalog)
{
	const HaBackup *last = NULL;
	json_t *rows = json_array();

	for (int i = 0; i < catalog->count; i++)
	{
		const HaBackup *backup = &catalog->backup[i];

		if (backup->state >= HA_BACKUP_FAILED && (last == NULL || backup->started_us >= last->started_us))
			last = backup;
	}
	ha_catalog_add_own_rows(catalog, rows);
	ha_catalog_add_failure_rows(catalog,
								last != NULL && last->state <= HA_BACKUP_DAMAGED ? last->started_us - HA_SECOND_US :
																				   ha_clock_wall_us(),
								rows);
	return rows;
}

/* A catalog that can't be read is reported as one without backups: nothing could be restored from it. */
static char *
compose(const HaBackupServer *server, const HaCatalog *catalog, const HaFault *trouble)
{
	json_t *drills = json_array();
	json_t *report = json_pack("{so so so so}", "server", describe_server(server, catalog, trouble), "backups",
							   trouble == NULL ? describe_backups(catalog) : json_array(), "windows",
							   trouble == NULL ? ha_catalog_windows(catalog) : json_array(), "drills", drills);
	size_t count = json_array_size(catalog->drills);
	char *text;

	json_object_set_new(report, "public_key", ha_backup_public_key(server));
	for (size_t i = count > DRILLS_REPORTED ? count - DRILLS_REPORTED : 0; i < count; i++)
	{
		if (ha_json_text(json_array_get(catalog->drills, i), "drill")[0] != '\0')
			json_array_append(drills, json_array_get(catalog->drills, i));
	}
	text = json_dumps(report, JSON_COMPACT | JSON_REAL_PRECISION(12));
	json_decref(report);
	return text;
}

static bool
send_report(const HaBackupServer *server, const char *text, HaFault *fault)
{
	static const char sql[] = "SELECT (extract(epoch FROM last_seen) * 1e6)::bigint, pg_current_wal_insert_lsn(),"
							  " 'full' = ANY (requests), 'incremental' = ANY (requests), 'drill' = ANY (requests)"
							  " FROM haops_internal.backup_report(haops_internal.from_utf8($1)::json)";
	HaPgTarget leader = ha_backup_target(server, server->board->leader, NULL);
	HaTli tli = server->board->leader_tli;
	PGresult *result;

	if (text == NULL)
		return ha_fault(fault, NULL, "out of memory");
	leader.limit_us = HA_BACKUP_ASK_US;
	result = ha_pgconn_query(leader, ha_pgconn_binary(HA_SQL(sql, text), 1, strlen(text)), fault);
	if (result == NULL)
		return false;
	ha_drill_note_canary(&server->repository, strtoll(ha_pgconn_text(result, 0, 0), NULL, 10), tli,
						 ha_backup_lsn_of(ha_pgconn_text(result, 0, 1)));
	server->board->requests |= (ha_pgconn_is_true(result, 0, 2) ? HA_REQUEST_FULL : 0) |
		(ha_pgconn_is_true(result, 0, 3) ? HA_REQUEST_INCREMENTAL : 0) |
		(ha_pgconn_is_true(result, 0, 4) ? HA_REQUEST_DRILL : 0);
	PQclear(result);
	return true;
}

/* Without a leader, any member may know where the others are now. */
static void
learn_from_any(const HaBackupServer *server)
{
	for (int i = 0; i < HA_MEMBERS_MAX && server->board->leader.port == 0; i++)
	{
		if (ha_backup_learn(server, server->board->member[i], HA_FAULT_IGNORED))
			return;
	}
}

static void
turn(const HaBackupServer *server)
{
	static HaFault said;
	HaFault trouble = {.text = ""};
	HaFault fault = {.text = ""};
	HaCatalog catalog;
	bool readable = ha_catalog_open(&catalog, &server->repository, &trouble) &&
		(catalog.listing == NULL || ha_backup_follow_archive(server, &trouble));
	bool ok = ha_backup_learn(server, server->board->leader, &fault);
	char *text = ok ? compose(server, &catalog, readable ? NULL : &trouble) : NULL;

	ok = ok && !ha_process_interrupted() && send_report(server, text, &fault);
	if (!ok)
		ha_fault_prefix(&fault, "could not send the status report to the leader: ");
	if (!ha_process_interrupted())
		ha_backup_complain(server, &said, ok ? NULL : &fault);
	free(text);
	ha_catalog_close(&catalog);
}

void
ha_backup_report(const HaBackupServer *server)
{
	const HaBackupBoard *board = server->board;
	HaUs again_us = 0;
	HaUs give_us = 0;
	HaUs learned_us = ha_clock_now().mono_us;
	HaUs key_due_us = learned_us + NEXT_KEY_EVERY_US;
	unsigned changes = 0;

	while (ha_process_pause(TURN_US))
	{
		HaUs now_us = ha_clock_now().mono_us;

		if (board->leader.port != 0)
			key_due_us = now_us + NEXT_KEY_EVERY_US;
		if (now_us >= key_due_us)
		{
			ha_backup_fetch_next_key(server);
			key_due_us = ha_clock_now().mono_us + NEXT_KEY_EVERY_US;
		}
		if (board->leader.port == 0 && now_us - learned_us >= server->order->report_every_us)
		{
			learn_from_any(server);
			learned_us = ha_clock_now().mono_us;
		}
		if (board->leader.port != 0 && again_us != 0 && now_us >= give_us &&
			!ha_repository_has_stanza(&server->repository))
			give_us = now_us + ha_backup_give(server);
		if (board->leader.port == 0 || (now_us < again_us && changes == board->changes))
			continue;
		changes = board->changes;
		turn(server);
		again_us = ha_clock_now().mono_us + server->order->report_every_us;
		learned_us = ha_clock_now().mono_us;
	}
}
