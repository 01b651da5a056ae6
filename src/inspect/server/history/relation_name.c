/*
 * relation_name.c: see relation_name.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/relation_name.h"

#include "commands/dbcommands.h"
#include "common/clock.h"
#include "inspect/server/history/shmem.h"
#include "libpq/pqformat.h"
#include "runtime/server/encoding.h"
#include "runtime/server/jobs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define CACHED_MAX 64
#define CACHE_US (60000 * HA_US_PER_MS)

typedef struct Cached
{
	Oid database;
	Oid relation;
	HaUs until_us;
	char name[HA_TARGET_SIZE];
} Cached;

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

const char *
ha_relation_name(Oid database, Oid relation)
{
	static Cached cache[CACHED_MAX];
	static uint32 requests = 0;
	static Cached *asked = NULL;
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
		asked->until_us = ha_clock_boot_us() + CACHE_US;
		asked = NULL;
	}
	for (int i = 0; i < CACHED_MAX; i++)
	{
		if (cache[i].database == database && cache[i].relation == relation && ha_clock_boot_us() < cache[i].until_us)
			return cache[i].name;
	}
	if (name == NULL)
		return "";
	resetStringInfo(&message);
	pq_sendint32(&message, relation);
	if (asked == NULL && ha_job_post(HA_JOB_NAMES, database, name, "ha_job_relation_name", &message))
	{
		asked = &cache[requests++ % CACHED_MAX];
		*asked = (Cached){.database = database, .relation = relation};
	}
	return NULL;
}
