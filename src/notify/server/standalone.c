/*
 * standalone.c: see standalone.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/standalone.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "member/spool.h"
#include "notify/server/guc_sender.h"
#include "notify/server/sender.h"
#include "notify/server/shmem.h"
#include "notify/server/stream_sample.h"
#include "runtime/server/guc_monitor.h"
#include "runtime/server/shmem.h"
#include "web/server/web_board.h"
#include "cluster/server/hanging_statements.h"

/* Base backups and pg_rewind skip this prefix, so a copy does not expect its origin's standbys. */
#define EVENTS_FILE "pg_stat/pgsql_tmp.pg_haops_events"
#define ROUND_MS 1000

static HaEventList events;
static HaStreams streams;
static bool unsaved;

static HaEventLog
event_log(void)
{
	return (HaEventLog){.count = events.count, .record = events.record};
}

/* The last event about a stream is its stored state. */
static bool
is_state(uint32 index)
{
	HaId id = events.record[index].member;

	for (uint32 i = index + 1; i < events.count; i++)
		if (events.record[i].member == id)
			return false;
	return id > HA_STREAM_UPSTREAM && streams.stream[id].connected;
}

static void
add_event(HaEventRecord record)
{
	static uint64 number;
	int64 last_us = events.count > 0 ? events.record[events.count - 1].key.wall_us : 0;
	int64 wall_us = ha_clock_wall_us();

	record.key = (HaEventKey){HA_STREAM_SELF, (uint64) MyStartTimestamp, ++number, Max(wall_us, last_us + 1)};
	if (events.count == HA_EVENTS_KEPT)
	{
		uint32 spare = ha_cluster_event_oldest_spare(event_log());

		if (is_state(spare)) /* have it announced again */
			streams.stream[events.record[spare].member].expected = false;
		memmove(events.record + spare, events.record + spare + 1, (--events.count - spare) * sizeof(record));
	}
	events.record[events.count++] = record;
	ha_web_board_events(&events);

	/* Other events may be about a disk that hangs, and are repeated after a restart anyway. */
	unsaved |= record.member != 0 || record.code == HA_EV_SENT;
	if (record.severity != HA_SEVERITY_INFO || record.member != 0)
		ereport(record.severity != HA_SEVERITY_INFO ? WARNING : LOG,
				errmsg("pg_haops: %s", ha_event_message(&record, HA_LANGUAGE_EN).text));
}

static void
restore(HaUs now_us)
{
	HaFault fault = {0};
	int count = ha_spool_read(EVENTS_FILE, events.record, &fault);

	if (count < 0)
		ereport(WARNING, errmsg("pg_haops: %s", fault.text), errhint("%s", fault.hint));
	events.count = Max(count, 0);
	streams.stream[HA_STREAM_UPSTREAM].seen_us = now_us;
	ha_streams_restore(&streams, event_log(), now_us, ha_clock_wall_us());
	ha_web_board_events(&events);
}

static void
watch_streams(HaUs now_us)
{
	/* Crash recovery takes no connections, and is no demotion. */
	bool starting = RecoveryInProgress() && !HotStandbyActive() &&
		(EnableHotStandby || access(STANDBY_SIGNAL_FILE, F_OK) != 0);
	HaUs timeout_us = (HaUs) ha_guc_monitor_stream_timeout_s * 1000 * HA_US_PER_MS;
	HaEventRecord event;

	ha_stream_sample(&streams, now_us);
	for (HaId id = HA_STREAM_UPSTREAM; id <= HA_ID_MAX; id++)
	{
		if (starting || !ha_guc_monitor)
			streams.stream[id].seen_us = streams.stream[id].lost ? streams.stream[id].seen_us : now_us;
		else if (ha_streams_event(&streams, id, now_us, timeout_us, &event))
			add_event(event);
	}
	ha_web_board_streams(&streams, starting);
}

/* The alerts worker has looked at the disks, so one that hangs cannot hold up the sender here. */
static void
watch_disks(void)
{
	HaDiskReport report = {.complete = true}; /* On a primary, the alert rule reports the disks. */
	HaEventRecord event;

	if (!ha_guc_monitor)
		return;
	if (RecoveryInProgress())
		(void) ha_box_read(&ha_notify_shmem->disks_box, ha_notify_shmem->disks, &report, sizeof(report));
	for (int i = 0; i < HA_DISKS_MAX && ha_disks_event(&report, event_log(), streams.server, &event); i++)
		add_event(event);
}

static void
watch_statements(HaUs now_us)
{
	static bool is_told = false;
	bool hang = ha_guc_monitor && ha_hanging_statements_check(now_us);

	if (hang != is_told && ha_shmem_say(HA_EVENT(hang ? HA_EV_STATEMENTS_HANG : HA_EV_STATEMENTS_RUN)))
		is_told = hang;
}

int
ha_standalone_turn(const char *cluster, HaNow now)
{
	/* Nobody else sends, as for a leader. */
	static const HaStatus status = {.id = HA_STREAM_SELF,
									.role = HA_ROLE_LEADER,
									.gate.open = true,
									.lease_left_us = 1};
	static HaUs round_us;
	HaEventRecord record;
	HaFault fault = {0};
	int wait_ms;

	if (round_us == 0)
		restore(now.boot_us);
	while (ha_shmem_hear(&record))
		add_event(record);
	if (now.boot_us >= round_us)
	{
		round_us = now.boot_us + ROUND_MS * HA_US_PER_MS;
		watch_streams(now.boot_us);
		watch_disks();
		watch_statements(now.boot_us);
	}
	wait_ms = ha_sender_serve(&status, event_log(), cluster, now);
	while (ha_shmem_hear(&record)) /* the marks of what was just delivered */
		add_event(record);
	if (unsaved && !ha_spool_write(EVENTS_FILE, events.record, events.count, &fault))
		ereport(WARNING, errmsg("pg_haops: %s", fault.text), errhint("%s", fault.hint));
	unsaved = false;
	return Min(wait_ms, (int) ((round_us - now.boot_us) / HA_US_PER_MS) + 1);
}
