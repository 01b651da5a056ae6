/*
 * login.c: see login.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/pure/foreign_message.h"
#include "peer/resolver.h"
#include "pgtools/certificate.h"
#include "common/files.h"
#include "common/path.h"
#include "pgtools/login.h"
#include "common/mac.h"

#define BACKUP_KEY_NO_TLS "# no-tls"

/* The key's last bytes: too many to occur by chance, and 192 random bits remain. */
static const uint8_t no_tls_mark[] = {0, 0, 'n', 'o', '-', 't', 'l', 's'};

bool
ha_login_uses_tls(const HaKey *key)
{
	return memcmp(key->byte + HA_KEY_SIZE - sizeof(no_tls_mark), no_tls_mark, sizeof(no_tls_mark)) != 0;
}

void
ha_login_mark_no_tls(HaKey *key)
{
	memcpy(key->byte + HA_KEY_SIZE - sizeof(no_tls_mark), no_tls_mark, sizeof(no_tls_mark));
}

const char *
ha_login_protection(bool tls)
{
	return tls ? HA_LOGIN_PROTECTION : "gssencmode=disable sslmode=disable channel_binding=disable";
}

const char *
ha_login_role(const HaKey *key)
{
	return key->byte[0] & 1 ? HA_LOGIN_ROLE_2 : HA_LOGIN_ROLE;
}

bool
ha_login_is_role(const char *name)
{
	return strcmp(name, HA_LOGIN_ROLE) == 0 || strcmp(name, HA_LOGIN_ROLE_2) == 0;
}

static bool
derive(const HaKey *key, const char *purpose, char password[HA_LOGIN_PASSWORD_SIZE])
{
	uint8_t mac[HA_MAC_BYTES];
	bool ok = ha_mac(key->byte, purpose, strlen(purpose), mac);

	for (size_t i = 0; i < sizeof(mac); i++)
		snprintf(password + 2 * i, 3, "%02x", mac[i]);
	ha_mac_wipe(mac, sizeof(mac));
	return ok;
}

bool
ha_login_password(const HaKey *key, char password[HA_LOGIN_PASSWORD_SIZE])
{
	return derive(key, HA_LOGIN_ROLE, password);
}

bool
ha_login_backup_password(const HaKey *key, char password[HA_LOGIN_PASSWORD_SIZE])
{
	return derive(key, HA_LOGIN_BACKUP, password);
}

bool
ha_login_backup_key(const HaKey *key, char text[HA_LOGIN_BACKUP_KEY_SIZE])
{
	char password[HA_LOGIN_PASSWORD_SIZE] = "";
	char pem[HA_CERTIFICATE_PEM_SIZE] = "";
	bool ok = ha_login_backup_password(key, password) && ha_certificate_authority(key, pem);

	snprintf(text, HA_LOGIN_BACKUP_KEY_SIZE, "*:*:*:" HA_LOGIN_BACKUP ":%s\n%s", password,
			 ha_login_uses_tls(key) ? pem : BACKUP_KEY_NO_TLS "\n");
	ha_mac_wipe(password, sizeof(password));
	return ok;
}

static bool
print_line(const HaKey *key, char *line, size_t size)
{
	char password[HA_LOGIN_PASSWORD_SIZE];
	bool ok = ha_login_password(key, password);

	snprintf(line, size, "*:*:*:%s:%s\n", ha_login_role(key), password);
	ha_mac_wipe(password, sizeof(password));
	return ok;
}

bool
ha_login_write_passfile(const char *state_directory, const HaKey *key, const HaKey *also, HaFault *fault)
{
	HaPath path = ha_path("%s/" HA_LOGIN_PASSFILE, state_directory);
	char lines[2 * (HA_LOGIN_PASSWORD_SIZE + 64)];
	bool ok = print_line(key, lines, sizeof(lines) / 2);

	if (ok && also != NULL)
		ok = print_line(also, lines + strlen(lines), sizeof(lines) / 2);
	ok = (ok || ha_fault(fault, NULL, "could not compute an HMAC")) &&
		ha_files_write(path.text, lines, strlen(lines), 0600, fault);
	ha_mac_wipe(lines, sizeof(lines));
	return ok;
}

bool
ha_login_write_authority(const char *state_directory, const HaKey *key, const HaKey *also, HaFault *fault)
{
	char pem[2 * HA_CERTIFICATE_PEM_SIZE];

	if (!ha_certificate_authority(key, pem) || (also != NULL && !ha_certificate_authority(also, pem + strlen(pem))))
		return ha_fault(fault, NULL, "could not create the cluster's CA certificate with OpenSSL");
	return ha_files_write(ha_path("%s/" HA_LOGIN_AUTHORITY, state_directory).text, pem, strlen(pem), 0600, fault);
}

void
ha_login_server_name(const char *member, const char *role, char name[HA_LOGIN_SERVER_NAME_SIZE])
{
	snprintf(name, HA_LOGIN_SERVER_NAME_SIZE, "%s.%s", member, role);
}

