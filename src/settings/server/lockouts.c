/*
 * lockouts.c: see lockouts.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/lockouts.h"

#include "executor/spi.h"
#include "mb/pg_wchar.h"
#include "pgtools/login.h"
#include "replication/walsender.h"
#include "settings/server/logins.h"
#include "settings/server/shmem.h"
#include "utils/acl.h"
#include "utils/guc.h"

#define CONNECTED_SQL \
	"SELECT DISTINCT usename, coalesce(datname, ''), coalesce(host(client_addr), '" HA_BY_SOCKET "')," \
	" coalesce(ssl, false), client_dn IS NOT NULL" \
	" FROM pg_catalog.pg_stat_activity LEFT JOIN pg_catalog.pg_stat_ssl USING (pid)" \
	" WHERE backend_type IN ('client backend', 'walsender') AND client_port IS NOT NULL AND usename IS NOT NULL" \
	" UNION SELECT usename, '', host(client_addr), ssl, false" \
	" FROM pg_catalog.pg_stat_activity JOIN pg_catalog.pg_stat_ssl USING (pid)" \
	" WHERE pid = pg_backend_pid() AND client_addr IS NOT NULL"

static const char *
column(uint64 row, int number)
{
	return SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, number);
}

/* A physical standby has no database. This session also stands for the members that may follow this server. */
static HaSeenLogin *
find_clients(int *count)
{
	HaSeenLogin *clients;

	if (SPI_connect() != SPI_OK_CONNECT || SPI_execute(CONNECTED_SQL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read pg_stat_activity");
	clients = SPI_palloc((HA_LOGINS_MAX + SPI_processed) * sizeof(HaSeenLogin));
	for (*count = 0; *count < HA_LOGINS_MAX; (*count)++)
	{
		SpinLockAcquire(&ha_settings_shmem->logins.lock);
		clients[*count] = ha_settings_shmem->logins.login[*count];
		SpinLockRelease(&ha_settings_shmem->logins.lock);
	}
	for (uint64 row = 0; row < SPI_processed; row++)
	{
		HaSeenLogin *client = &clients[(*count)++];

		*client = (HaSeenLogin){.tls = column(row, 4)[0] == 't',
								.certificate = column(row, 5)[0] == 't' ? HA_CERTIFICATE_HIS : 0};
		strlcpy(client->role, column(row, 1), sizeof(client->role));
		strlcpy(client->database, column(row, 2), sizeof(client->database));
		strlcpy(client->address, column(row, 3), sizeof(client->address));
	}
	SPI_finish();
	return clients;
}

/* This session ends after an error, so nothing has to reset am_walsender then. */
static UserAuth
method_of(HaSeenLogin *client)
{
	UserAuth method;

	if (client->role[0] == '\0' || !OidIsValid(get_role_oid(client->role, true)))
		return uaReject;
	am_walsender = client->database[0] == '\0';
	method = ha_logins_method(client);
	am_walsender = false;
	return method;
}

static void
load_rules(char *path)
{
	char *usual = HbaFileName;

	HbaFileName = path;
	PG_TRY();
	{
		if (!ha_logins_read_rules() && path != usual)
			ereport(ERROR, errcode(ERRCODE_CONFIG_FILE_ERROR), errmsg("PostgreSQL could not load these rules"));
	}
	PG_FINALLY();
	{
		HbaFileName = usual;
	}
	PG_END_TRY();
}

/* Names in the shared catalogs can be in any encoding. */
static void
add_client(StringInfo text, const HaSeenLogin *client, UserAuth method)
{
	char *line = psprintf("%s from %s to %s%s would %s", client->role, client->address,
						  client->database[0] != '\0' ? "the database " : "replication", client->database,
						  method == uaReject ? "be rejected" : psprintf("need the method %s", hba_authname(method)));
	bool valid = pg_verify_mbstr(PG_UTF8, line, (int) strlen(line), true) && GetDatabaseEncoding() == PG_UTF8;

	for (unsigned char *c = (unsigned char *) line; *c != '\0'; c++)
		*c = *c < ' ' || (*c > '~' && !valid) ? '?' : *c;
	if (strstr(text->data, psprintf("\n%s\n", line)) == NULL)
		appendStringInfo(text, "%s\n", line);
}

const char *
ha_lockouts_find(char *path)
{
	int count;
	HaSeenLogin *clients = find_clients(&count);
	StringInfoData text;

	load_rules(HbaFileName);
	for (int i = 0; i < count; i++)
		clients[i].method = method_of(&clients[i]);
	load_rules(path);
	initStringInfo(&text);
	appendStringInfoChar(&text, '\n');
	for (int i = 0; i < count; i++)
	{
		UserAuth before = clients[i].method;
		UserAuth after = before != uaReject ? method_of(&clients[i]) : uaReject;

		/* Only the leader knows whether md5 means SCRAM for a role. */
		if (ha_logins_is_enough(before, after) || (RecoveryInProgress() && before == uaMD5 && after == uaSCRAM))
			continue;
		if (ha_login_is_role(clients[i].role) || strcmp(clients[i].role, HA_LOGIN_BACKUP) == 0)
			ereport(
				ERROR, errcode(ERRCODE_CONFIG_FILE_ERROR),
				errmsg("these rules would lock out members, because the rules of pg_haops in \"%s\" do not cover them",
					   HbaFileName));
		add_client(&text, &clients[i], after);
	}
	load_rules(HbaFileName);
	return text.data + 1;
}
