/*
 * job_queue.c: see job_queue.h.
 */
#include "runtime/server/compat.h"

#include "jobs/server/job_queue.h"

#include "common/clock.h"
#include "utils/memutils.h"

#define RETRY_US (5000 * HA_US_PER_MS)

static HaJobTarget *
new_target(void)
{
	MemoryContext memory = AllocSetContextCreate(TopMemoryContext, "pg_haops database", 0, 1024, 8192);
	HaJobTarget *target = MemoryContextAllocZero(memory, sizeof(HaJobTarget));

	target->memory = memory;
	return target;
}

/* Both lists are sorted by OID. Drops the targets from *next on that precede the database, or all if it is NULL. */
static HaJobTarget *
advance(HaJobQueue *queue, int *next, const HaDatabase *database)
{
	while (*next < list_length(queue->targets))
	{
		HaJobTarget *target = list_nth(queue->targets, *next);

		if (database != NULL && target->database.oid > database->oid)
			break;
		(*next)++;
		if (database != NULL && target->database.oid == database->oid &&
			strcmp(NameStr(target->database.name), NameStr(database->name)) == 0)
			return target;
		if (queue->running == target)
			queue->running = NULL;
		MemoryContextDelete(target->memory);
	}
	return NULL;
}

bool
ha_job_queue_update(HaJobQueue *queue)
{
	uint64 version = pg_atomic_read_u64(&ha_jobs_shmem->databases_box.version);
	const HaDatabaseList *list = ha_job_databases();
	MemoryContext caller;
	List *targets = NIL;
	int next = 0;

	if (version == queue->version)
		return false;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	for (const HaDatabase *database = list->database; database < list->database + list->count; database++)
	{
		HaJobTarget *target;

		if (database->oid == MyDatabaseId && !queue->includes_own)
			continue;
		target = advance(queue, &next, database);
		target = target != NULL ? target : new_target();
		target->database = *database;
		targets = lappend(targets, target);
	}
	(void) advance(queue, &next, NULL);
	list_free(queue->targets);
	queue->targets = targets;
	queue->of_primary = list->of_primary;
	queue->version = version;
	MemoryContextSwitchTo(caller);
	return true;
}

HaJobTarget *
ha_job_queue_next(const HaJobQueue *queue)
{
	HaUs first_us = ha_clock_boot_us();
	HaJobTarget *first = NULL;

	for (int i = 0; queue->running == NULL && i < list_length(queue->targets); i++)
	{
		HaJobTarget *target = list_nth(queue->targets, i);

		if (target->database.state != HA_DATABASE_NOT_CHECKED && Max(target->due_us, target->rested_us) < first_us)
		{
			first = target;
			first_us = Max(target->due_us, target->rested_us);
		}
	}
	return first;
}

void
ha_job_queue_post(HaJobQueue *queue, HaJobTarget *target, StringInfo request)
{
	if (!ha_job_post(queue->client, target->database.oid, NameStr(target->database.name), queue->function, request))
		return;
	queue->running = target;
	queue->posted_us = ha_clock_boot_us();
}

void
ha_job_queue_continue(HaJobQueue *queue, HaJobTarget *target, const HaDatabase *database, const char *function,
					  StringInfo request)
{
	if (ha_job_post(queue->client, database->oid, NameStr(database->name), function, request))
		queue->running = target;
}

HaJobTarget *
ha_job_queue_reply(HaJobQueue *queue, StringInfo reply, bool *failed)
{
	HaJobTarget *target = queue->running;
	HaJobState state = target != NULL ? ha_job_reply(queue->client, reply) : HA_JOB_POSTED;

	if (state == HA_JOB_POSTED)
		return NULL;
	queue->running = NULL;
	if (state == HA_JOB_GAVE_WAY)
	{
		target->rested_us = ha_clock_boot_us() + RETRY_US;
		return NULL;
	}
	ha_job_charge(&target->rested_us, ha_jobs_shmem->slot[queue->client].cpu_us);
	*failed = state == HA_JOB_FAILED;
	return target;
}