/* Adds ` key='value'`, escaped; false when it does not fit. */
static bool
add_value(char *conninfo, const char *key, const char *value)
{
	size_t used = strlen(conninfo);
	size_t limit = HA_LOGIN_CONNINFO_SIZE - 3; /* for an escape, a quote and the end */
	int head = snprintf(conninfo + used, HA_LOGIN_CONNINFO_SIZE - used, "%s%s='", used > 0 ? " " : "", key);

	used += (size_t) head;
	for (const char *c = value; *c != '\0' && used < limit; c++)
	{
		if (*c == '\'' || *c == '\\')
			conninfo[used++] = '\\';
		conninfo[used++] = *c;
	}
	if (used >= limit)
		return false;
	conninfo[used++] = '\'';
	conninfo[used] = '\0';
	return true;
}

static bool
add_text(char *conninfo, const char *text)
{
	size_t used = strlen(conninfo);

	return snprintf(conninfo + used, HA_LOGIN_CONNINFO_SIZE - used, "%s", text) < (int) (HA_LOGIN_CONNINFO_SIZE - used);
}

/*
 * libpq reads an authority from a file only, and the caller may have no directory yet, or a full disk. So it is a file
 * in memory, one for each role, by a path that the caller's children can open, too.
 */
static bool
add_authority(char *conninfo, const HaKey *key)
{
	static int file[2] = {-1, -1};
	int *fd = &file[key->byte[0] & 1];
	char pem[HA_CERTIFICATE_PEM_SIZE];
	char pid[16] = "";
	char path[64];

	if (*fd < 0)
		*fd = memfd_create(HA_LOGIN_AUTHORITY, MFD_CLOEXEC);
	if (*fd < 0 || !ha_certificate_authority(key, pem) || ftruncate(*fd, 0) != 0 ||
		pwrite(*fd, pem, strlen(pem), 0) != (ssize_t) strlen(pem) || readlink("/proc/self", pid, sizeof(pid) - 1) < 0)
		return false;
	snprintf(path, sizeof(path), "/proc/%s/fd/%d", pid, *fd);
	return add_value(conninfo, "sslrootcert", path);
}

bool
ha_login_conninfo(const HaKey *key, const HaMember *member, const char *who, char conninfo[HA_LOGIN_CONNINFO_SIZE])
{
	char name[HA_LOGIN_SERVER_NAME_SIZE];
	char number[8];

	conninfo[0] = '\0';
	snprintf(number, sizeof(number), "%u", (unsigned) member->sql_port);
	ha_login_server_name(member->name, ha_login_role(key), name);
	return add_value(conninfo, "hostaddr", ha_resolver_address(member->sql_host).text) &&
		add_value(conninfo, "host", name) && add_authority(conninfo, key) && add_value(conninfo, "port", number) &&
		add_value(conninfo, "user", ha_login_role(key)) && add_value(conninfo, "dbname", HA_LOGIN_DATABASE) &&
		add_value(conninfo, "application_name", who) && add_value(conninfo, "connect_timeout", "5") &&
		add_value(conninfo, "tcp_user_timeout", "10000") && add_text(conninfo, " target_session_attrs=any ") &&
		add_text(conninfo, ha_login_protection(ha_login_uses_tls(key)));
}

/* A file that is unreadable or cut off must not turn TLS off. */
static bool
backup_uses_tls(const char *key_file)
{
	char *text = ha_files_read(key_file, HA_LOGIN_BACKUP_KEY_SIZE, NULL);
	bool tls = text == NULL || strstr(text, "\n" BACKUP_KEY_NO_TLS) == NULL;

	if (text != NULL)
		ha_mac_wipe(text, strlen(text));
	free(text);
	return tls;
}

bool
ha_login_backup_conninfo(const char *key_file, const char *host, uint16_t port, const char *database,
						 char conninfo[HA_LOGIN_CONNINFO_SIZE])
{
	snprintf(conninfo, HA_LOGIN_CONNINFO_SIZE,
			 "port=%u host=" HA_LOGIN_BACKUP " user=" HA_LOGIN_BACKUP " application_name=" HA_LOGIN_BACKUP
			 " connect_timeout=5 tcp_user_timeout=10000 keepalives_idle=10 client_encoding=UTF8 %s",
			 (unsigned) port, ha_login_protection(backup_uses_tls(key_file)));
	return add_value(conninfo, "hostaddr", ha_resolver_address(host).text) && add_value(conninfo, "dbname", database) &&
		add_value(conninfo, "passfile", key_file) && add_value(conninfo, "sslrootcert", key_file);
}

/* Of two values libpq takes the last one. */
bool
ha_login_set_database(const char *database, char conninfo[HA_LOGIN_CONNINFO_SIZE])
{
	return add_value(conninfo, "dbname", database);
}

bool
ha_login_add_receiver(const HaReceiver *receiver, char conninfo[HA_LOGIN_CONNINFO_SIZE])
{
	char option[HA_RECEIVER_SIZE];

	ha_receiver_print(receiver, option);
	return add_value(conninfo, "options", option);
}

