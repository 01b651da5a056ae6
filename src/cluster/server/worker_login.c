/*
 * worker_login.c: brings the roles by which members log in (pgtools/login.h) in line with the cluster's key, and ends.
 *
 * The leader starts it when it begins to take writes, and whenever its keys have changed. A role whose key counts gets
 * that key's password; the other one can't log in, and its sessions are ended. A standby only does the last, because
 * it gets the roles from the leader. What somebody else changed on these roles, or let expire, is mended by this, too.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include <signal.h>
#include <sys/stat.h>

#include "access/xact.h"
#include "cluster/server/shmem.h"
#include "common/scram-common.h"
#include "member/keyring.h"
#include "executor/spi.h"
#include "pgtools/certificate.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "libpq/crypt.h"
#include "postmaster/bgworker.h"
#include "replication/server/shmem.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#define SQL_MAX 4096

static const char *const roles[] = {HA_LOGIN_ROLE, HA_LOGIN_ROLE_2};

static void
run(const char *sql)
{
	if (SPI_execute(sql, false, 0) < 0)
		elog(ERROR, "pg_haops: could not update a login role of the members");
}

static bool
holds(const char *condition, const char *role)
{
	run(psprintf("SELECT 1 FROM pg_catalog.pg_roles WHERE rolname = %s AND %s", quote_literal_cstr(role), condition));
	return SPI_processed > 0;
}

/*
 * SCRAM's iterations slow down who guesses passwords. Ours are 256 random bits, and the default of 4096 would only cost
 * each login some milliseconds on both sides, while commits wait for a standby after a failover.
 */
#define ITERATIONS 1

static char *
make_secret(const char *password)
{
	uint8 salt[SCRAM_DEFAULT_SALT_LEN];
	const char *why = NULL;

	if (!pg_strong_random(salt, sizeof(salt)))
		elog(ERROR, "pg_haops: could not generate random numbers");
	return ha_scram_build_secret((void *) salt, sizeof(salt), ITERATIONS, password, &why);
}

static void
set_password(const char *role, const char *verifier)
{
	char sql[SQL_MAX];

	if (!ha_login_password_sql(role, verifier, sql, sizeof(sql)))
		elog(ERROR, "pg_haops: the statements for the role %s are too long", role);
	run(sql);
}

/* Is this the role's password, as we keep it, and has it not expired? */
static bool
is_password(const char *role, const char *password)
{
	static const char head[] = "SCRAM-SHA-256$" CppAsString2(ITERATIONS) ":";
	const char *why = NULL;
	char *secret = get_role_password(role, &why);

	return secret != NULL && strncmp(secret, head, strlen(head)) == 0 &&
		plain_crypt_verify(role, secret, password, &why) == STATUS_OK;
}

/*
 * Rights on functions and on the database belong to it: somebody may have made it anew. They are granted only when one
 * is missing, because a grant waits for others' locks. The password itself stands in no statement.
 */
static void
let_in(const char *role, const HaKey *key)
{
	static const char rights[] =
		"pg_catalog.has_function_privilege(oid, 'pg_catalog.pg_read_binary_file(text,bigint,bigint,boolean)',"
		" 'EXECUTE') AND pg_catalog.has_function_privilege(oid, 'pg_catalog.pg_read_binary_file(text)', 'EXECUTE')"
		" AND pg_catalog.has_function_privilege(oid, 'pg_catalog.pg_ls_dir(text,boolean,boolean)', 'EXECUTE')"
		" AND pg_catalog.has_function_privilege(oid, 'pg_catalog.pg_stat_file(text,boolean)', 'EXECUTE')"
		" AND pg_catalog.has_database_privilege(oid, pg_catalog.current_database(), 'CONNECT')"
		" AND pg_catalog.pg_has_role(oid, 'pg_monitor', 'USAGE')"
		" AND pg_catalog.pg_has_role(oid, 'pg_checkpoint', 'USAGE')";
	char password[HA_LOGIN_PASSWORD_SIZE];
	char sql[SQL_MAX];
	bool granted = holds(rights, role);
	bool right;

	if (!ha_login_password(key, password))
		elog(ERROR, "pg_haops: could not compute an HMAC");
	right = is_password(role, password) && holds("rolcanlogin AND rolreplication", role);
	if (!granted || !right)
	{
		char *secret = make_secret(password);

		if (granted)
		{
			run(psprintf("ALTER ROLE %s LOGIN REPLICATION", role));
			set_password(role, secret);
		}
		else if (ha_login_sql(role, secret, sql, sizeof(sql)))
			run(sql);
		else
			elog(ERROR, "pg_haops: the statements for the role %s are too long", role);
		ereport(LOG,
				(errmsg("pg_haops: updated role %s with the required privileges and the password derived from the "
						"cluster's key",
						role)));
	}
	ha_mac_wipe(password, sizeof(password));
}

