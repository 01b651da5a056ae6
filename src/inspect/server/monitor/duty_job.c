/*
 * duty_job.c: the job that carries out the due duties of one database; see monitor.h.
 *
 * No duty waits: statement_timeout and lock_timeout stand over each. What it does is not counted by pg_stat_statements,
 * whose housekeeping must not be made by us. The extension is asked for its version before anything of it is called.
 */
#include "runtime/server/compat.h"

#include "inspect/server/monitor/monitor.h"

#include "common/clock.h"
#include "inspect/server/indexes/usage.h"
#include "inspect/server/monitor/monitor_collect.h"
#include "libpq/pqformat.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/sandbox.h"
#include "utils/timestamp.h"

#define LIMIT_MS 10000 /* of each duty */

const char *const ha_duty_name[HA_DUTY_COUNT] = {
#define NAME(duty, name, domain, seconds) name,
	HA_DUTY_LIST(NAME)
#undef NAME
};

static const char *const domain_of[HA_DUTY_COUNT] = {
#define DOMAIN(duty, name, domain, seconds) domain,
	HA_DUTY_LIST(DOMAIN)
#undef DOMAIN
};

static struct
{
	bool home_keeps;
	bool home_has_sample;
	StringInfo sample;
} order;

/* The result is NULL without the extension. */
static const char *
extension_oid(void)
{
	return ha_monitor_query("SELECT oid FROM pg_catalog.pg_extension WHERE extname = 'pg_haops'", 0, NULL, LIMIT_MS);
}

/*
 * An extension that is too old fails here. Its samples must not be handed over without the earlier ones, which
 * pg_haops.database accepts only with the first sample.
 */
static HaDutyOutcome
carry_out(HaDuty duty, bool installed)
{
	if (duty == HA_DUTY_INDEXES && order.home_keeps)
	{
		ha_index_usage_sample(order.sample, installed && !order.home_has_sample, LIMIT_MS);
		return HA_DUTY_DONE;
	}
	if (!installed)
		return HA_DUTY_ABSENT;
	(void) ha_monitor_query(psprintf("SELECT haops_internal.%s_take()", domain_of[duty]), 0, NULL, LIMIT_MS);
	ha_monitor_collect(domain_of[duty], LIMIT_MS);
	return HA_DUTY_DONE;
}

/* A sample that has met DROP EXTENSION is no failure. The lock is looked for first, since it outlasts the commit. */
static bool
was_dropped(const char *oid)
{
	MemoryContext before = CurrentMemoryContext;
	volatile bool dropped = false;

	PG_TRY();
	{
		const char *now = NULL;

		if (ha_monitor_query("SELECT 1 FROM pg_catalog.pg_locks WHERE mode = 'AccessExclusiveLock'"
							 " AND classid = 'pg_catalog.pg_extension'::pg_catalog.regclass"
							 " AND objid::pg_catalog.text = $1",
							 1, &oid, LIMIT_MS) == NULL)
			now = extension_oid();
		dropped = now == NULL || strcmp(now, oid) != 0;
	}
	PG_CATCH();
	{
		(void) ha_job_catch_error(before);
	}
	PG_END_TRY();
	return dropped;
}

/* The duty's report, whatever became of it. */
static void
run(HaDuty duty, HaDutyRun *report)
{
	MemoryContext before = CurrentMemoryContext;
	HaUs began_us = ha_clock_now().mono_us;
	const char *volatile extension = NULL;

	memset(report, 0, sizeof(*report));
	report->database = MyDatabaseId;
	report->duty = duty;
	report->began = GetCurrentTimestamp();
	PG_TRY();
	{
		if (ha_jobs_shmem->job.state != HA_DATABASE_NO_EXTENSION)
			extension = extension_oid();
		report->outcome = carry_out(duty, extension != NULL);
	}
	PG_CATCH();
	{
		report->outcome = HA_DUTY_FAILED;
		strlcpy(report->text, ha_job_catch_error(before), HA_DUTY_TEXT_SIZE);
	}
	PG_END_TRY();
	if (report->outcome == HA_DUTY_FAILED && extension != NULL && was_dropped(extension))
	{
		report->outcome = HA_DUTY_ABSENT;
		report->text[0] = '\0';
	}
	report->took_ms = (int32) Min((ha_clock_now().mono_us - began_us) / HA_US_PER_MS, PG_INT32_MAX);
}

/* The indexes come last, because the installed extension cannot be used after their sample. */
void
ha_duty_job(StringInfo request, StringInfo reply)
{
	HaDutyRun report[HA_DUTY_COUNT];
	bool due[HA_DUTY_COUNT] = {false};

	order.home_keeps = pq_getmsgbyte(request);
	order.home_has_sample = pq_getmsgbyte(request);
	order.sample = makeStringInfo();
	while (request->cursor < request->len)
		due[pq_getmsgbyte(request)] = true;
	ha_rights_begin(InvalidOid, NULL); /* no code but that of superusers, until the process ends */
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		CHECK_FOR_INTERRUPTS();
		if (due[duty] && duty != HA_DUTY_INDEXES)
			run(duty, &report[duty]);
	}
	if (due[HA_DUTY_INDEXES])
		run(HA_DUTY_INDEXES, &report[HA_DUTY_INDEXES]);
	for (HaDuty duty = 0; duty < HA_DUTY_COUNT; duty++)
	{
		if (due[duty])
			appendBinaryStringInfo(reply, (const char *) &report[duty], sizeof(HaDutyRun));
	}
	appendBinaryStringInfo(reply, order.sample->data, order.sample->len);
}
