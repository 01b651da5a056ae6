/*
 * jobs.c: see jobs.h.
 */
#include "runtime/server/intervals.h"
#include "runtime/server/compat.h"

#include "jobs/server/jobs.h"

#include <sys/resource.h>

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "common/file_utils.h"
#include "common/files.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "runtime/server/encoding.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/monitor_transaction.h"
#include "runtime/server/words.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#define CREDIT_US (HA_US_PER_MS * 1000 * 600)	 /* unused time can be spent later */
#define REST_MAX_US (HA_US_PER_MS * 1000 * 2700) /* views distrust samples that are an hour old */

/* ---- Requests and replies ---- */

/* PostgreSQL removes such files when it starts, and no backup copies them. */
static const char *
overflow_path(const HaJobSlot *slot)
{
	return psprintf("base/" PG_TEMP_FILES_DIR "/" PG_TEMP_FILE_PREFIX ".pg_haops_job_%d",
					(int) (slot - ha_jobs_shmem->slot));
}

static bool
write_overflow(const HaJobSlot *slot, const char *data, size_t bytes)
{
	FILE *file;

	(void) MakePGDirectory("base/" PG_TEMP_FILES_DIR);
	file = fopen(overflow_path(slot), "we");
	return file != NULL && (fwrite(data, bytes, 1, file) == 1) + (fclose(file) == 0) == 2;
}

void
ha_job_finish(HaJobSlot *slot, HaJobState state, const char *data, size_t bytes)
{
	if (slot->bytes > sizeof(slot->data))
		ha_files_discard(overflow_path(slot));
	if (bytes > sizeof(slot->data) && !write_overflow(slot, data, bytes))
	{
		state = HA_JOB_FAILED;
		data = psprintf("could not write the job's temporary file: %m");
		bytes = strlen(data);
	}
	if (bytes <= sizeof(slot->data))
		memcpy(slot->data, data, bytes);
	slot->bytes = (uint32) bytes;
	pg_write_barrier();
	pg_atomic_write_u32(&slot->state, state);
}

bool
ha_job_read(const HaJobSlot *slot, StringInfo message)
{
	size_t bytes = slot->bytes;
	char *data = bytes > sizeof(slot->data) ? ha_files_read(overflow_path(slot), MaxAllocSize, &bytes) : NULL;

	if (slot->bytes > sizeof(slot->data) && data == NULL)
		return false;
	appendBinaryStringInfo(message, data != NULL ? data : slot->data, (int) bytes);
	free(data);
	return true;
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
	return state == HA_JOB_POSTED || ha_job_read(slot, reply) ? state : HA_JOB_GAVE_WAY;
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

/* ---- The databases ---- */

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

const HaDatabase *
ha_job_database(const char *name)
{
	const HaDatabaseList *list = ha_job_databases();

	for (uint32 i = 0; i < list->count; i++)
	{
		if (strcmp(NameStr(list->database[i].name), name) == 0)
			return &list->database[i];
	}
	return NULL;
}

bool
ha_database_is_watched(const HaDatabase *database)
{
	return database->state != HA_DATABASE_NOT_CHECKED && !database->login_fails;
}

const char *
ha_database_state_name(const HaDatabase *database)
{
	return ha_database_is_watched(database) ? "watched" : database->login_fails ? "unreachable" : "not checked";
}

/* ---- In a job ---- */

NameData
ha_job_settle_in(void)
{
	HeapTuple tuple = SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(MyDatabaseId));
	Form_pg_database database;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for database %u", MyDatabaseId);
	database = (Form_pg_database) GETSTRUCT(tuple);
	/* The owner's DROP DATABASE ... FORCE fails unless he may signal every process there. */
	if (ha_shmem == NULL || strcmp(NameStr(database->datname), ha_guc_database) != 0)
		MyProc->roleId = database->datdba;
	return database->datname;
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
	uint32 shares = ha_job_databases()->count;
	HaUs rest_factor = ha_interval_us(HA_INTERVAL_JOB_REST) / (1000 * HA_US_PER_MS);
	HaUs from_us = now_us - CREDIT_US / Max(shares / 4, 1);

	if (*rested_us != 0)
		from_us = Max(from_us, *rested_us);
	*rested_us = Min(from_us + cpu_us * rest_factor * Max(shares, 1), now_us + REST_MAX_US);
}

char *
ha_job_catch_error(MemoryContext caller)
{
	return ha_words_cut(ha_monitor_catch_error(caller), HA_JOB_ERROR_SIZE);
}
