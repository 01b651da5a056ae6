/*
 * databases.c: see databases.h.
 */
#include "cli/databases.h"

#include <stdlib.h>
#include <string.h>

#include "common/path.h"
#include "common/pure/text.h"
#include "pgtools/member_query.h"

/* Names may be in any encoding, and may have line ends. A limit of -2 marks an interrupted DROP DATABASE. */
#define DATABASES_SQL \
	"SET client_encoding = 'SQL_ASCII';" \
	" SELECT oid, datistemplate::int, datallowconn::int, encode(namesend(datname), 'hex')" \
	" FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2 ORDER BY datname"

static struct pg_conn *
connect_standalone(const HaReach *reach, const char *database, const char *application, HaFault *fault)
{
	char conninfo[3 * PATH_MAX] = "";
	HaPostmaster postmaster;
	const char *directory = postmaster.socket_directory;
	struct pg_conn *conn;
	HaPath host;

	ha_pgdata_postmaster(reach->places.data, &postmaster);
	if (!postmaster.alive)
	{
		ha_fault(fault, "start it", "no server runs in \"%s\"", reach->places.data);
		return NULL;
	}
	if (directory[0] == '\0')
		host = ha_path("localhost");
	else if (directory[0] == '/' || directory[0] == '@')
		host = ha_path("%s", directory);
	else /* relative to the data directory */
		host = ha_path("/proc/%d/cwd/%s", (int) postmaster.pid, directory);
	unsetenv("PGHOSTADDR"); /* it would lead to another server */
	ha_pgconn_add(conninfo, sizeof(conninfo), "host", host.text);
	ha_pgconn_add(conninfo, sizeof(conninfo), "port", ha_path("%d", postmaster.port).text);
	ha_pgconn_add(conninfo, sizeof(conninfo), "application_name", application);
	ha_pgconn_add(conninfo, sizeof(conninfo), "dbname", database != NULL ? database : HA_LOGIN_DATABASE);
	conn = ha_pgconn_open_untracked(conninfo, reach->limit_us, fault);
	if (conn == NULL)
	{
		HaText hint = ha_text(fault->hint, sizeof(fault->hint));

		ha_text_add(&hint, "outside a cluster, PGUSER and ~/.pgpass give the role and its password");
	}
	return conn;
}

struct pg_conn *
ha_databases_connect(const HaReach *reach, const HaMember *member, const char *database, const char *application,
					 HaFault *fault)
{
	const HaMemberLogin login = {&reach->contact.key, member, application, .limit_us = reach->limit_us,
								 .database = database};

	return reach->is_standalone ? connect_standalone(reach, database, application, fault) :
								  ha_member_connect(&login, fault);
}

bool
ha_databases_ask(const HaReach *reach, const HaMember *member, const char *sql, char *text, size_t size, HaUs limit_us,
				 HaFault *fault)
{
	const HaMemberLogin login = {&reach->contact.key, member, "pg_haops", .limit_us = limit_us};
	struct pg_conn *conn;
	bool ok;

	if (!reach->is_standalone)
		return ha_member_query(&login, sql, text, size, fault);
	conn = connect_standalone(reach, NULL, login.application, fault);
	ok = ha_pgconn_ask_on(conn, sql, text, size, limit_us, fault);
	ha_pgconn_close(conn);
	return ok;
}

void
ha_databases_clean(char *text)
{
	for (char *c = text, *end = text + strlen(text); c < end; c += ha_text_char_bytes(c, (size_t) (end - c)))
	{
		if (ha_text_char_bytes(c, (size_t) (end - c)) == 0)
			*c = '?';
	}
}

static void
read_row(char *row, HaDatabase *database)
{
	database->oid = strtoul(row, &row, 10);
	database->is_template = strtoul(row, &row, 10) != 0;
	database->allows_connections = strtoul(row, &row, 10) != 0;
	row += *row == '\t';
	for (size_t i = 0; i < strlen(row) / 2 && i < sizeof(database->name) - 1; i++)
	{
		long byte = strtol((char[]){row[2 * i], row[2 * i + 1], '\0'}, NULL, 16);

		database->name[i] = (char) byte;
		database->label[i] = (char) (byte < ' ' ? '?' : byte);
	}
	ha_databases_clean(database->label);
}

HaDatabase *
ha_databases_list(const HaReach *reach, const HaMember *member, HaFault *fault)
{
	static char rows[4 * 1024 * 1024];
	char *rest = rows;
	size_t count = 1;
	HaDatabase *list;

	if (!ha_databases_ask(reach, member, DATABASES_SQL, rows, sizeof(rows), reach->limit_us, fault))
		return NULL;
	for (const char *c = rows; *c != '\0'; c++)
		count += *c == '\n';
	list = calloc(count + 1, sizeof(*list));
	if (list == NULL)
		ha_fault(fault, NULL, "out of memory");
	for (size_t i = 0; list != NULL && i < count; i++)
		read_row(strsep(&rest, "\n"), &list[i]);
	return list;
}
