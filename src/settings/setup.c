/*
 * setup.c: see setup.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/path.h"
#include "common/pure/foreign_message.h"
#include "member/keyring.h"
#include "settings/setup.h"
#include "member/watermark.h"
#include "common/files.h"
#include "common/format.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/pgconn.h"
#include "common/process.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define SINGLE_LIMIT_US (600 * 1000 * HA_US_PER_MS)

/* What is put into the state directory, which may be one of the user's own. */
static const char *const ours[] = {HA_STORE_FILE,		 HA_LOCAL_KEY,			HA_LOGIN_PASSFILE,
								   HA_LOCAL_SERVER_CONF, HA_FORMAT_MEMBER_FILE, NULL};

/* ---- Remember and restore ---- */

static char *
read_conf(const char *directory, const char *name)
{
	char path[PATH_MAX];

	return ha_files_path(path, directory, name) ? ha_files_read(path, CONF_BYTES_MAX, NULL) : NULL;
}

static bool
refuse_unread(const HaLocal *local, const char *name, HaFault *fault)
{
	ha_file_fault(fault, HA_FILE_READ, ha_path("%s/%s", local->config, name).text);
	return ha_fault_hint(fault, "specify the directory that contains this file with --config");
}

static void
restore_conf(const char *directory, const char *name, char *text)
{
	char path[PATH_MAX];

	if (text != NULL && ha_files_path(path, directory, name))
		(void) ha_files_edit(path, text, strlen(text), HA_FILE_WARN);
	free(text);
}

bool
ha_setup_begin(HaSetup *setup, const HaLocal *local, HaFault *fault)
{
	memset(setup, 0, sizeof(*setup));
	setup->local = local;
	setup->had_folder = ha_local_is_member(local);
	setup->conf = read_conf(local->config, "postgresql.conf");
	if (setup->conf == NULL)
		return refuse_unread(local, "postgresql.conf", fault);
	setup->hba = read_conf(local->config, "pg_hba.conf");
	if (setup->hba == NULL)
	{
		refuse_unread(local, "pg_hba.conf", fault);
		free(setup->conf);
		setup->conf = NULL;
		return false;
	}
	setup->auto_conf = read_conf(local->data, "postgresql.auto.conf");
	return true;
}

/* A server alone may have had its channels there. */
static void
remove_folder(const HaLocal *local, const char *folder)
{
	HaPath channels = ha_path("%s/" HA_LOCAL_STATE "/channels", local->data);
	HaPath aside = ha_path("%s/pgsql_tmp.channels", local->data);
	bool kept = rename(channels.text, aside.text) == 0;

	(void) ha_files_remove_tree(folder, HA_FILE_WARN);
	if (kept && ha_files_make_directory(folder, 0700, HA_FAULT_IGNORED) &&
		ha_files_make_directory(ha_path("%s/" HA_LOCAL_STATE, local->data).text, 0700, HA_FAULT_IGNORED))
		(void) ha_files_rename(aside.text, channels.text, HA_FILE_WARN);
}

void
ha_setup_undo(HaSetup *setup)
{
	const HaLocal *local = setup->local;
	char folder[PATH_MAX];

	if (local == NULL)
		return;
	restore_conf(local->config, "postgresql.conf", setup->conf);
	restore_conf(local->config, "pg_hba.conf", setup->hba);
	restore_conf(local->data, "postgresql.auto.conf", setup->auto_conf);
	if (!setup->had_folder && ha_files_path(folder, local->data, HA_LOCAL_FOLDER))
	{
		for (int i = 0; ours[i] != NULL; i++)
			(void) ha_files_remove(local->state, ours[i], HA_FILE_WARN);
		remove_folder(local, folder);
	}
	memset(setup, 0, sizeof(*setup));
}

void
ha_setup_keep(HaSetup *setup)
{
	free(setup->conf);
	free(setup->hba);
	free(setup->auto_conf);
	memset(setup, 0, sizeof(*setup));
}

/* ---- The role ---- */

