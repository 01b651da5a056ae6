/*
 * monitor_collect.c: see monitor_collect.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor_collect.h"

#include "runtime/server/monitor_ask.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/shmem.h"
#include "peer/pure/status.h"

#define ASK_LIMIT_MS 5000
#define WHY_SIZE 256

typedef struct Store
{
	const char *domain;
	int32 limit_ms;
} Store;

void
ha_monitor_ask_members(const char *query, HaMemberAnswer take, void *arg)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	char *name;

	if (!ha_shmem_status(status) || !status->has_config)
		return;
	name = ha_monitor_query("SELECT pg_catalog.current_database()", 0, NULL, ASK_LIMIT_MS);
	for (uint32 i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];
		HaFault why;
		char *answer;

		if (!(member->flags & HA_MEMBER_DATA) || member->id == status->id)
			continue;
		answer = ha_monitor_ask(member, name, HA_SQL(query), ASK_LIMIT_MS, &why);
		take(arg, member->name, answer, answer == NULL ? pnstrdup(why.text, WHY_SIZE - 1) : NULL);
		if (answer != NULL)
			pfree(answer);
	}
	pfree(status);
}

static void
store_answer(void *arg, const char *member, const char *answer, const char *fault)
{
	const Store *store = arg;
	char *query = psprintf(answer != NULL ? "SELECT haops_internal.%s_store($1, $2::pg_catalog.json)" :
											"SELECT haops_internal.%s_missed($1, $2)",
						   store->domain);

	(void) ha_monitor_query(query, 2, (const char *const[]){member, answer != NULL ? answer : fault}, store->limit_ms);
}

void
ha_monitor_collect(const char *domain, int32 limit_ms)
{
	ha_monitor_ask_members(ha_monitor_query(psprintf("SELECT haops_internal.%s_query()", domain), 0, NULL, limit_ms),
						   store_answer, &(Store){domain, limit_ms});
}
