/*
 * next_key.c: of parts.h, fetches the backup server's next key after a member was removed (pgtools/backup_key.h).
 *
 * The cluster's certificate authority changes with its key, so the question goes to a server that is not verified, and
 * carries no secret. The key file is replaced only after a member has let the new key in. Where that file cannot be
 * replaced, the server works with a copy in its repository.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libpq-fe.h>

#include "backup/daemon/parts.h"
#include "common/files.h"
#include "peer/resolver.h"
#include "pgtools/backup_key.h"
#include "common/process.h"

/* The private key is made at its first use. */
[[nodiscard]] static bool
read_private_key(const HaRepository *repository, HaKey *key)
{
	json_t *note = ha_repository_note(repository, HA_REPOSITORY_IDENTITY);
	const char *digits = ha_json_text(note, "private_key");
	bool ok = ha_key_parse(digits, strlen(digits), key) == HA_KEY_OK;
	char hex[HA_BACKUP_KEY_HEX_SIZE];

	json_decref(note);
	if (ok || !ha_mac_random(key->byte, sizeof(key->byte)))
		return ok;
	ha_key_print(key, hex);
	note = json_pack("{ss}", "private_key", hex);
	ok = ha_repository_write_note(repository, HA_REPOSITORY_IDENTITY, note, HA_FAULT_IGNORED);
	json_decref(note);
	return ok;
}

json_t *
ha_backup_public_key(const HaBackupServer *server)
{
	char hex[HA_BACKUP_KEY_HEX_SIZE];
	HaKey key;

	if (!read_private_key(&server->repository, &key) || !ha_backup_key_public(&key, hex))
		return json_null();
	return json_string(hex);
}

[[nodiscard]] static bool
can_log_in(const char *key_file, HaBackupMember member)
{
	HaConninfo conninfo;

	return ha_login_backup_conninfo(key_file, member.host, member.port, HA_LOGIN_DATABASE, conninfo.text) &&
		ha_pgconn_value(ha_pgconn_target(conninfo.text, HA_BACKUP_ASK_US), HA_SQL("SELECT 1"), NULL, 0,
						HA_FAULT_IGNORED);
}

/* Returns the text of the next key file, which the caller frees, or NULL. */
static char *
ask_for_key(const HaBackupServer *server, HaBackupMember member)
{
	static const char *const names[] = {"dbname", "hostaddr", "port", NULL};
	HaPath port = ha_path("%u", member.port);
	HaHost address = ha_resolver_address(member.host);
	const char *const values[] =
		{"host=" HA_LOGIN_BACKUP " user=" HA_LOGIN_BACKUP " dbname=" HA_LOGIN_DATABASE
		 " application_name=" HA_BACKUP_KEY_ASKER " password=none connect_timeout=5"
		 " sslmode=prefer sslrootcert=/dev/null/none sslcert=/dev/null/none gssencmode=disable",
		 address.text, port.text, NULL};
	PGconn *refused = PQconnectdbParams(names, values, true);
	char *present = ha_files_read(server->key_file.text, HA_LOGIN_BACKUP_KEY_SIZE, NULL);
	char *next = NULL;
	HaKey key;

	if (present != NULL && read_private_key(&server->repository, &key))
		next = ha_backup_key_unpack(&key, present, PQerrorMessage(refused));
	PQfinish(refused);
	free(present);
	return next;
}

/* A removed member still lets the old key in, so each member is asked. */
static void
fetch_from(const HaBackupServer *server, HaBackupMember member)
{
	static HaFault said;
	HaPath trial = ha_path("%s.next", server->key_file.text);
	HaFault fault = {.text = ""};
	char *next;
	bool ok;

	if (can_log_in(server->key_file.text, member))
		return;
	next = ask_for_key(server, member);
	ok = next != NULL && ha_files_write(trial.text, next, strlen(next), 0600, &fault) &&
		can_log_in(trial.text, member) && ha_files_rename(trial.text, server->key_file.text, &fault);
	ha_files_discard(trial.text);
	free(next);
	if (ok)
		ha_repository_say(&server->repository, "the cluster has a new key; \"%s\" is renewed", server->key_file.text);
	else if (fault.text[0] != '\0')
		ha_backup_complain(server, &said, &fault);
}

/* A file that the user has written later counts more than the copy. */
[[nodiscard]] static bool
update_copy(const HaBackupServer *server, HaFault *fault)
{
	struct stat given;
	struct stat copy;
	char *text;
	bool ok;

	if (stat(server->given_key_file.text, &given) != 0 ||
		(stat(server->key_file.text, &copy) == 0 && copy.st_mtime > given.st_mtime))
		return true;
	text = ha_files_read(server->given_key_file.text, HA_LOGIN_BACKUP_KEY_SIZE, NULL);
	if (text == NULL)
		return ha_file_fault(fault, HA_FILE_READ, server->given_key_file.text);
	ok = ha_files_write(server->key_file.text, text, strlen(text), 0600, fault);
	free(text);
	return ok;
}

static bool
uses_copy(const HaBackupServer *server)
{
	return strcmp(server->key_file.text, server->given_key_file.text) != 0;
}

bool
ha_backup_place_key(HaBackupServer *server, HaFault *fault)
{
	HaPath directory = server->given_key_file;

	strrchr(directory.text, '/')[1] = '\0';
	if (access(directory.text, W_OK) == 0)
		return true;
	server->key_file = ha_path("%s/" HA_REPOSITORY_KEY_COPY, server->repository.root);
	return update_copy(server, fault);
}

void
ha_backup_fetch_next_key(const HaBackupServer *server)
{
	static HaFault said;
	HaFault fault;

	if (uses_copy(server) && !update_copy(server, &fault))
		ha_backup_complain(server, &said, &fault);
	for (int i = 0; i < HA_MEMBERS_MAX && !ha_process_interrupted(); i++)
	{
		if (server->board->member[i].port != 0)
			fetch_from(server, server->board->member[i]);
	}
}
