/*
 * worker_job.c: the process of one job. It looks for the extension in its database, and runs a client's request.
 */
#include "runtime/server/compat.h"

#include <unistd.h>

#include "access/xact.h"
#include "jobs/server/jobs.h"
#include "jobs/server/launch.h"
#include "runtime/server/catalog_version.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/hook.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/memutils.h"

static uint32 own_number;
static emit_log_hook_type prev_emit_log_hook = NULL;

/* The job works on a copy of its order. One that has outlived its monitor, or was abandoned, must report nothing. */
static void
end_if_superseded(void)
{
	if (pg_atomic_read_u32(&ha_jobs_shmem->job_number) != own_number)
		proc_exit(0);
}

static void
publish(const HaJob *job)
{
	end_if_superseded();
	ha_jobs_shmem->job = *job;
}

static void
reply(HaJob *job, HaJobState state, const char *data, size_t bytes)
{
	HaJobSlot *slot = &ha_jobs_shmem->slot[job->client];

	QueryCancelPending = false;
	CHECK_FOR_INTERRUPTS();
	job->replied = true;
	publish(job);
	slot->cpu_us = ha_job_cpu_us();
	ha_job_finish(slot, state, data, bytes);
}

static void
run_request(HaJob *job, const char *database)
{
	const HaJobSlot *slot = &ha_jobs_shmem->slot[job->client];
	bool renamed = strcmp(database, NameStr(slot->name)) != 0;

	PG_TRY();
	{
		HaJobFunction function = (HaJobFunction) load_external_function("pg_haops", NameStr(slot->function), true,
																		NULL);
		StringInfo request = makeStringInfo();
		StringInfo result = makeStringInfo();

		if (!ha_job_read(slot, request))
			elog(ERROR, "could not read the job's temporary file: %m");
		ha_task_of_process(job->database, "job", ha_job_task(job->client));
		if (ha_task_enter(job->database, "job", ha_job_task(job->client)) != NULL)
			proc_exit(0);
		if (!renamed)
			function(request, result);
		reply(job, renamed ? HA_JOB_GAVE_WAY : HA_JOB_DONE, result->data, result->len);
	}
	PG_CATCH();
	{
		const char *message = ha_job_catch_error(TopMemoryContext);

		reply(job, HA_JOB_FAILED, message, strlen(message));
	}
	PG_END_TRY();
}

static HaDatabaseState
state_of_extension(void)
{
	HaCatalogAge age = ha_catalog_age();

	if (age == HA_CATALOG_ABSENT)
		return HA_DATABASE_NO_EXTENSION;
	if (age == HA_CATALOG_TOO_OLD)
		return HA_DATABASE_TOO_OLD;
	return HA_DATABASE_INSTALLED;
}

static void
check_database(HaJob *job, Name name)
{
	StartTransactionCommand();
	*name = ha_job_settle_in();
	job->state = state_of_extension();
	job->needs_update = ha_catalog_needs_update();
	CommitTransactionCommand();
}

/*
 * This handler runs after all of PostgreSQL's own cleanup. The handlers that it skips only free the memory of libraries
 * such as OpenSSL, and would copy the postmaster's pages to do so, which takes a sixth of a short job's time.
 */
static void
exit_at_once(void)
{
	(void) fflush(NULL);
	_exit(0);
}

/*
 * A job that gives way, or finds its database dropped or locked, has not failed in a way that the log should report.
 * The scheduler tells its client what has happened.
 */
static void
end_quietly(ErrorData *error)
{
	int code = error->sqlerrcode;

	if (error->elevel == FATAL &&
		(code == ERRCODE_ADMIN_SHUTDOWN || code == ERRCODE_DATABASE_DROPPED || code == ERRCODE_UNDEFINED_DATABASE ||
		 code == ERRCODE_LOCK_NOT_AVAILABLE || code == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE))
	{
		error->output_to_server = false;
		(void) atexit(exit_at_once);
	}
	if (prev_emit_log_hook != NULL)
		prev_emit_log_hook(error);
}

void
ha_worker_job_main(Datum arg)
{
	static HaJob order;
	HaJob *job = &order;
	NameData database;

	own_number = DatumGetUInt32(arg);
	order = ha_jobs_shmem->job;
	pg_read_barrier();
	end_if_superseded();
	HA_HOOK_INSTALL(emit_log_hook, end_quietly, prev_emit_log_hook);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_task_of_process(job->database, "job", ha_job_task(HA_JOB_CLIENT_COUNT));
	ha_workers_visit(job->database, "500ms", 0);
	ha_workers_begin_monitoring("pg_haops monitor");
	check_database(job, &database);
	publish(job);
	if (job->client != HA_JOB_CLIENT_COUNT)
		run_request(job, NameStr(database));
	(void) atexit(exit_at_once);
	proc_exit(0);
}
