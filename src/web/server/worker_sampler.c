/*
 * worker_sampler.c: the sampler. It runs the queries of web/pure/sampling.h and puts their rows on the board of the web
 * process, on a primary and on a standby. Between them it records the history.
 *
 * It reads with the rights of pg_monitor, and the extension's views with those of haops_worker. A query that fails
 * leaves the rows of before, and is tried again later each time. Nobody waits for it.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include "common/clock.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/shmem.h"
#include "runtime/server/turns.h"
#include "jobs/server/jobs.h"
#include "utils/plancache.h"
#include "web/server/database_sheets.h"
#include "web/server/member_lists.h"
#include "web/server/sheet_query.h"
#include "web/server/shmem.h"
#include "web/server/upkeep.h"
#include "web/server/web.h"
#include "web/server/web_board.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "web/server/worker_sampler.h"
#include "runtime/server/monitor_query.h"

#define TURN_MS 1000
#define REST_US (5000 * HA_US_PER_MS)
#define FAILURES_MAX 3				  /* so often the wait after a failure is doubled */
#define EARLY_US (200 * HA_US_PER_MS) /* what is due so soon is taken now */

typedef struct Sample
{
	HaSheet sheet;
	SPIPlanPtr plan;
	HaUs due_us;
	int failures;
} Sample;

HaSheetMaker ha_sampler_makers[HA_SAMPLE_COUNT] = {[HA_SAMPLE_WATCHED] = ha_database_sheets_watched};
int (*ha_sampler_history_callback)(void);

static Sample *samples; /* The worker allocates one for each HaSampleId. */
static HaSampleId running = HA_SAMPLE_COUNT;
static bool history_fails = false; /* its last recording has ended with an error */

/* Reading sets hint bits. A primary that hands over, or no longer leads, would need a rewind for their WAL. */
static bool
may_read(void)
{
	static HaStatus status;

	return RecoveryInProgress() || !ha_preflight_member ||
		(ha_shmem_status(&status) && (status.role == HA_ROLE_LEADER || status.role == HA_ROLE_OPENING));
}

/* ---- One sample ---- */

static void
publish(HaSampleId id)
{
	ha_web_board_sheet(id, ha_database_sheets_merge(id, &samples[id].sheet));
}

static void
note_failure(void)
{
	Sample *sample;

	if (running == HA_SAMPLE_COUNT)
		return;
	sample = &samples[running];
	sample->due_us = ha_clock_boot_us() + (ha_sampling_wait_us(&ha_sampling[running], 0) << sample->failures);
	sample->failures = Min(sample->failures + 1, FAILURES_MAX);
	sample->sheet.failed = true;
	publish(running);
	running = HA_SAMPLE_COUNT;
}

static void
take(HaSampleId id)
{
	Sample *sample = &samples[id];
	HaUs began_us = ha_clock_boot_us();
	HaUs used_us = ha_job_cpu_us();
	bool warm = sample->plan != NULL || ha_sampling[id].period_s >= 60; /* else it has to fill the caches */

	running = id;
	if (ha_task_enter(MyDatabaseId, "sample", ha_sampling[id].name) != NULL)
	{
		note_failure();
		return;
	}
	if (ha_sampling[id].from == NULL)
		ha_sampler_makers[id](&sample->sheet);
	else
		ha_sheet_query(id, HA_SAMPLING_TOP, &sample->plan, &sample->sheet);
	if (ha_web_serves_page())
		ha_member_lists_share(id, &sample->sheet);
	ha_task_leave();
	running = HA_SAMPLE_COUNT;
	sample->failures = 0;
	sample->due_us = began_us + ha_sampling_wait_us(&ha_sampling[id], warm ? ha_job_cpu_us() - used_us : 0);
	sample->sheet.failed = false;
	sample->sheet.next_us = sample->due_us;
	sample->sheet.taken_us = ha_clock_boot_us();
	sample->sheet.took_us = sample->sheet.taken_us - began_us;
	publish(id);
}

/* ---- The process ---- */

static bool
is_wanted(void)
{
	return ha_guc_monitor || ha_web_wants_samples();
}

