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

static void
collect_from(const HaMember *member, const char *domain, const char *database, const char *query, int32 limit_ms)
{
	HaFault why;
	char *answer = ha_monitor_ask(member, database, query, ASK_LIMIT_MS, &why);
	char *store = psprintf(answer != NULL ? "SELECT haops_internal.%s_store($1, $2::pg_catalog.json)" :
											"SELECT haops_internal.%s_missed($1, $2)",
						   domain);

	(void) ha_monitor_query(store, 2,
							(const char *const[]){member->name,
												  answer != NULL ? answer : pnstrdup(why.text, WHY_SIZE - 1)},
							limit_ms);
	pfree(store);
	if (answer != NULL)
		pfree(answer);
}

void
ha_monitor_collect(const char *domain, Oid database, int32 limit_ms)
{
	HaStatus *status = palloc(sizeof(HaStatus));
	char *name;
	char *query;

	if (!ha_shmem_status(status) || !status->has_config)
		return;
	name = ha_monitor_query(psprintf("SELECT datname FROM pg_catalog.pg_database WHERE oid = %u", database), 0, NULL,
							limit_ms);
	query = ha_monitor_query(psprintf("SELECT haops_internal.%s_query()", domain), 0, NULL, limit_ms);
	for (uint32 i = 0; name != NULL && query != NULL && i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];

		if ((member->flags & HA_MEMBER_DATA) && member->id != status->id)
			collect_from(member, domain, name, query, limit_ms);
	}
	pfree(status);
}
