/*
 * monitor_job.c: one job of the monitor: the due duties of one database, each in transactions of its own.
 *
 * No duty waits: statement_timeout and lock_timeout stand over each. What it does is not counted by pg_stat_statements,
 * whose housekeeping must not be made by us. The extension is asked for its version before anything of it is called.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "access/xact.h"
#include "common/clock.h"
#include "inspect/server/shmem.h"
#include "postmaster/bgworker.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/catalog_version.h"
#include "inspect/server/monitor/monitor_collect.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/workers.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "runtime/server/words.h"
#include "utils/memutils.h"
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

	if (!is_here(take, job->limit_ms))
		return HA_DUTY_ABSENT;
	(void) ha_monitor_query(psprintf("SELECT haops_internal.%s()", take), 0, NULL, job->limit_ms);
	if (collects[duty])
		ha_monitor_collect(domain_of[duty], job->database, job->limit_ms);
	return HA_DUTY_DONE;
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
		ErrorData *error;

		MemoryContextSwitchTo(before);
		HOLD_INTERRUPTS();
		disable_all_timeouts(false);
		error = CopyErrorData();
		FlushErrorState();
		AbortCurrentTransaction();
		RESUME_INTERRUPTS();
		report->outcome = HA_DUTY_FAILED;
		strlcpy(report->text, error->message, HA_DUTY_TEXT_SIZE);
		(void) ha_words_cut(report->text, HA_DUTY_TEXT_SIZE);
		FreeErrorData(error);
	}
	PG_END_TRY();
	report->took_ms = (int32) Min((ha_clock_now().mono_us - began_us) / HA_US_PER_MS, PG_INT32_MAX);
	pg_write_barrier();
	job->reported[duty] = true;
}

void
ha_worker_job_main(Datum arg)
{
	HaJob *job = &ha_inspect_shmem->job;

	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	ha_workers_connect(NULL, job->database);
	ha_workers_begin_session("pg_haops monitor");
	StartTransactionCommand();
	job->outdated = ha_catalog_is_outdated();
	CommitTransactionCommand();
	ha_rights_begin(InvalidOid, NULL); /* no code but that of superusers, until the process ends */
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		CHECK_FOR_INTERRUPTS();
		if (job->due[duty])
			run(job, duty);
	}
	proc_exit(0);
}