/* The extension's script has given them. But pg_haops uninstall drops the role, and the extension may have stayed. */
static void
give_backup_functions(void)
{
	run("SELECT 'GRANT EXECUTE ON FUNCTION ' || string_agg(p.oid::regprocedure::text, ', ') || ' TO " HA_LOGIN_BACKUP
		"'"
		" FROM pg_proc p JOIN pg_depend d ON d.classid = p.tableoid AND d.objid = p.oid AND d.deptype = 'e'"
		" JOIN pg_extension e ON e.oid = d.refobjid AND e.extname = 'pg_haops' WHERE p.proname IN ('backup_report',"
		" 'drill_commit', 'drill_record', 'forget_backup_server', 'seal_wal', 'take_wal')"
		" AND NOT has_function_privilege('" HA_LOGIN_BACKUP "', p.oid, 'EXECUTE') HAVING count(*) > 0");
	if (SPI_processed > 0)
		run(SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1));
}

/* The backup server's role has the password of the key in use: a new key locks a stolen backup server out. */
static void
let_backup_server_in(const HaKeyring *ring)
{
	static const char rights[] =
		"rolcanlogin AND rolreplication AND pg_catalog.pg_has_role(oid, 'pg_monitor', 'USAGE')"
		" AND pg_catalog.pg_has_role(oid, 'pg_checkpoint', 'USAGE')"
		" AND pg_catalog.has_database_privilege(oid, pg_catalog.current_database(), 'CONNECT')";
	char password[HA_LOGIN_PASSWORD_SIZE];

	if (!ha_login_backup_password(&ring->key, password))
		elog(ERROR, "pg_haops: could not compute an HMAC");
	if (!holds("true", HA_LOGIN_BACKUP))
		run("CREATE ROLE " HA_LOGIN_BACKUP);
	if (!holds(rights, HA_LOGIN_BACKUP))
		run("GRANT pg_monitor, pg_checkpoint TO " HA_LOGIN_BACKUP "; GRANT CONNECT ON DATABASE " HA_LOGIN_DATABASE
			" TO " HA_LOGIN_BACKUP);
	if (!holds(rights, HA_LOGIN_BACKUP) || !is_password(HA_LOGIN_BACKUP, password))
	{
		run("ALTER ROLE " HA_LOGIN_BACKUP " LOGIN REPLICATION INHERIT NOSUPERUSER NOCREATEDB NOCREATEROLE"
			" NOBYPASSRLS CONNECTION LIMIT -1; ALTER ROLE " HA_LOGIN_BACKUP " RESET ALL");
		set_password(HA_LOGIN_BACKUP, make_secret(password));
	}
	ha_mac_wipe(password, sizeof(password));
	give_backup_functions();
}

/* Those that began before this member had the key that it uses. */
static void
end_backup_sessions(void)
{
	run(psprintf("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '" HA_LOGIN_BACKUP "'"
				 " AND backend_start < %s::timestamptz",
				 quote_literal_cstr(timestamptz_to_str(ha_guc_key_changed()))));
}

