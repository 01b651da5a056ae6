/*
 * cluster.c: of parts.h, how the backup server asks the cluster, and what it remembers of it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup/daemon/parts.h"
#include "peer/address.h"
#include "pgtools/pgconn.h"
#include "pgtools/pure/saved_config.h"

HaConninfo
ha_backup_conninfo(const HaBackupServer *server, HaBackupMember member, const char *database)
{
	HaConninfo conninfo;

	if (!ha_login_backup_conninfo(server->key_file.text, member.host, member.port,
								  database != NULL ? database : server->board->database, conninfo.text))
		snprintf(conninfo.text, sizeof(conninfo.text), "the_path_of_the_key_is_too_long");
	return conninfo;
}

HaPgTarget
ha_backup_target(const HaBackupServer *server, HaBackupMember member, const char *database)
{
	if (member.port == 0)
		return (HaPgTarget){.fault.text = "no leader is known"};
	return ha_pgconn_target(ha_backup_conninfo(server, member, database).text, 6 * HA_BACKUP_ASK_US);
}

HaLsn
ha_backup_lsn_of(const char *text)
{
	HaLsn lsn = 0;

	return ha_pgdata_lsn(text, &lsn) ? lsn : 0;
}

HaBackupMember
ha_backup_member_of(const char *address)
{
	HaBackupMember member = {0};

	return address != NULL && ha_address_split(address, member.host, &member.port) ? member : (HaBackupMember){0};
}

bool
ha_backup_is_same_cluster(const HaBackupServer *server, const char *cluster_id)
{
	return strncmp(cluster_id, server->repository.cluster_id, 2 * HA_SAVED_LINEAGE_BYTES) == 0;
}

bool
ha_backup_is_ours(const HaBackupServer *server, const PGresult *result)
{
	return (uint64_t) strtoll(ha_pgconn_text(result, 0, 0), NULL, 10) == server->repository.system_id &&
		ha_backup_is_same_cluster(server, ha_pgconn_text(result, 0, 1));
}

bool
ha_backup_is_other_generation(const HaBackupServer *server, const PGresult *result)
{
	return server->repository.cluster_id[0] != '\0' &&
		ha_backup_is_same_cluster(server, ha_pgconn_text(result, 0, 1)) && !ha_backup_is_ours(server, result);
}

bool
ha_backup_runs_other_generation(const HaBackupServer *server, HaBackupMember member)
{
	HaPgTarget target = ha_backup_target(server, member, HA_LOGIN_DATABASE);
	PGresult *result;
	bool is_other;

	target.limit_us = HA_BACKUP_ASK_US;
	result = ha_pgconn_query(target, HA_SQL("SELECT " HA_BACKUP_IDENTITY_SQL " FROM pg_control_system()"),
							 HA_FAULT_IGNORED);
	is_other = ha_backup_is_other_generation(server, result);
	PQclear(result);
	return is_other;
}

bool
ha_backup_identify(const HaBackupServer *server, HaBackupMember member, HaRepository *identity, HaFault *fault)
{
	static const char sql[] = "SELECT " HA_BACKUP_IDENTITY_SQL ", current_setting('server_version_num')::int / 10000,"
							  " pg_size_bytes(current_setting('wal_segment_size')),"
							  " regexp_replace(current_setting('cluster_name'), '[^a-zA-Z0-9_-]', '_', 'g')"
							  " FROM pg_control_system()";
	PGresult *result = ha_pgconn_query(ha_backup_target(server, member, HA_LOGIN_DATABASE), HA_SQL(sql), fault);

	if (result == NULL)
		return false;
	identity->system_id = (uint64_t) strtoll(ha_pgconn_text(result, 0, 0), NULL, 10);
	snprintf(identity->cluster_id, sizeof(identity->cluster_id), "%s", ha_pgconn_text(result, 0, 1));
	identity->cluster_id[strspn(identity->cluster_id, "0123456789abcdef")] = '\0';
	identity->major = atoi(ha_pgconn_text(result, 0, 2));
	identity->segment_bytes = (uint32_t) atoi(ha_pgconn_text(result, 0, 3));
	snprintf(identity->name, sizeof(identity->name), "%s", ha_pgconn_text(result, 0, 4));
	PQclear(result);
	return (identity->segment_bytes >= 1 << 20 && (identity->segment_bytes & (identity->segment_bytes - 1)) == 0) ||
		ha_fault(fault, NULL, "the server reported an invalid wal_segment_size");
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
		board->member[i] = ha_backup_member_of(strsep(&rest, "\n"));
}

void
ha_backup_note_cluster(const HaBackupServer *server)
{
	json_t *old = ha_repository_note(&server->repository, "cluster");
	json_t *note = json_pack("{ss ss so* so*}", "members", addresses, "database", server->board->database, "formats",
							 json_string(formats), "key", json_string(server->given_key_file.text));

	if (note != NULL && !json_equal(old, note))
		ha_repository_write_note(&server->repository, "cluster", note, HA_FAULT_IGNORED);
	json_decref(old);
	json_decref(note);
}

static bool
learn_settings(const HaBackupServer *server, HaBackupMember member, HaFault *fault)
{
	static const char sql[] = "SELECT " HA_BACKUP_IDENTITY_SQL
							  ", current_setting('pg_haops.database'), " HA_BACKUP_DIGEST_SQL
							  ", current_setting('summarize_wal', true)::boolean, current_setting('" HA_LOGIN_FORMATS
							  "', true), current_setting('pg_haops.shown_recovery', true)"
							  " FROM pg_control_system()";
	HaBackupBoard *board = server->board;
	PGresult *result = ha_pgconn_query(ha_backup_target(server, member, HA_LOGIN_DATABASE), HA_SQL(sql), fault);
	bool ok = result != NULL && ha_backup_is_ours(server, result);

	if (ha_backup_is_other_generation(server, result))
		ha_fault(fault, NULL, "the server at %s port %u has another system identifier than the newest backups",
				 member.host, member.port);
	else if (result != NULL && !ok)
		ha_fault_lasting(fault, "use a separate repository directory for each cluster",
						 "the server at %s port %u belongs to a different cluster than this repository", member.host,
						 member.port);
	if (ok)
	{
		snprintf(board->database, sizeof(board->database), "%s", ha_pgconn_text(result, 0, 2));
		snprintf(board->tablespaces, sizeof(board->tablespaces), "%s", ha_pgconn_text(result, 0, 3));
		board->recovered_tli = (HaTli) strtoul(ha_pgconn_text(result, 0, 6), NULL, 10);
		board->summarizes = ha_pgconn_is_true(result, 0, 4);
		snprintf(formats, sizeof(formats), "%s", ha_pgconn_text(result, 0, 5));
	}
	PQclear(result);
	return ok;
}

bool
ha_backup_learn(const HaBackupServer *server, HaBackupMember member, HaFault *fault)
{
	static const char members[] =
		"SELECT string_agg(address, chr(10) ORDER BY id) FROM haops.cluster WHERE kind = 'data'";
	char answer[sizeof(addresses)];

	if (!learn_settings(server, member, fault) ||
		!ha_pgconn_value(ha_backup_target(server, member, NULL),
						 HA_SQL("SELECT to_regclass('haops.backups') IS NOT NULL"), answer, sizeof(answer), fault))
		return false;
	if (strcmp(answer, "t") != 0)
		return ha_fault(fault, "run CREATE EXTENSION pg_haops in that database on the leader",
						"extension pg_haops is not installed in database \"%s\"", server->board->database);
	if (!ha_pgconn_value(ha_backup_target(server, member, NULL), HA_SQL(members), answer, sizeof(answer), fault))
		return false;
	if (answer[0] == '\0')
		return ha_fault(fault, NULL, "the server at %s reports no cluster members", member.host);
	put_members(server->board, answer);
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
