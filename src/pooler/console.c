/*
 * console.c: see console.h.
 */
#include "pooler/console.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/path.h"
#include "peer/resolver.h"

#define CONSOLE_DATABASE "pgbouncer"

/* An attempt to bind would not tell: machines with HAProxy often allow that for any address. */
static bool
is_own_address(const char *address)
{
	struct ifaddrs *all;
	bool own = strncmp(address, "127.", strlen("127.")) == 0;

	if (getifaddrs(&all) != 0)
		return own;
	for (const struct ifaddrs *one = all; one != NULL && !own; one = one->ifa_next)
	{
		char text[NI_MAXHOST];

		own = one->ifa_addr != NULL &&
			getnameinfo(one->ifa_addr, sizeof(struct sockaddr_storage), text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
				0 &&
			strcmp(text, address) == 0;
	}
	freeifaddrs(all);
	return own;
}

/* HOME is not asked, because a command that root has started keeps root's. */
static HaPath
password_file(const HaPooler *pooler)
{
	const struct passwd *user = getpwuid(geteuid());

	if (pooler->value[HA_POOLER_PASSFILE][0] != '\0' || user == NULL)
		return ha_path("%s", pooler->value[HA_POOLER_PASSFILE]);
	return ha_path("%s/.pgpass", user->pw_dir);
}

void
ha_console_prepare(HaConsole *console, const HaPooler *pooler)
{
	char *conninfo = console->login.conninfo;
	const size_t size = sizeof(console->login.conninfo);
	HaHost address;

	*console = (HaConsole){pooler, .login = {HA_CONSOLE_LIMIT_US, .console = true}};
	if (!ha_resolver_lookup(pooler->console.host, &address, &console->login.fault))
		return;
	console->is_local = is_own_address(address.text);
	snprintf(conninfo, size, "dbname=" CONSOLE_DATABASE " application_name=pg_haops gssencmode=disable");
	for (HaPoolerKey key = 0; key < HA_POOLER_FILE; key++)
		(void) ha_pgconn_add(conninfo, size, ha_pooler_keys[key],
							 key == HA_POOLER_PASSFILE ? password_file(pooler).text : pooler->value[key]);
	(void) ha_pgconn_add(conninfo, size, "hostaddr", address.text);
}

void
ha_console_close(HaConsole *console)
{
	ha_pgconn_close(console->session);
	console->session = NULL;
}

bool
ha_console_connect(HaConsole *console)
{
	console->fault = (HaFault){0};
	if (console->session == NULL)
		console->session = ha_pgconn_open(console->login, &console->fault);
	return console->session != NULL;
}

bool
ha_console_was_refused(const HaConsole *console)
{
	return console->fault.code == HA_FAULT_LOGIN_REFUSED || console->fault.sqlstate[0] != '\0';
}

static PGresult *
query(HaConsole *console, const char *text, HaUs limit_us)
{
	PGresult *result;

	if (!ha_console_connect(console))
		return NULL;
	result = ha_pgconn_query(ha_pgconn_session(console->session, limit_us), HA_SQL(text), &console->fault);
	if (PQtransactionStatus(console->session) != PQTRANS_IDLE)
		ha_console_close(console);
	return result;
}

bool
ha_console_command(HaConsole *console, const char *command, const char *database, HaUs limit_us)
{
	char text[32 + 2 * HA_DATABASE_NAME_SIZE];
	size_t length = (size_t) snprintf(text, sizeof(text), database != NULL ? "%.20s \"" : "%.20s", command);
	PGresult *result;
	bool done;

	for (const char *c = database; c != NULL && *c != '\0' && length < sizeof(text) - 4; c++)
	{
		text[length++] = *c;
		if (*c == '"')
			text[length++] = *c;
	}
	snprintf(text + length, sizeof(text) - length, "%s", database != NULL ? "\"" : "");
	result = query(console, text, limit_us);
	done = result != NULL;
	PQclear(result);
	return done;
}

/* The versions of PgBouncer have their columns in different places. */
static const char *
field(const PGresult *result, int row, const char *name)
{
	int column = PQfnumber(result, name);

	return column < 0 ? "" : ha_pgconn_text(result, row, column);
}

void
ha_console_free_databases(HaPoolerDatabases *databases)
{
	free(databases->database);
	*databases = (HaPoolerDatabases){0};
}

bool
ha_console_databases(HaConsole *console, HaPoolerDatabases *databases)
{
	PGresult *result = query(console, "SHOW DATABASES", HA_CONSOLE_LIMIT_US);

	ha_console_free_databases(databases);
	if (result == NULL)
		return false;
	databases->database = calloc((size_t) PQntuples(result) + 1, sizeof(HaPoolerDatabase));
	for (int row = 0; databases->database != NULL && row < PQntuples(result); row++)
	{
		HaPoolerDatabase *database = &databases->database[databases->count];

		snprintf(database->name, sizeof(database->name), "%s", field(result, row, "name"));
		snprintf(database->server.host, sizeof(database->server.host), "%s", field(result, row, "host"));
		database->server.port = (uint16_t) strtoul(field(result, row, "port"), NULL, 10);
		database->paused = strcmp(field(result, row, "paused"), "1") == 0;
		database->has_connections = strcmp(field(result, row, "current_connections"), "0") != 0;
		databases->count += strcmp(database->name, CONSOLE_DATABASE) != 0;
	}
	PQclear(result);
	return databases->database != NULL || ha_fault(&console->fault, NULL, "out of memory");
}

bool
ha_console_setting(HaConsole *console, const char *name, char *value, size_t size)
{
	PGresult *result = query(console, "SHOW CONFIG", HA_CONSOLE_LIMIT_US);

	value[0] = '\0';
	if (result == NULL)
		return false;
	for (int row = 0; row < PQntuples(result); row++)
	{
		if (strcmp(field(result, row, "key"), name) == 0)
			snprintf(value, size, "%s", field(result, row, "value"));
	}
	PQclear(result);
	return true;
}

bool
ha_console_connect_as_admin(HaConsole *console)
{
	const char *user = console->pooler->value[HA_POOLER_USER];
	char admins[4096];
	char *rest = admins;

	if (!ha_console_setting(console, "admin_users", admins, sizeof(admins)))
		return false;
	for (const char *admin; (admin = strsep(&rest, ", \t")) != NULL;)
	{
		if (strcmp(admin, user) == 0)
			return true;
	}
	return ha_fault_coded(&console->fault, HA_FAULT_LOGIN_REFUSED, NULL, "user \"%s\" is not in admin_users", user);
}