static int
record_history(void)
{
	int wait_ms;

	if (!may_read() || ha_task_enter(MyDatabaseId, "history", "recording") != NULL)
		return TURN_MS;
	history_fails = true;
	wait_ms = ha_sampler_history_callback();
	history_fails = false;
	ha_task_leave();
	return wait_ms;
}

/* While no client does anything, samples wait for every fifth second. */
static bool
may_rest(void)
{
	static uint64 seen = 0;
	static int64 period = 0;
	int64 now = ha_clock_wall_us() / REST_US;
	uint64 state = ha_finished_writers + RecoveryInProgress();
	bool rests = now == period;

	for (int i = 1; i <= pgstat_fetch_stat_numbackends(); i++)
	{
		const PgBackendStatus *status = ha_backend_status(i);

		if (status->st_backendType != B_BACKEND)
			continue;
		state += (uint64) status->st_state_start_timestamp;
		rests &= status->st_state == STATE_IDLE;
	}
	pgstat_clear_backend_activity_snapshot();
	rests &= state == seen;
	seen = state;
	period = now;
	return rests;
}

static void
begin(void)
{
	/* Unlike palloc0(), calloc() does not touch the pages, of which a sheet uses few. */
	samples = calloc(HA_SAMPLE_COUNT, sizeof(Sample));
	if (samples == NULL)
		ereport(FATAL, errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory"));
	SetConfigOption("stats_fetch_consistency", "none", PGC_SUSET, PGC_S_SESSION);
	ResetPlanCache();				   /* The sandbox must see the plans of a worker that shares this process. */
	ha_rights_begin(InvalidOid, NULL); /* no code but that of superusers, in each turn */
}

static int
turn(void)
{
	static bool recovered = false;
	bool rests;
	bool promoted = recovered && !RecoveryInProgress(); /* what was sampled is a standby's */

	if (!is_wanted() && ha_preflight_member)
		proc_exit(1); /* the next one waits without a database */
	if (!is_wanted())
		return TURN_MS;
	if (samples == NULL)
		begin();
	ha_rights_suspend(false);
	recovered = RecoveryInProgress();
	if (!ha_web_wants_samples())
		return record_history();
	for (HaSampleId id = 0; promoted && id < HA_SAMPLE_COUNT; id++)
		samples[id].due_us = ha_sampling[id].period_s < 60 ? 0 : samples[id].due_us;
	if (ha_web_serves_page() && may_read())
		ha_upkeep_poll();
	rests = may_rest();
	for (HaSampleId id = 0; id < HA_SAMPLE_COUNT; id++)
	{
		CHECK_FOR_INTERRUPTS();
		if (ha_clock_boot_us() + EARLY_US >= samples[id].due_us && (!rests || samples[id].due_us == 0) && may_read())
		{
			/* An error ends the turn, so a history that keeps failing would leave no sample its turn. */
			if (!history_fails)
				(void) record_history();
			take(id);
		}
	}
	if (ha_database_sheets_poll())
	{
		for (HaSampleId id = HA_SAMPLE_FIRST_PER_DATABASE; id < HA_SAMPLE_COUNT; id++)
			publish(id);
	}
	return record_history();
}

/* The next turn comes soon, so that one query's failure does not hold up the others. */
static int
end_turn(void)
{
	ha_rights_suspend(true);
	return TURN_MS;
}

HaTurns
ha_sampler_turns(void)
{
	return (HaTurns){.name = "sampler",
					 .trouble = HA_EV_NO_SAMPLE,
					 .turn = turn,
					 .failed = note_failure,
					 .always = end_turn,
					 .database_bad = &ha_web_shmem->sampler_database_bad};
}

void
ha_worker_sampler_main(Datum arg)
{
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	while (!ShutdownRequestPending && !(is_wanted() && may_read()))
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
	}
	pqsignal(SIGTERM, die);
	if (ShutdownRequestPending)
		proc_exit(1);
	ha_turns_run((HaTurns[]){ha_sampler_turns()}, 1);
}
