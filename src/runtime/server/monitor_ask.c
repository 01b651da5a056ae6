/*
 * monitor_ask.c: see monitor_ask.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/monitor_ask.h"

#include "peer/key.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "pgtools/pgconn.h"
#include "pgtools/pgconn_pool.h"
#include "pgtools/schema.h"
#include "runtime/server/guc.h"
#include "runtime/server/monitor_transaction.h"

#define LATER_MS 1000

static bool keeps_sessions = false;

void
ha_monitor_keep_sessions(bool keep)
{
	if (keep != keeps_sessions)
		(keep ? ha_pgconn_pool_begin : ha_pgconn_pool_end)();
	keeps_sessions = keep;
}

static bool
interrupted(void)
{
	return InterruptPending;
}

static PGresult *
query_by_key(const HaMember *member, const char *database, HaSql sql, int32 limit_ms, HaFault *fault)
{
	char path[MAXPGPATH];
	HaKey key;
	const HaMemberLogin login = {&key, member, HA_MONITOR_APPLICATION, limit_ms * HA_US_PER_MS, .database = database};
	HaKeyError error;
	HaPgTarget target;
	PGresult *result;

	ha_guc_key_path(path);
	error = ha_key_read(path, &key);
	if (error != HA_KEY_OK)
	{
		ha_fault(fault, ha_key_hint(error), "%s", ha_key_text(error));
		return NULL;
	}
	target = ha_member_login(&login);
	target.expires = true;
	result = ha_pgconn_query(target, sql, fault);
	ha_key_wipe(&key);
	return result;
}

bool
ha_monitor_ask_rows(const HaMember *member, const char *database, HaSql sql, int32 limit_ms, List **rows,
					HaFault *fault)
{
	PGresult *result;
	bool ok;

	ha_monitor_commit();
	/* Without a timeout of its own, the member's backend would wait on. */
	sql.word[0] = psprintf("SET statement_timeout = %d; %s%s", limit_ms + LATER_MS,
						   ha_schema_is_used(sql.word[0]) ? HA_SCHEMA_ENTER "; " : "", sql.word[0]);
	sql.as_literals = true;
	ha_pgconn_interrupted = interrupted;
	result = query_by_key(member, database, sql, limit_ms, fault);
	ok = result != NULL;
	*rows = NIL;
	for (int row = 0; row < PQntuples(result); row++)
	{
		char **values = palloc0((PQnfields(result) + 1) * sizeof(char *));

		for (int column = 0; column < PQnfields(result); column++)
			values[column] = pstrdup(PQgetvalue(result, row, column));
		*rows = lappend(*rows, values);
	}
	PQclear(result);
	CHECK_FOR_INTERRUPTS();
	return ok;
}

char *
ha_monitor_ask(const HaMember *member, const char *database, HaSql sql, int32 limit_ms, HaFault *fault)
{
	List *rows;
	char *value;

	if (!ha_monitor_ask_rows(member, database, sql, limit_ms, &rows, fault))
		return NULL;
	value = rows != NIL ? *(char **) linitial(rows) : NULL;
	return value != NULL ? value : pstrdup("");
}
