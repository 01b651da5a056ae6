/*
 * member_query.c: see member_query.h.
 */
#include "pgtools/member_query.h"

#include "common/mac.h"
#include "peer/resolver.h"
#include "common/files.h"
#include "common/path.h"
#include <errno.h>
#include <stdlib.h>
#include <openssl/evp.h>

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

#define PIECE_BYTES (18 * 1024 * 1024) /* a login for each: a usual segment is one. A multiple of 3, for base 64 */
#define TEXT_BYTES ((size_t) PIECE_BYTES / 3 * 4 + 16)

bool
ha_member_copy_file(const HaMemberLogin *login, const char *from, uint32_t size, const char *to, HaFault *fault)
{
	unsigned char *bytes = malloc((size_t) size + TEXT_BYTES);
	char *text = malloc(TEXT_BYTES);
	bool ok = bytes != NULL && text != NULL;
	bool there = true;

	if (!ok)
		ha_fault(fault, NULL, "out of memory");
	for (uint32_t at = 0; ok && there && at < size; at += PIECE_BYTES)
	{
		HaPath sql = ha_path("SELECT replace(encode(pg_read_binary_file('%s', %u, %d, true), 'base64'), chr(10), '')",
							 from, at, PIECE_BYTES);

		ok = ha_member_query(login, sql.text, text, TEXT_BYTES, fault);
		there = ok && EVP_DecodeBlock(bytes + at, (unsigned char *) text, (int) strlen(text)) > 0;
	}
	if (ok && there && !ha_files_write(to, bytes, size, 0600))
		ok = ha_fault(fault, NULL, "\"%s\" can't be written: %s", to, strerror(errno));
	free(text);
	free(bytes);
	return ok;
}