#define FULL_HINT "terminate some sessions on that server, or raise max_connections"
#define BROKEN_HINT \
	"free space on that server if its disk is full, otherwise restart it; if its log reports damaged data, run " \
	"pg_haops reinit for that member"

void
ha_login_hint(HaFault *fault, uint16_t port)
{
	static const struct
	{
		HaForeignMessage message;
		const char *hint;
	} known[] =
		{{HA_FOREIGN_BAD_PASSWORD,
		  "the role's password has expired or was changed: the leader resets it within ten minutes, or at a "
		  "restart; a delayed standby applies the reset only after its delay"},
		 {HA_FOREIGN_NO_DATABASE,
		  "run CREATE DATABASE postgres on the leader, because members connect to that "
		  "database"},
		 {HA_FOREIGN_DATABASE_CLOSED,
		  "run ALTER DATABASE postgres ALLOW_CONNECTIONS true on the leader, because members connect to that "
		  "database"},
		 {HA_FOREIGN_FUNCTION_DENIED,
		  "database postgres was probably recreated: wait up to ten minutes for the leader to grant the privileges "
		  "again"},
		 {HA_FOREIGN_NO_SSL, "set ssl = on in that server's postgresql.conf, and reload the configuration"},
		 {HA_FOREIGN_BAD_CERTIFICATE,
		  "check that the server at that address is the expected member, uses the same cluster key, and has "
		  "pg_haops loaded"},
		 {HA_FOREIGN_HANDSHAKE_FAILURE, "allow TLS 1.3 on that server, or add an ECDSA cipher to its ssl_ciphers"},
		 {HA_FOREIGN_HBA_REJECTS,
		  "allow haops_replicator and haops_replicator_2 to connect from this machine in that server's pg_hba.conf"},
		 {HA_FOREIGN_NO_LOGIN,
		  "the role was altered and cannot log in: the leader restores it within ten minutes, "
		  "or at a restart"},
		 {HA_FOREIGN_NO_HOT_STANDBY, "set hot_standby = on in that server's postgresql.conf, and restart the server"},
		 {HA_FOREIGN_DATABASE_FULL, "run ALTER DATABASE postgres CONNECTION LIMIT -1 on the leader"},
		 {HA_FOREIGN_TOO_MANY_CONNECTIONS, FULL_HINT}};
	const char *hint = fault->code == HA_FAULT_SERVER_BROKEN ? BROKEN_HINT :
		fault->code == HA_FAULT_SERVER_FULL					 ? FULL_HINT :
															   NULL;

	for (size_t i = 0; hint == NULL && i < sizeof(known) / sizeof(known[0]); i++)
		hint = ha_foreign_says(fault->text, known[i].message) ? known[i].hint : NULL;
	if (hint != NULL)
		snprintf(fault->hint, sizeof(fault->hint), "%s", hint);
	else
		snprintf(fault->hint, sizeof(fault->hint),
				 "check that the server is running, that its firewall allows port %u from this machine, that its "
				 "pg_hba.conf allows role haops_replicator, and that the role's password has not expired",
				 port);
}

bool
ha_login_environment(const HaKey *key, char variable[HA_LOGIN_ENVIRONMENT_SIZE])
{
	char password[HA_LOGIN_PASSWORD_SIZE];
	bool ok = ha_login_password(key, password);

	snprintf(variable, HA_LOGIN_ENVIRONMENT_SIZE, "PGPASSWORD=%s", password);
	ha_mac_wipe(password, sizeof(password));
	return ok;
}

bool
ha_login_password_sql(const char *role, const char *verifier, char *sql, size_t size)
{
	int length = snprintf(sql, size,
						  "UPDATE pg_catalog.pg_authid SET rolpassword = nullif('%s', ''), rolvaliduntil = 'infinity'"
						  " WHERE rolname = '%s';\n\n",
						  verifier, role);

	return length > 0 && (size_t) length < size;
}

bool
ha_login_sql(const char *role, const char *verifier, char *sql, size_t size)
{
	int length = snprintf(sql, size,
						  "DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = '%s')"
						  " THEN CREATE ROLE %s; END IF; END $$;\n\n"
						  "ALTER ROLE %s WITH LOGIN REPLICATION INHERIT NOSUPERUSER NOCREATEDB NOCREATEROLE"
						  " NOBYPASSRLS CONNECTION LIMIT -1;\n\n"
						  "ALTER ROLE %s RESET ALL;\n\n"
						  "GRANT pg_monitor, pg_checkpoint TO %s;\n\n"
						  "GRANT CONNECT ON DATABASE " HA_LOGIN_DATABASE " TO %s;\n\n"
						  "GRANT SELECT ON pg_catalog.pg_tablespace TO %s;\n\n"
						  "GRANT EXECUTE ON FUNCTION pg_catalog.pg_ls_dir(text, boolean, boolean),"
						  " pg_catalog.pg_stat_file(text, boolean), pg_catalog.pg_read_binary_file(text),"
						  " pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean) TO %s;\n\n",
						  role, role, role, role, role, role, role, role);

	return length > 0 && (size_t) length < size &&
		ha_login_password_sql(role, verifier, sql + length, size - (size_t) length);
}
