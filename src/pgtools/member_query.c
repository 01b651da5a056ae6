/*
 * member_query.c: see member_query.h.
 */
#include "pgtools/member_query.h"

#include "common/mac.h"
#include "peer/resolver.h"

static bool
prepare(const HaMemberLogin *login, char conninfo[HA_LOGIN_CONNINFO_SIZE], char password[HA_LOGIN_PASSWORD_SIZE],
		HaFault *fault)
{
	if (!ha_resolver_lookup(login->member->sql_host, &(HaHost){""}, fault))
		return false;
	return (ha_login_conninfo(login->key, login->member, login->application, conninfo) &&
			ha_pgconn_add(conninfo, HA_LOGIN_CONNINFO_SIZE, "dbname", login->database) &&
			ha_pgconn_add(conninfo, HA_LOGIN_CONNINFO_SIZE, "replication", login->replication ? "true" : NULL) &&
			ha_login_password(login->key, password)) ||
		ha_fault(fault, NULL, "could not prepare the login to %s", login->member->name);
}

bool
ha_member_query(const HaMemberLogin *login, const char *sql, char *text, size_t size, HaFault *fault)
{
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_PASSWORD_SIZE];
	bool ok;

	text[0] = '\0';
	ok = prepare(login, conninfo, password, fault) &&
		ha_pgconn_ask(conninfo, password, sql, text, size, login->limit_us, fault);
	ha_mac_wipe(password, sizeof(password));
	return ok;
}

struct pg_conn *
ha_member_connect(const HaMemberLogin *login, HaFault *fault)
{
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_PASSWORD_SIZE];
	struct pg_conn *conn = prepare(login, conninfo, password, fault) ?
		ha_pgconn_open(conninfo, password, login->limit_us, fault) :
		NULL;

	ha_mac_wipe(password, sizeof(password));
	return conn;
}
