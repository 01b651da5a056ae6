/*
 * monitor_job.c: one job of the monitor: the due duties of one database, or another worker's request.
 *
 * No duty waits: statement_timeout and lock_timeout stand over each. What it does is not counted by pg_stat_statements,
 * whose housekeeping must not be made by us. The extension is asked for its version before anything of it is called.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "common/clock.h"
#include "inspect/server/shmem.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/catalog_version.h"
#include "inspect/server/monitor/monitor_collect.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/jobs.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "runtime/server/words.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

const char *const ha_duty_name[HA_DUTY_COUNT] = {
#define NAME(duty, name, domain, collects, seconds) name,
	HA_DUTY_LIST(NAME)
#undef NAME
};

static const char *const domain_of[HA_DUTY_COUNT] = {
#define DOMAIN(duty, name, domain, collects, seconds) domain,
	HA_DUTY_LIST(DOMAIN)
#undef DOMAIN
};

static const bool collects[HA_DUTY_COUNT] = {
#define COLLECTS(duty, name, domain, collects, seconds) collects,
	HA_DUTY_LIST(COLLECTS)
#undef COLLECTS
};

static uint32 own_number;

/* The job works on a copy of its order. One that has outlived its monitor, or was abandoned, must report nothing. */
static void
end_if_superseded(void)
{
	if (pg_atomic_read_u32(&ha_inspect_shmem->job_number) != own_number)
		proc_exit(0);
}

static void
publish(const HaJob *job)
{
	end_if_superseded();
	ha_inspect_shmem->job = *job;
}

/* Is our extension here, and does it have this function? */
static bool
is_here(const char *function, int32 limit_ms)
{
	return ha_monitor_query("SELECT 1 FROM pg_catalog.pg_extension e"
							" JOIN pg_catalog.pg_depend d ON d.refobjid = e.oid"
							" JOIN pg_catalog.pg_proc p ON p.oid = d.objid"
							" AND d.classid = 'pg_catalog.pg_proc'::pg_catalog.regclass"
							" WHERE d.refclassid = 'pg_catalog.pg_extension'::pg_catalog.regclass AND d.deptype = 'e'"
							" AND e.extname = 'pg_haops' AND p.proname = $1 AND p.pronargs = 0",
							1, &function, limit_ms) != NULL;
}

static HaDutyOutcome
carry_out(HaJob *job, HaDuty duty)
{
	char *take = psprintf("%s_take", domain_of[duty]);

	if (job->state == HA_DATABASE_NO_EXTENSION || !is_here(take, job->limit_ms))
		return HA_DUTY_ABSENT;
	(void) ha_monitor_query(psprintf("SELECT haops_internal.%s()", take), 0, NULL, job->limit_ms);
	if (collects[duty])
		ha_monitor_collect(domain_of[duty], job->database, job->limit_ms);
	return HA_DUTY_DONE;
}

static char *
catch_error(MemoryContext caller)
{
	ErrorData *error;

	MemoryContextSwitchTo(caller);
	HOLD_INTERRUPTS();
	disable_all_timeouts(false);
	error = CopyErrorData();
	FlushErrorState();
	AbortCurrentTransaction();
	RESUME_INTERRUPTS();
	return ha_words_cut(error->message, HA_DUTY_TEXT_SIZE);
}

/* The duty's report, whatever became of it. */
static void
run(HaJob *job, HaDuty duty)
{
	HaDutyRun *report = &job->report[duty];
	MemoryContext before = CurrentMemoryContext;
	HaUs began_us = ha_clock_now().mono_us;

	memset(report, 0, sizeof(*report));
	report->database = job->database;
	report->duty = duty;
	report->began = GetCurrentTimestamp();
	PG_TRY();
	{
		report->outcome = carry_out(job, duty);
	}
	PG_CATCH();
	{
		report->outcome = HA_DUTY_FAILED;
		strlcpy(report->text, catch_error(before), HA_DUTY_TEXT_SIZE);
	}
	PG_END_TRY();
	report->took_ms = (int32) Min((ha_clock_now().mono_us - began_us) / HA_US_PER_MS, PG_INT32_MAX);
	job->reported[duty] = true;
	job->cpu_us = ha_job_cpu_us();
	publish(job);
}

static void
reply(HaJob *job, HaJobState state, const char *data, size_t bytes)
{
	HaJobSlot *slot = &ha_shmem->job[job->client];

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
	const HaJobSlot *slot = &ha_shmem->job[job->client];
	bool renamed = strcmp(database, NameStr(slot->name)) != 0;

	PG_TRY();
	{
		HaJobFunction function = (HaJobFunction) load_external_function("pg_haops", NameStr(slot->function), true,
																		NULL);
		StringInfo request = makeStringInfo();
		StringInfo result = makeStringInfo();

		appendBinaryStringInfo(request, slot->data, (int) slot->bytes);
		if (!renamed)
			function(request, result);
		reply(job, renamed ? HA_JOB_GAVE_WAY : HA_JOB_DONE, result->data, result->len);
	}
	PG_CATCH();
	{
		const char *message = catch_error(TopMemoryContext);

		reply(job, HA_JOB_FAILED, message, strlen(message));
	}
	PG_END_TRY();
}

static void
check_database(HaJob *job, Name name)
{
	HeapTuple tuple;

	StartTransactionCommand();
	tuple = SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(MyDatabaseId));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for database %u", MyDatabaseId);
	*name = ((Form_pg_database) GETSTRUCT(tuple))->datname;
	/* The owner's DROP DATABASE ... FORCE fails unless he may signal every process there. */
	if (strcmp(NameStr(*name), ha_guc_database) != 0)
		MyProc->roleId = ((Form_pg_database) GETSTRUCT(tuple))->datdba;
	job->state = ha_catalog_version() == NULL ? HA_DATABASE_NO_EXTENSION :
		ha_catalog_is_older_than("1.1")		  ? HA_DATABASE_OUTDATED :
												HA_DATABASE_WATCHED;
	job->needs_update = ha_catalog_is_older_than(HA_VERSION);
	CommitTransactionCommand();
}

void
ha_worker_job_main(Datum arg)
{
	static HaJob order;
	HaJob *job = &order;
	NameData database;

	own_number = DatumGetUInt32(arg);
	order = ha_inspect_shmem->job;
	pg_read_barrier();
	end_if_superseded();
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_workers_visit(job->database, "500ms", 0);
	ha_workers_begin_session("pg_haops monitor");
	check_database(job, &database);
	publish(job);
	if (job->client != HA_JOB_CLIENT_COUNT)
	{
		run_request(job, NameStr(database));
		proc_exit(0);
	}
	ha_rights_begin(InvalidOid, NULL); /* no code but that of superusers, until the process ends */
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		CHECK_FOR_INTERRUPTS();
		if (job->due[duty])
			run(job, duty);
	}
	proc_exit(0);
}
