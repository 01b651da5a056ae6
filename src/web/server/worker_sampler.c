/*
 * worker_sampler.c: the sampler. It runs the queries of web/pure/sampling.h and puts their rows on the board of the web
 * process, on a primary and on a standby. Without pg_haops.web_address it does not even connect.
 *
 * It reads with the rights of pg_monitor, and the extension's views with those of haops_worker. A query that fails
 * leaves the rows of before, and is tried again later each time. Nobody waits for it.
 */
#include "runtime/server/compat.h"

#include "runtime/server/workers.h"

#include <sys/resource.h>

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "common/clock.h"
#include "pgtools/schema.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "runtime/server/sandbox.h"
#include "runtime/server/monitor_query.h"
#include "runtime/server/shmem.h"
#include "runtime/server/turns.h"
#include "web/server/shmem.h"
#include "web/server/web.h"
#include "web/server/web_board.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#define TURN_MS 1000
#define LIMIT_MS 30000 /* of a query */
#define ROWS_MAX 10000
#define FAILURES_MAX 3				  /* so often the wait after a failure is doubled */
#define EARLY_US (200 * HA_US_PER_MS) /* what is due so soon is taken now */

typedef struct Sample
{
	HaSheet sheet;
	SPIPlanPtr plan;
	HaUs due_us;
	int failures;
} Sample;

static Sample samples[HA_SAMPLE_COUNT];
static HaSampleId running = HA_SAMPLE_COUNT;

/* Reading sets hint bits. A primary that hands over, or no longer leads, would need a rewind for their WAL. */
static bool
may_read(void)
{
	static HaStatus status;

	return RecoveryInProgress() || !ha_preflight_member ||
		(ha_shmem_status(&status) && (status.role == HA_ROLE_LEADER || status.role == HA_ROLE_OPENING));
}

static HaUs
cpu_us(void)
{
	struct rusage used;

	getrusage(RUSAGE_SELF, &used);
	return (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000 * HA_US_PER_MS + used.ru_utime.tv_usec +
		used.ru_stime.tv_usec;
}

/* ---- One sample ---- */

static void
read_rows(Sample *sample, const char *query)
{
	SPI_connect();
	if (sample->plan == NULL)
	{
		SPIPlanPtr plan = SPI_prepare(query, 0, NULL);

		SPI_keepplan(plan);
		sample->plan = plan;
	}
	if (SPI_execute_plan(sample->plan, NULL, NULL, false, ROWS_MAX) != SPI_OK_SELECT)
		elog(ERROR, "\"%s\" is no query", query);
	ha_sheet_begin(&sample->sheet, SPI_tuptable->tupdesc->natts);
	for (uint64 row = 0; row < SPI_processed; row++)
	{
		const char *cell[HA_SHEET_COLUMNS_MAX];

		for (uint32 i = 0; i < sample->sheet.columns; i++)
			cell[i] = SPI_getvalue(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, i + 1);
		ha_sheet_add(&sample->sheet, cell);
	}
	SPI_finish();
}

/* In a transaction of its own: a standby's replay may wait for its snapshot. */
static void
run(Sample *sample, const char *query)
{
	MemoryContext caller = CurrentMemoryContext;
	bool ours = ha_schema_is_used(query);

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	enable_timeout_after(STATEMENT_TIMEOUT, LIMIT_MS);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (ours && !OidIsValid(get_extension_oid("pg_haops", true)))
		ha_sheet_begin(&sample->sheet, 1);
	else
	{
		if (ours)
			ha_monitor_enter_schema();
		else
			SetUserIdAndSecContext(ROLE_PG_MONITOR, SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
		read_rows(sample, query);
		SetUserIdAndSecContext(GetOuterUserId(), 0);
	}
	PopActiveSnapshot();
	disable_timeout(STATEMENT_TIMEOUT, false);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

static void
take(HaSampleId id)
{
	Sample *sample = &samples[id];
	HaText query = ha_text(palloc(HA_SAMPLING_QUERY_SIZE), HA_SAMPLING_QUERY_SIZE);
	HaUs began_us = ha_clock_boot_us();
	HaUs used_us = cpu_us();
	bool warm = sample->plan != NULL || ha_sampling[id].period_s >= 60; /* else it has to fill the caches */

	ha_sampling_query(&ha_sampling[id], PG_MAJORVERSION_NUM, &query);
	running = id;
	run(sample, query.bytes);
	running = HA_SAMPLE_COUNT;
	sample->failures = 0;
	sample->due_us = began_us + ha_sampling_wait_us(&ha_sampling[id], warm ? cpu_us() - used_us : 0);
	sample->sheet.failed = false;
	sample->sheet.next_us = sample->due_us;
	sample->sheet.taken_us = ha_clock_boot_us();
	sample->sheet.took_us = sample->sheet.taken_us - began_us;
	ha_web_board_sheet(id, &sample->sheet);
}

static void
note_failure(void)
{
	Sample *sample = &samples[running];

	if (running == HA_SAMPLE_COUNT)
		return;
	sample->due_us = ha_clock_boot_us() + (ha_sampling_wait_us(&ha_sampling[running], 0) << sample->failures);
	sample->failures = Min(sample->failures + 1, FAILURES_MAX);
	sample->sheet.failed = true;
	ha_web_board_sheet(running, &sample->sheet);
	running = HA_SAMPLE_COUNT;
}

/* ---- The process ---- */

static int
turn(void)
{
	static bool begun = false;
	static bool recovered = false;
	bool promoted = recovered && !RecoveryInProgress(); /* what was sampled is a standby's */

	if (!ha_web_wants_samples())
		proc_exit(1); /* the next one waits without a database */
	if (!begun)
	{
		begun = true;
		SetConfigOption("stats_fetch_consistency", "none", PGC_SUSET, PGC_S_SESSION);
		ha_rights_begin(InvalidOid, NULL); /* no code but that of superusers, until the process ends */
	}
	recovered = RecoveryInProgress();
	for (HaSampleId id = 0; promoted && id < HA_SAMPLE_COUNT; id++)
		samples[id].due_us = ha_sampling[id].period_s < 60 ? 0 : samples[id].due_us;
	for (HaSampleId id = 0; id < HA_SAMPLE_COUNT; id++)
	{
		CHECK_FOR_INTERRUPTS();
		if (ha_clock_boot_us() + EARLY_US >= samples[id].due_us && may_read())
			take(id);
	}
	return TURN_MS;
}

/* One query's failure does not hold up the others. */
static int
soon_again(void)
{
	return TURN_MS;
}

void
ha_worker_sampler_main(Datum arg)
{
	const HaTurns turns = {.name = "pg_haops sampler",
						   .trouble = HA_EV_NO_SAMPLE,
						   .turn = turn,
						   .failed = note_failure,
						   .always = soon_again,
						   .database_bad = &ha_web_shmem->sampler_database_bad};

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	while (!ShutdownRequestPending && !(ha_web_wants_samples() && may_read()))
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
	ha_turns_run(&turns);
}