/* Likewise. The leader gives it its rights and its password. */
static const char backup_sql[] = "DO $$ BEGIN IF pg_catalog.to_regrole('" HA_LOGIN_BACKUP
								 "') IS NULL THEN CREATE ROLE " HA_LOGIN_BACKUP "; END IF; END $$;\n\n";

/* They are about to read every file, the key too. Whoever has made one beforehand may have a hold on it;
 * and a limit of their database would let any session keep them out. */
static const char unheld_sql[] =
	"DO $$ DECLARE hold text; BEGIN"
	" SELECT format('reserved role %I %s; drop that role, or remove the grant or ownership',"
	" r.rolname, h.what) INTO hold FROM pg_roles r,"
	" LATERAL (SELECT format('is granted to %I', u.rolname) FROM pg_auth_members m JOIN pg_roles u"
	" ON u.oid = m.member WHERE m.roleid = r.oid AND NOT u.rolsuper UNION ALL SELECT 'owns objects' FROM pg_shdepend d"
	" WHERE d.refclassid = 'pg_authid'::regclass AND d.refobjid = r.oid AND d.deptype = 'o') h(what)"
	" WHERE r.rolname IN ('" HA_LOGIN_ROLE "', '" HA_LOGIN_ROLE_2 "', '" HA_LOGIN_BACKUP "');"
	" IF FOUND THEN RAISE '%', hold; END IF;"
	" IF (SELECT datconnlimit >= 0 FROM pg_database WHERE datname = current_database()) THEN RAISE"
	" 'a connection limit could lock members out; run ALTER DATABASE " HA_LOGIN_DATABASE
	" CONNECTION LIMIT -1'; END IF; END $$;\n\n";

static bool
run_alone(const HaLocal *local, const char *input, const char *what, HaFault *fault)
{
	char postgres[PATH_MAX];
	char level[HA_PGDATA_VALUE_SIZE];
	HaFault unknown;
	/* A member starts as a standby, which PostgreSQL refuses while the control file says "minimal". */
	bool raises = ha_pgdata_setting(local->programs, local->config, "wal_level", level, &unknown) &&
		strcmp(level, "minimal") == 0;
	/* Quiet about the password, and waiting for no standby. */
	const char *const argv[] = {postgres,
								"--single",
								"-j",
								"-D",
								local->config,
								"-cexit_on_error=on",
								"-clog_statement=none",
								"-c",
								"log_min_error_statement=panic",
								"-c",
								"log_min_duration_statement=-1",
								"-c",
								"log_min_duration_sample=-1",
								"-c",
								"log_transaction_sample_rate=0",
								"-c",
								"synchronous_standby_names=",
								"-c",
								"default_transaction_read_only=off",
								"-c",
								"pg_stat_statements.track=none",
								"-c",
								"log_destination=stderr",
								"-c",
								"logging_collector=off",
								"-c",
								"lc_messages=C",
								"-clog_checkpoints=off",
								"-clog_error_verbosity=terse",
								raises ? "-cwal_level=replica" : "-j",
								"-c",
								"search_path=pg_catalog,pg_temp",
								HA_LOGIN_DATABASE,
								NULL};
	HaProcessJob job = {.argv = argv, .limit_us = SINGLE_LIMIT_US, .input = input};
	HaProcessEnd end;

	if (ha_files_path(postgres, local->programs, "postgres") && ha_process_run(&job, &end))
		return true;
	return ha_fault(fault,
					!ha_foreign_says(ha_process_end_text(&end).text, HA_FOREIGN_NO_DATABASE) ?
						NULL :
						"the database \"" HA_LOGIN_DATABASE "\" must exist",
					"%s: postgres --single %s", what, ha_process_end_text(&end).text);
}

