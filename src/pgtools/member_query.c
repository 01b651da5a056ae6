/*
 * member_query.c: see member_query.h.
 */
#include "pgtools/member_query.h"

#include "peer/resolver.h"
#include "common/files.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <openssl/evp.h>

static HaUs usual_limit_us = 10 * HA_SECOND_US;

void
ha_member_shorten_limit(HaUs limit_us)
{
	usual_limit_us = limit_us < usual_limit_us ? limit_us : usual_limit_us;
}

HaPgTarget
ha_member_login(const HaMemberLogin *login)
{
	HaPgTarget target = {login->limit_us, .key = login->key, .replication = login->replication,
						 .member = login->member};

	if (ha_resolver_lookup(login->member->sql_host, &(HaHost){""}, &target.fault) &&
		!(ha_login_conninfo(login->key, login->member, login->application, target.conninfo) &&
		  ha_pgconn_add(target.conninfo, sizeof(target.conninfo), "dbname", login->database)))
	{
		target.conninfo[0] = '\0';
		ha_fault(&target.fault, NULL, "could not prepare the login to %s", login->member->name);
	}
	return target;
}

static void
name_member(const HaMember *member, HaFault *fault)
{
	const HaFault cause = *fault;

	snprintf(fault->text, sizeof(fault->text), "PostgreSQL on %s at %s: %.850s", member->name, member->sql_host,
			 cause.text);
}

HaPgTarget
ha_member_target(const HaKey *key, const HaMember *member)
{
	HaPgTarget target = ha_member_login(&(HaMemberLogin){key, member, "pg_haops", .limit_us = usual_limit_us});

	target.explain = name_member;
	return target;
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
		ok = ha_pgconn_value(
			ha_member_login(login),
			HA_SQL("SELECT replace(encode(pg_read_binary_file($1, $2, $3, true), 'base64'), chr(10), '')", from,
				   ha_pgconn_number(at).text, ha_pgconn_number(PIECE_BYTES).text),
			text, TEXT_BYTES, fault);
		there = ok && EVP_DecodeBlock(bytes + at, (unsigned char *) text, (int) strlen(text)) > 0;
	}
	if (ok && there)
		ok = ha_files_write(to, bytes, size, 0600, fault);
	free(text);
	free(bytes);
	return ok;
}
