/*
 * jobs.c: see jobs.h.
 */
#include "runtime/server/compat.h"

#include "jobs/server/jobs.h"

#include <sys/resource.h>

#include "access/xact.h"
#include "common/clock.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "runtime/server/encoding.h"
#include "runtime/server/words.h"
#include "utils/builtins.h"
#include "utils/timeout.h"

#define REST_FACTOR 400
#define CREDIT_US (HA_US_PER_MS * 1000 * 600)	 /* unused time can be spent later */
#define REST_MAX_US (HA_US_PER_MS * 1000 * 2700) /* views distrust samples that are an hour old */

const char *const ha_database_state_name[] = {
	[HA_DATABASE_NOT_CHECKED] = "not checked",
	[HA_DATABASE_NO_EXTENSION] = "no extension",
	[HA_DATABASE_OUTDATED] = "outdated",
	[HA_DATABASE_WATCHED] = "watched",
};

void
ha_job_finish(HaJobSlot *slot, HaJobState state, const char *data, size_t bytes)
{
	if (bytes > sizeof(slot->data))
	{
		state = HA_JOB_FAILED;
		data = "the job's request or reply is too large";
		bytes = strlen(data);
	}
	memcpy(slot->data, data, bytes);
	slot->bytes = (uint32) bytes;
	pg_write_barrier();
	pg_atomic_write_u32(&slot->state, state);
}

bool
ha_job_post(HaJobClient client, Oid database, const char *name, const char *function, StringInfo request)
{
	HaJobSlot *slot = &ha_jobs_shmem->slot[client];

	if (pg_atomic_read_u32(&slot->state) == HA_JOB_POSTED)
		return false;
	slot->database = database;
	slot->cpu_us = 0;
	namestrcpy(&slot->name, name);
	namestrcpy(&slot->function, function);
	ha_job_finish(slot, HA_JOB_POSTED, request->data, request->len);
	ha_shmem_wake(&ha_shmem->monitor_proc);
	return true;
}

HaJobState
ha_job_reply(HaJobClient client, StringInfo reply)
{
	HaJobSlot *slot = &ha_jobs_shmem->slot[client];
	HaJobState state = pg_atomic_read_u32(&slot->state);

	pg_read_barrier();
	initStringInfo(reply);
	if (state != HA_JOB_POSTED)
		appendBinaryStringInfo(reply, slot->data, (int) slot->bytes);
	return state;
}

void
ha_job_put_text(StringInfo message, const char *text)
{
	pq_sendbyte(message, text != NULL);
	if (text == NULL)
		return;
	text = ha_encoding_convert(text, GetDatabaseEncoding(), PG_UTF8);
	appendBinaryStringInfo(message, text, (int) strlen(text) + 1);
}

char *
ha_job_get_text(StringInfo message)
{
	return pq_getmsgbyte(message) ? ha_encoding_convert(pq_getmsgrawstring(message), PG_UTF8, GetDatabaseEncoding()) :
									NULL;
}

const HaDatabaseList *
ha_job_databases(void)
{
	static HaDatabaseList list;
	static uint64 read_version = 0;
	uint64 version = ha_shmem != NULL ? pg_atomic_read_u64(&ha_jobs_shmem->databases_box.version) : 0;

	if (version == read_version)
		return &list;
	if (ha_box_read(&ha_jobs_shmem->databases_box, ha_jobs_shmem->databases, &list, sizeof(list)))
		read_version = version;
	else
		memset(&list, 0, offsetof(HaDatabaseList, database));
	return &list;
}

HaUs
ha_job_cpu_us(void)
{
	struct rusage used;

	getrusage(RUSAGE_SELF, &used);
	return (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000 * HA_US_PER_MS + used.ru_utime.tv_usec +
		used.ru_stime.tv_usec;
}

void
ha_job_charge(HaUs *rested_us, HaUs cpu_us)
{
	HaUs now_us = ha_clock_boot_us();
	uint32 shares = ha_job_databases()->installed;
	HaUs from_us = now_us - CREDIT_US / Max(shares / 4, 1);

	if (*rested_us != 0)
		from_us = Max(from_us, *rested_us);
	*rested_us = Min(from_us + cpu_us * REST_FACTOR * Max(shares, 1), now_us + REST_MAX_US);
}

char *
ha_job_catch_error(MemoryContext caller)
{
	ErrorData *error;

	MemoryContextSwitchTo(caller);
	HOLD_INTERRUPTS();
	disable_all_timeouts(false);
	error = CopyErrorData();
	FlushErrorState();
	AbortCurrentTransaction();
	RESUME_INTERRUPTS();
	return ha_words_cut(error->message, HA_JOB_ERROR_SIZE);
}