bool
ha_setup_role(const HaLocal *local, const HaKey *key, HaFault *fault)
{
	char password[HA_LOGIN_PASSWORD_SIZE];
	char verifier[256]; /* other libraries of the server may keep the statements */
	char sql[2][2048];	/* for both roles, so that nobody else makes the second one */
	char input[sizeof(sql) + sizeof(backup_sql) + sizeof(unheld_sql)];
	const char *role = ha_login_role(key);
	const char *other = strcmp(role, HA_LOGIN_ROLE) == 0 ? HA_LOGIN_ROLE_2 : HA_LOGIN_ROLE;
	char what[96];
	bool ok = ha_login_password(key, password) && ha_pgconn_verifier(password, verifier, sizeof(verifier)) &&
		ha_login_sql(role, verifier, sql[0], sizeof(sql[0])) && ha_login_sql(other, "", sql[1], sizeof(sql[1])) &&
		snprintf(input, sizeof(input), "%s%s%s%s", unheld_sql, sql[0], sql[1], backup_sql) > 0;

	snprintf(what, sizeof(what), "could not create role %s", role);
	ok = ok ? run_alone(local, input, what, fault) : ha_fault(fault, NULL, "%s: could not generate its password", what);
	ha_mac_wipe(password, sizeof(password));
	ha_mac_wipe(sql, sizeof(sql));
	ha_mac_wipe(input, sizeof(input));
	return ok;
}

/* One that has rights in another database stays, and can do nothing. */
bool
ha_setup_drop_roles(const HaLocal *local, HaFault *fault)
{
	return run_alone(
		local,
		"DO $$ DECLARE r name; BEGIN FOR r IN SELECT rolname FROM pg_roles WHERE rolname IN ('" HA_LOGIN_ROLE
		"', '" HA_LOGIN_ROLE_2 "', '" HA_LOGIN_BACKUP "') LOOP"
		" EXECUTE format('ALTER ROLE %I NOLOGIN NOREPLICATION', r);"
		" UPDATE pg_authid SET rolpassword = NULL WHERE rolname = r;"
		" EXECUTE format('REVOKE pg_monitor, pg_checkpoint FROM %I', r);"
		" BEGIN SET LOCAL exit_on_error = off; EXECUTE format('DROP OWNED BY %I', r);"
		" BEGIN EXECUTE format('DROP ROLE %I', r); EXCEPTION WHEN OTHERS THEN NULL; END;"
		" SET LOCAL exit_on_error = on; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$;\n\n",
		"could not drop the roles of pg_haops", fault);
}

/* ---- Files of the state ---- */

/*
 * To where the server will look for it. In its own state directory a member that was removed has left an old key; a
 * file elsewhere may be another member's, and must hold the same key.
 */
static bool
copy_key(const HaLocal *local, const HaKey *key, HaFault *fault)
{
	bool own = strncmp(local->key_file, local->state, strlen(local->state)) == 0;
	HaKey there;
	bool same;

	if (!own && ha_files_exists(local->key_file))
	{
		if (!ha_local_read_key(local->key_file, &there, fault))
			return false;
		same = memcmp(there.byte, key->byte, HA_KEY_SIZE) == 0;
		ha_key_wipe(&there);
		return same || ha_fault(fault, NULL, "key file \"%s\" contains a different key", local->key_file);
	}
	return ha_key_write(local->key_file, key, fault);
}

bool
ha_setup_secrets(const HaLocal *local, const HaKey *key, HaFault *fault)
{
	static const char empty[] = "# Written by pg_haops whenever the leader changes. Do not edit: changes are lost.\n"
								"primary_conninfo = ''\n";

	if (!ha_local_make_state(local, fault) || !ha_format_mark_member(local->state, fault) ||
		!copy_key(local, key, fault) || !ha_keyring_remove_second(local->key_file, fault) ||
		!ha_login_write_authority(local->state, key, NULL, fault) ||
		!ha_login_write_passfile(local->state, key, NULL, fault))
		return false;
	return ha_files_write(ha_path("%s/" HA_LOCAL_SERVER_CONF, local->state).text, empty, strlen(empty), 0600, fault);
}

bool
ha_setup_state(const HaLocal *local, const HaHard *hard, HaFault *fault)
{
	HaStore store;
	HaStoreError error = ha_store_create(&store, local->state, hard, NULL);

	if (error != HA_STORE_OK)
		return ha_local_store_fault(local, error, fault);
	ha_store_close(&store);
	return ha_watermark_remove(local->state, fault);
}