/*
 * Those of a role by which nobody logs in any more (admission.c), and those that a new key finds in its role. First,
 * and by itself: whoever is there could hold up the rest.
 */
static void
end_sessions(const HaKeyring *ring)
{
	TimestampTz since = (TimestampTz) pg_atomic_read_u64(&ha_replication_shmem->login_since);

	for (size_t i = 0; i < lengthof(roles); i++)
	{
		const HaKey *key = ha_keyring_of_role(ring, roles[i]);

		if (key == NULL || (key == &ring->also && !ring->begun))
			run(psprintf("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = %s"
						 " AND backend_start < %s::timestamptz",
						 quote_literal_cstr(roles[i]),
						 quote_literal_cstr(key == NULL ? "infinity" : timestamptz_to_str(since))));
	}
	end_backup_sessions();
}

static void
change_roles(const HaKeyring *ring)
{
	for (size_t i = 0; i < lengthof(roles) && !RecoveryInProgress(); i++)
	{
		const HaKey *key = ha_keyring_of_role(ring, roles[i]);

		if (key != NULL)
			let_in(roles[i], key);
		else if (holds("rolcanlogin", roles[i]))
		{
			run(psprintf("ALTER ROLE %s NOLOGIN", roles[i]));
			set_password(roles[i], "");
		}
	}
}

/* Whoever had the old key could read that of the certificate for clients. */
static void
renew_certificate(const char *key_path)
{
	struct stat key;
	struct stat certificate;
	HaFault fault = {.text = ""};

	if (strcmp(GetConfigOption("ssl_cert_file", false, false), HA_CERTIFICATE_KEY) != 0 || stat(key_path, &key) != 0 ||
		stat(HA_CERTIFICATE_KEY, &certificate) != 0 ||
		(certificate.st_mtime != key.st_mtime ? certificate.st_mtime > key.st_mtime :
												certificate.st_mtim.tv_nsec >= key.st_mtim.tv_nsec))
		return;
	if (!ha_certificate_make(DataDir, &fault))
		elog(ERROR, "pg_haops: %s", fault.text);
	ereport(LOG, (errmsg("pg_haops: this server has a new TLS certificate, because the cluster has a new key")));
	kill(PostmasterPid, SIGHUP);
}

static void
in_transaction(void (*act)(const HaKeyring *ring), const HaKeyring *ring)
{
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "pg_haops: SPI_connect() failed");
	act(ring);
	SPI_finish();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

void
ha_worker_login_main(Datum arg)
{
	char path[MAXPGPATH];
	HaKeyring ring;

	pqsignal(SIGTERM, die); /* the default ends the process inside the handler, whatever spinlock it holds */
	BackgroundWorkerUnblockSignals();
	if (ha_task_of_worker("roles") != NULL)
		return; /* The roles stay as they are. Another crash at each start would leave the cluster without a leader. */
	ha_workers_connect(HA_LOGIN_DATABASE);
	ha_workers_begin_session("pg_haops login");
	ha_guc_key_path(path);
	if (ha_keyring_read(path, &ring) != HA_KEY_OK)
		elog(ERROR, "pg_haops: could not read the key file \"%s\"", path);

	/* An error would take the statement into the log, with what PostgreSQL keeps of the password. */
	SetConfigOption("log_error_verbosity", "terse", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("log_min_error_statement", "panic", PGC_SUSET, PGC_S_OVERRIDE);
	in_transaction(end_sessions, &ring);
	in_transaction(change_roles, &ring);
	if (!ring.two)
		renew_certificate(path);
	if (!RecoveryInProgress())
		in_transaction(let_backup_server_in, &ring); /* last: the members must not wait for it */
	ha_keyring_wipe(&ring);
	pg_atomic_write_u32(&ha_cluster_shmem->login_done, 1);
}
