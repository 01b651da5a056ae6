/*
 * recorder.c: see recorder.h.
 */
#include "runtime/server/compat.h"

#include "inspect/server/history/recorder.h"

#include "activity/query.h"
#include "activity/retention.h"
#include "activity/server/replicate.h"
#include "common/clock.h"
#include "inspect/server/history/blockers.h"
#include "inspect/server/history/connections.h"
#include "inspect/server/history/counters.h"
#include "inspect/server/history/machine.h"
#include "inspect/server/history/plans.h"
#include "inspect/server/history/inbox_rows.h"
#include "inspect/server/history/shmem.h"
#include "inspect/server/history/table_sizes.h"
#include "inspect/server/history/transactions.h"
#include "inspect/server/history/writer.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/statements_library.h"
#include "inspect/server/watch/choice.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/intervals.h"
#include "storage/ipc.h"
#include "runtime/server/monitor_transaction.h"
#include "inspect/server/monitor/lost_statistics.h"

#define LATE_MS 5000 /* a sample that comes later does not stand for the time in between */
#define LAST_MOMENT_MS 977
#define MOMENT_STEP_MS 137 /* A small step keeps the turns of the sampler nearly regular. */
#define RETAIN_US (300000 * HA_US_PER_MS)
#define THINNING_US (200 * HA_US_PER_MS)

static int64 last_ms[HA_DUTY_COUNT];
static int64 sampled_ms;  /* 0 = never */
static int64 interval_ms; /* start of the sessions' present interval; 0 = none */

static void
flush_sessions(bool all)
{
	int64 from_ms = interval_ms;

	interval_ms = sampled_ms;
	if (from_ms == 0 || from_ms >= sampled_ms)
		return;
	ha_inbox_rows_record();
	ha_recorder_flush(HA_ACTIVITY_SESSIONS, from_ms, sampled_ms);
	ha_recorder_flush(HA_ACTIVITY_ERRORS, from_ms, sampled_ms);
	ha_recorder_flush(HA_ACTIVITY_DDL, from_ms, sampled_ms);
	ha_blockers_flush(sampled_ms, all);
	ha_recorder_flush(HA_ACTIVITY_LOAD, from_ms, sampled_ms);
}

static void
flush_at_exit(int code, Datum arg)
{
	flush_sessions(true);

	/* The calls since the last sample of statements are lost, which the page shows as a gap. */
	if (!ha_statements_are_counted() || last_ms[HA_DUTY_STATEMENTS] == 0 || sampled_ms == 0)
		return;
	ha_recorder_row(HA_ACTIVITY_LOAD,
					&(HaActivityRow){.value = {[HA_LOAD_UNTIL_MS] = sampled_ms + 1,
											   [HA_LOAD_RESET_MS] = last_ms[HA_DUTY_STATEMENTS]}});
	ha_recorder_flush(HA_ACTIVITY_LOAD, sampled_ms, sampled_ms + 1);
}

static void
sample_sessions(int64 now_ms)
{
	HaBackends backends;
	int seconds;

	if (now_ms < sampled_ms || now_ms > sampled_ms + LATE_MS)
	{
		ha_monitor_begin();
		flush_sessions(false);
		interval_ms = sampled_ms = now_ms - 1000;
		ha_recorder_transactions(0);
	}
	seconds = (int) ((now_ms - sampled_ms) / 1000);
	sampled_ms = now_ms;
	backends = ha_recorder_sessions(now_ms, seconds);
	ha_recorder_transactions(seconds * INT64CONST(1000));
	ha_blockers_sample(&backends, now_ms, seconds);
	ha_connections_sample(&backends, seconds);
	ha_inbox_rows_collect(now_ms);
}

/* The counts of connections have the interval of the databases' counters, or a minute if those are not sampled. */
static void
flush_connections(int64 now_ms)
{
	static int64 from_ms = 0;
	int64 every_ms = ha_guc_duty_s[HA_DUTY_HEALTH] > 0 ? ha_guc_duty_s[HA_DUTY_HEALTH] * INT64CONST(1000) :
														 HA_MINUTE_MS;

	if (from_ms == 0 || from_ms > now_ms || now_ms - from_ms > every_ms + LATE_MS)
		from_ms = now_ms - 1000;
	if (now_ms / every_ms == from_ms / every_ms)
		return;
	ha_monitor_begin();
	ha_connections_record();
	ha_recorder_flush(HA_ACTIVITY_CONNECTIONS, from_ms, now_ms);
	from_ms = now_ms;
}

/* The machine is compared with the statements, so it has their interval. */
static void
sample_machine(int64 now_ms)
{
	static int64 from_ms = 0;
	int64 every_ms = HA_MINUTE_MS;

	if (ha_guc_duty_s[HA_DUTY_STATEMENTS] > 0)
		every_ms = ha_guc_duty_s[HA_DUTY_STATEMENTS] * INT64CONST(1000);
	if (now_ms / every_ms == from_ms / every_ms)
		return;
	if (from_ms > now_ms || now_ms - from_ms > every_ms + HA_HOUR_MS)
		from_ms = now_ms;
	ha_monitor_begin();
	ha_recorder_machine(now_ms - from_ms);
	ha_recorder_flush(HA_ACTIVITY_MACHINE, from_ms, now_ms);
	from_ms = now_ms;
}

static void
finish_interval(int64 now_ms)
{
	int64 flush_ms = ha_interval_us(HA_INTERVAL_HISTORY_FLUSH) / HA_US_PER_MS;

	if (ha_statements_are_counted())
		ha_recorder_row(HA_ACTIVITY_LOAD,
						&(HaActivityRow){.value[HA_LOAD_STATEMENTS_MS] = last_ms[HA_DUTY_STATEMENTS]});
	if (now_ms / flush_ms != interval_ms / flush_ms)
	{
		ha_monitor_begin();
		flush_sessions(false);
	}
}

