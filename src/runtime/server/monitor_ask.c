/*
 * monitor_ask.c: see monitor_ask.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/monitor_ask.h"

#include "peer/key.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"
#include "runtime/server/guc.h"

#define WHO "pg_haops monitor"
#define LATER_MS 1000
#define ANSWER_MAX (64 * 1024 * 1024) /* memory that is not written to costs nothing */

static bool
interrupted(void)
{
	return InterruptPending;
}

static bool
log_in(const HaMember *member, char conninfo[HA_LOGIN_CONNINFO_SIZE], char password[HA_LOGIN_PASSWORD_SIZE],
	   HaFault *fault)
{
	char path[MAXPGPATH];
	HaKey key;
	HaKeyError error;
	bool ok;

	ha_guc_key_path(path);
	error = ha_key_read(path, &key);
	if (error != HA_KEY_OK)
		return ha_fault(fault, ha_key_hint(error), "%s", ha_key_text(error));
	ok = ha_login_password(&key, password) && ha_login_conninfo(&key, member, WHO, conninfo);
	ha_key_wipe(&key);
	return ok;
}

char *
ha_monitor_ask(const HaMember *member, const char *database, const char *query, int32 limit_ms, char *why,
			   size_t why_size)
{
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_PASSWORD_SIZE];
	char *text = palloc_extended(ANSWER_MAX, MCXT_ALLOC_HUGE);
	HaFault fault = {0};
	bool ok;

	if (ha_schema_is_used(query))
		query = psprintf(HA_SCHEMA_ENTER "; %s", query);
	query = psprintf("SET statement_timeout = %d; %s", limit_ms + LATER_MS, query); /* else its backend would wait on */
	ha_pgconn_interrupted = interrupted;
	ok = log_in(member, conninfo, password, &fault) && ha_login_set_database(database, conninfo) &&
		ha_pgconn_ask(conninfo, password, query, text, ANSWER_MAX, limit_ms * HA_US_PER_MS, &fault);
	ha_mac_wipe(password, sizeof(password));
	CHECK_FOR_INTERRUPTS();
	if (ok)
		return text;
	strlcpy(why, fault.text, why_size);
	pfree(text);
	return NULL;
}
