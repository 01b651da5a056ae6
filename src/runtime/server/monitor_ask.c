/*
 * monitor_ask.c: see monitor_ask.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/monitor_ask.h"

#include "peer/key.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"
#include "runtime/server/guc.h"
#include "runtime/server/monitor_transaction.h"

#define WHO "pg_haops monitor"
#define LATER_MS 1000
#define ANSWER_MAX (64 * 1024 * 1024) /* memory that is not written to costs nothing */

static bool
interrupted(void)
{
	return InterruptPending;
}

static bool
ask(const HaMember *member, const char *database, const char *query, int32 limit_ms, char *text, HaFault *fault)
{
	char path[MAXPGPATH];
	HaKey key;
	const HaMemberLogin login = {&key, member, WHO, limit_ms * HA_US_PER_MS, .database = database};
	HaKeyError error;
	bool ok;

	ha_guc_key_path(path);
	error = ha_key_read(path, &key);
	if (error != HA_KEY_OK)
		return ha_fault(fault, ha_key_hint(error), "%s", ha_key_text(error));
	ok = ha_member_query(&login, query, text, ANSWER_MAX, fault);
	ha_key_wipe(&key);
	return ok;
}

char *
ha_monitor_ask(const HaMember *member, const char *database, const char *query, int32 limit_ms, HaFault *fault)
{
	char *text = palloc_extended(ANSWER_MAX, MCXT_ALLOC_HUGE);
	bool ok;

	ha_monitor_commit();
	if (ha_schema_is_used(query))
		query = psprintf(HA_SCHEMA_ENTER "; %s", query);
	query = psprintf("SET statement_timeout = %d; %s", limit_ms + LATER_MS, query); /* else its backend would wait on */
	ha_pgconn_interrupted = interrupted;
	ok = ask(member, database, query, limit_ms, text, fault);
	CHECK_FOR_INTERRUPTS();
	if (ok)
		return text;
	pfree(text);
	return NULL;
}
