/*
 * relation_name.c: see relation_name.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/relation_name.h"

#include "catalog/pg_authid.h"
#include "commands/dbcommands.h"
#include "common/clock.h"
#include "inspect/server/history/shmem.h"
#include "libpq/pqformat.h"
#include "runtime/server/encoding.h"
#include "jobs/server/jobs.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define CACHE_US ((HaUs) 600000 * HA_US_PER_MS)

extern PGDLLEXPORT void ha_job_relation_name(StringInfo request, StringInfo reply);

static const char *
local_name(Oid relation)
{
	char *name = get_rel_name(relation);
	char *schema = get_namespace_name(get_rel_namespace(relation));

	return name != NULL ? ha_encoding_to_utf8(quote_qualified_identifier(schema, name), MyDatabaseId) : "";
}

void
ha_job_relation_name(StringInfo request, StringInfo reply)
{
	StartTransactionCommand();
	appendStringInfoString(reply, local_name(pq_getmsgint(request, sizeof(Oid))));
	CommitTransactionCommand();
}

static const char *
find(const HaCachedName *cache, Oid database, Oid relation)
{
	for (int i = 0; i < HA_CACHED_NAMES_MAX; i++)
	{
		if (cache[i].database == database && cache[i].relation == relation && ha_clock_boot_us() < cache[i].until_us)
			return cache[i].name;
	}
	return NULL;
}

char *
ha_relation_name_if_known(Oid database, Oid relation)
{
	static HaCachedName cache[HA_CACHED_NAMES_MAX];
	const char *name = NULL;

	if (ha_shmem != NULL && has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS) &&
		ha_box_read(&ha_recorder_shmem->names_box, ha_recorder_shmem->names, cache, sizeof(cache)))
		name = find(cache, database, relation);
	return name != NULL && name[0] != '\0' ? ha_encoding_from_utf8(name) : NULL;
}

const char *
ha_relation_name(Oid database, Oid relation)
{
	static HaCachedName cache[HA_CACHED_NAMES_MAX];
	static uint32 requests = 0;
	static HaCachedName *asked = NULL;
	const char *name = get_database_name(database);
	StringInfoData message;
	HaJobState state;

	if (database == MyDatabaseId || !OidIsValid(database))
		return local_name(relation);
	initStringInfo(&message);
	state = ha_job_reply(HA_JOB_NAMES, &message);
	if (asked != NULL && state != HA_JOB_POSTED)
	{
		strlcpy(asked->name, state == HA_JOB_DONE ? message.data : "", sizeof(asked->name));
		asked->until_us = ha_clock_boot_us() + (state == HA_JOB_DONE ? CACHE_US : CACHE_US / 60);
		asked = NULL;
		ha_box_write(&ha_recorder_shmem->names_box, ha_recorder_shmem->names, cache, sizeof(cache));
	}
	if (find(cache, database, relation) != NULL)
		return find(cache, database, relation);
	if (name == NULL)
		return "";
	resetStringInfo(&message);
	pq_sendint32(&message, relation);
	if (asked == NULL && ha_job_post(HA_JOB_NAMES, database, name, "ha_job_relation_name", &message))
	{
		asked = &cache[requests++ % HA_CACHED_NAMES_MAX];
		*asked = (HaCachedName){.database = database, .relation = relation};
	}
	return NULL;
}
