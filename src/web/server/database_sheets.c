/*
 * database_sheets.c: see database_sheets.h.
 */
#include "runtime/server/compat.h"

#include "web/server/database_sheets.h"

#include "common/clock.h"
#include "libpq/pqformat.h"
#include "jobs/server/job_queue.h"
#include "runtime/server/sandbox.h"
#include "utils/guc.h"
#include "web/server/sheet_query.h"
#include "runtime/server/monitor_query.h"

#define ROWS_MAX 1000 /* of one sheet, shared by all databases */

/* A sheet's cells, without its spare room. */
typedef struct Rows
{
	uint32 count;
	uint32 bytes;
	char *cells;
	bool failed;
} Rows;

/* Each target's data is Rows[HA_SAMPLE_COUNT]. */
static HaJobQueue queue = {.client = HA_JOB_METRICS, .function = "ha_database_sheets_job"};

void
ha_database_sheets_job(StringInfo request, StringInfo reply)
{
	int top = (int) pq_getmsgint(request, 4);
	HaSheet *sheet = palloc(sizeof(HaSheet));

	SetConfigOption("stats_fetch_consistency", "none", PGC_SUSET, PGC_S_SESSION);
	ha_rights_begin(InvalidOid, NULL);
	for (HaSampleId id = HA_SAMPLE_FIRST_PER_DATABASE; id < HA_SAMPLE_COUNT; id++)
	{
		SPIPlanPtr plan = NULL;
		uint32 count = 0;

		ha_sheet_query(id, top, &plan, sheet);
		ha_monitor_commit();
		for (HaSheetRow row = {0}; ha_sheet_next(sheet, &row);)
			count++;
		pq_sendint32(reply, count);
		pq_sendint32(reply, sheet->bytes);
		pq_sendbytes(reply, sheet->cells, (int) sheet->bytes);
	}
}

static void
store_reply(HaJobTarget *target, StringInfo reply, bool failed)
{
	if (target->data == NULL)
		target->data = MemoryContextAllocZero(target->memory, sizeof(Rows) * HA_SAMPLE_COUNT);
	target->due_us = queue.posted_us + ha_sampling_wait_us(&ha_sampling[HA_SAMPLE_FIRST_PER_DATABASE], 0);
	for (HaSampleId id = HA_SAMPLE_FIRST_PER_DATABASE; id < HA_SAMPLE_COUNT; id++)
	{
		Rows *rows = (Rows *) target->data + id;

		if (failed && !rows->failed && id == HA_SAMPLE_FIRST_PER_DATABASE)
			ereport(WARNING,
					errmsg("pg_haops: could not sample the tables of database %u: %s", target->database.oid,
						   reply->data));
		if (rows->cells != NULL)
			pfree(rows->cells);
		*rows = (Rows){.failed = failed};
		if (failed)
			continue;
		rows->count = pq_getmsgint(reply, 4);
		rows->bytes = pq_getmsgint(reply, 4);
		rows->cells = MemoryContextAlloc(target->memory, rows->bytes);
		pq_copymsgbytes(reply, rows->cells, (int) rows->bytes);
	}
}

bool
ha_database_sheets_poll(void)
{
	bool changed = ha_job_queue_update(&queue);
	StringInfoData message;
	bool failed;
	HaJobTarget *ended = ha_job_queue_reply(&queue, &message, &failed);
	HaJobTarget *next;

	if (ended != NULL)
		store_reply(ended, &message, failed);
	next = ha_job_queue_next(&queue);
	if (next != NULL)
	{
		int share = ROWS_MAX / (list_length(queue.targets) + 1);

		initStringInfo(&message);
		pq_sendint32(&message, Min(Max(share - 1, 0), HA_SAMPLING_TOP));
		ha_job_queue_post(&queue, next, &message);
	}
	return changed || ended != NULL;
}

const HaSheet *
ha_database_sheets_merge(HaSampleId id, const HaSheet *own)
{
	static HaSheet all;

	if (id < HA_SAMPLE_FIRST_PER_DATABASE || own->taken_us == 0)
		return own;
	memcpy(&all, own, offsetof(HaSheet, cells) + own->bytes);
	for (int i = 0; i < list_length(queue.targets); i++)
	{
		const Rows *rows = ((HaJobTarget *) list_nth(queue.targets, i))->data;

		if (rows == NULL)
			continue;
		rows += id;
		if (rows->failed)
			all.failed = true;
		else if (rows->bytes > sizeof(all.cells) - all.bytes)
			all.dropped += rows->count;
		else
		{
			memcpy(all.cells + all.bytes, rows->cells, rows->bytes);
			all.bytes += rows->bytes;
		}
	}
	return &all;
}

void
ha_database_sheets_watched(HaSheet *sheet)
{
	const HaDatabaseList *list = ha_job_databases();

	ha_sheet_begin(sheet, 3);
	for (uint32 i = 0; i < list->count; i++)
	{
		const HaDatabase *database = &list->database[i];
		const char *watched = ha_database_is_watched(database) ? "1" : database->login_fails ? "0" : NULL;
		const char *cell[] = {NameStr(database->name), watched, ha_database_state_name(database)};

		ha_sheet_add(sheet, cell);
	}
}