static void
sample_counters(HaDuty duty, HaActivityKind kind, void (*record)(int64 elapsed_ms), int64 now_ms)
{
	int64 every_ms = ha_guc_duty_s[duty] * INT64CONST(1000);
	int64 from_ms = last_ms[duty];
	HaUs began_us = ha_clock_boot_us();

	if (every_ms > 0 && now_ms / every_ms == from_ms / every_ms)
		return;
	last_ms[duty] = every_ms > 0 ? now_ms : 0;
	if (every_ms == 0)
		return;
	if (from_ms > now_ms || now_ms - from_ms > every_ms + HA_HOUR_MS)
		from_ms = now_ms;
	ha_monitor_begin();
	record(now_ms - from_ms);
	ha_recorder_flush(kind, from_ms, now_ms);
	pg_atomic_write_u64(&ha_recorder_shmem->duty[duty].took_us, (uint64) (ha_clock_boot_us() - began_us));
	pg_atomic_write_u64(&ha_recorder_shmem->duty[duty].began, (uint64) ha_timestamp_of_ms(now_ms));
}

/*
 * Samples at the same moment of each second would always see a client that polls once a second, or never. So the moment
 * wanders, except where an interval of counters ends.
 */
static int64
sample_moment_ms(int64 second_ms)
{
	const int64 every_ms[] = {ha_guc_duty_s[HA_DUTY_HEALTH] * INT64CONST(1000),
							  ha_guc_duty_s[HA_DUTY_STATEMENTS] * INT64CONST(1000),
							  ha_interval_us(HA_INTERVAL_HISTORY_FLUSH) / HA_US_PER_MS};

	for (size_t i = 0; i < lengthof(every_ms); i++)
	{
		if (every_ms[i] > 0 && second_ms % every_ms[i] < 1000)
			return second_ms;
	}
	return second_ms + second_ms / 1000 * MOMENT_STEP_MS % LAST_MOMENT_MS;
}

int
ha_recorder_turn(void)
{
	static bool begun = false;
	int64 wall_ms = ha_clock_wall_us() / 1000;
	int64 now_ms = wall_ms / 1000 * 1000;

	if (!begun)
		before_shmem_exit(flush_at_exit, 0);
	begun = true;
	if (now_ms == sampled_ms + 1000 && wall_ms < sample_moment_ms(now_ms))
		return (int) (sample_moment_ms(now_ms) - wall_ms);
	if (ha_guc_monitor && now_ms != sampled_ms && ha_activity_own_name() != NULL)
	{
		ha_recorder_begin_day(now_ms);
		pgstat_clear_backend_activity_snapshot();
		sample_sessions(now_ms);
		sample_counters(HA_DUTY_HEALTH, HA_ACTIVITY_DATABASES, ha_recorder_databases, now_ms);
		sample_counters(HA_DUTY_STATEMENTS, HA_ACTIVITY_STATEMENTS, ha_recorder_statements, now_ms);
		flush_connections(now_ms);
		sample_machine(now_ms);
		ha_watch_poll(now_ms);
		ha_plans_poll(now_ms);
		ha_table_sizes_poll(now_ms);
		ha_lost_statistics_poll();
		finish_interval(now_ms);
		ha_recorder_replicate(now_ms);
	}
	return (int) Min(Max(sample_moment_ms(now_ms + 1000) - ha_clock_wall_us() / 1000, 1), 2000);
}

void
ha_recorder_load(HaSheet *sheet)
{
	const char *cell[HA_SHEET_COLUMNS_MAX];
	uint32 count = 0;
	const HaActivityRow *load;

	ha_monitor_begin();
	load = ha_sessions_load(ha_clock_wall_us() / 1000);
	cell[count++] = psprintf(INT64_FORMAT, ha_transactions_count());
	for (int i = HA_LOAD_CONNECTIONS; i <= HA_LOAD_OTHER; i++)
		cell[count++] = psprintf(INT64_FORMAT, load->value[i]);
	cell[count++] = psprintf("%d", MaxConnections - ha_reserved_connections());
	ha_sheet_begin(sheet, count);
	ha_sheet_add(sheet, cell);
}

void
ha_recorder_maintain(const char *database)
{
	static HaActivityRetention applied;
	static HaUs fetched_us = 0;
	HaUs now_us = ha_clock_boot_us();
	int fetch_s = ha_guc_duty_s[HA_DUTY_STATEMENTS] > 0 ? Min(ha_guc_duty_s[HA_DUTY_STATEMENTS], 60) : 60;
	const HaActivityRetention retention = {.now_ms = ha_clock_wall_us() / 1000,
										   .keep_ms = ha_guc_sample_retention_s * INT64CONST(1000),
										   .max_bytes = (int64) ha_guc_history_size_mb * 1024 * 1024,
										   .deadline_us = now_us + THINNING_US};

	if ((now_us > applied.deadline_us + RETAIN_US || retention.keep_ms != applied.keep_ms ||
		 retention.max_bytes != applied.max_bytes) &&
		ha_activity_retain(HA_ACTIVITY_DIRECTORY, &retention))
		applied = retention;
	if (database != NULL && ha_guc_monitor && ha_activity_may_log() &&
		now_us - fetched_us >= (HaUs) fetch_s * 1000 * HA_US_PER_MS)
	{
		fetched_us = now_us;
		ha_activity_fetch(database);
	}
}
