/*
 * cluster.c: of parts.h, how the backup server asks the cluster, and what it remembers of it.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/daemon/parts.h"
#include "peer/address.h"
#include "pgtools/pgconn.h"

#define ANSWER_BYTES_MAX (1 << 20)

HaConninfo
ha_backup_conninfo(const HaBackupServer *server, HaBackupMember member, const char *database)
{
	HaConninfo conninfo;

	if (!ha_login_backup_conninfo(server->key_file.text, member.host, member.port,
								  database != NULL ? database : server->board->database, conninfo.text))
		snprintf(conninfo.text, sizeof(conninfo.text), "the_path_of_the_key_is_too_long");
	return conninfo;
}

char *
ha_backup_ask(const HaBackupServer *server, HaBackupMember member, const char *database, HaFault *fault,
			  const char *format, ...)
{
	static char answer[ANSWER_BYTES_MAX];
	char sql[4096];
	va_list args;

	va_start(args, format);
	vsnprintf(sql, sizeof(sql), format, args);
	va_end(args);
	if (member.port == 0)
		ha_fault(fault, NULL, "no leader is known");
	else if (ha_pgconn_ask(ha_backup_conninfo(server, member, database).text, NULL, sql, answer, sizeof(answer),
						   6 * HA_BACKUP_ASK_US, fault))
		return answer;
	return NULL;
}

const char *
ha_backup_next(char **rest)
{
	const char *column = strsep(rest, "\t\n");

	return column != NULL ? column : "";
}

HaLsn
ha_backup_next_lsn(char **rest)
{
	HaLsn lsn = 0;

	return ha_pgdata_lsn(ha_backup_next(rest), &lsn) ? lsn : 0;
}

HaBackupMember
ha_backup_next_member(char **rest)
{
	HaBackupMember member = {0};

	return ha_address_split(ha_backup_next(rest), member.host, &member.port) ? member : (HaBackupMember){0};
}

bool
ha_backup_next_is_ours(const HaBackupServer *server, char **rest)
{
	return (uint64_t) strtoll(ha_backup_next(rest), NULL, 10) == server->repository.system_id &&
		strcmp(ha_backup_next(rest), server->repository.cluster_id) == 0;
}

static char addresses[HA_MEMBERS_MAX * (HA_HOST_SIZE + 10)]; /* as this process knows them */
static char formats[512];

static void
put_members(HaBackupBoard *board, const char *known)
{
	char copy[sizeof(addresses)];
	char *rest = copy;

	snprintf(addresses, sizeof(addresses), "%s", known);
	memcpy(copy, addresses, sizeof(copy));
	for (int i = 0; i < HA_MEMBERS_MAX; i++)
		board->member[i] = ha_backup_next_member(&rest);
}

void
ha_backup_note_cluster(const HaBackupServer *server)
{
	json_t *old = ha_repository_note(&server->repository, "cluster");
	json_t *note = json_pack("{ss ss so* so*}", "members", addresses, "database", server->board->database, "formats",
							 json_string(formats), "key", json_string(server->key_file.text));
	HaFault ignored;

	if (note != NULL && !json_equal(old, note))
		ha_repository_write_note(&server->repository, "cluster", note, &ignored);
	json_decref(old);
	json_decref(note);
}

bool
ha_backup_learn(const HaBackupServer *server, HaBackupMember member, HaFault *fault)
{
	HaBackupBoard *board = server->board;
	char *rest = ha_backup_ask(server, member, HA_LOGIN_DATABASE, fault,
							   "SELECT " HA_BACKUP_IDENTITY_SQL
							   ", current_setting('pg_haops.database'), " HA_BACKUP_DIGEST_SQL
							   ", current_setting('summarize_wal', true), current_setting('" HA_LOGIN_FORMATS "', true)"
							   " FROM pg_control_system()");

	if (rest == NULL)
		return false;
	if (!ha_backup_next_is_ours(server, &rest))
		return ha_fault_lasting(fault, "give that cluster a directory of its own",
								"the server at %s port %u is of another cluster than the backups", member.host,
								member.port);
	snprintf(board->database, sizeof(board->database), "%s", ha_backup_next(&rest));
	snprintf(board->tablespaces, sizeof(board->tablespaces), "%s", ha_backup_next(&rest));
	board->summarizes = strcmp(ha_backup_next(&rest), "on") == 0;
	snprintf(formats, sizeof(formats), "%s", ha_backup_next(&rest));
	rest = ha_backup_ask(server, member, NULL, fault, "SELECT to_regclass('haops.backups') IS NOT NULL");
	if (rest != NULL && strcmp(rest, "t") != 0)
		return ha_fault(fault, "run CREATE EXTENSION pg_haops there, on the leader",
						"the database \"%s\" lacks the extension", board->database);
	if (rest != NULL)
		rest = ha_backup_ask(server, member, NULL, fault,
							 "SELECT address FROM haops.cluster WHERE kind = 'data' ORDER BY id");
	if (rest == NULL || rest[0] == '\0')
		return rest == NULL ? false : ha_fault(fault, NULL, "the server at %s knows no members", member.host);
	put_members(board, rest);
	ha_backup_note_cluster(server);
	return true;
}

void
ha_backup_recall(const HaBackupServer *server)
{
	json_t *note = ha_repository_note(&server->repository, "cluster");

	put_members(server->board, ha_json_text(note, "members"));
	snprintf(server->board->database, sizeof(server->board->database), "%s", ha_json_text(note, "database"));
	snprintf(formats, sizeof(formats), "%s", ha_json_text(note, "formats"));
	json_decref(note);
}

void
ha_backup_complain(const HaBackupServer *server, HaFault *last, const HaFault *fault)
{
	if (fault != NULL && strcmp(last->text, fault->text) != 0)
		ha_repository_say(&server->repository, "%s%s%s", fault->text, fault->hint[0] != '\0' ? "; " : "", fault->hint);
	*last = fault != NULL ? *fault : (HaFault){.text = ""};
}
