/*
 * worker_maintenance.c: the maintenance worker, for what the ha worker must not wait for: the log, the settings, the
 * control file, checkpoints and replication slots.
 *
 * Nothing is decided here. When the maintenance worker hangs or dies, the lease goes on.
 */
#include "rejoin/lost.h"
#include "runtime/server/compat.h"

#include "runtime/server/condition.h"
#include "runtime/server/workers.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "cluster/server/archived_timelines.h"
#include "cluster/server/guc_hooks.h"
#include "cluster/server/planned_stop.h"
#include "cluster/server/shmem.h"
#include "common/controldata_utils.h"
#include "common/clock.h"
#include "common/files.h"
#include "fence/server/shmem.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "replication/server/cascade.h"
#include "replication/server/shmem.h"
#include "replication/syncrep.h"
#include "replication/server/archive_progress.h"
#include "replication/server/prefetch.h"
#include "fence/server/catalog_locks.h"
#include "settings/server/addresses.h"
#include "settings/server/auth_files.h"
#include "settings/server/configuration.h"
#include "replication/server/consumers.h"
#include "replication/server/demands.h"
#include "replication/server/extent.h"
#include "cluster/server/facts.h"
#include "fence/server/gate.h"
#include "runtime/server/guc.h"
#include "fence/server/holders.h"
#include "rejoin/server/horizon.h"
#include "settings/server/ledger_record.h"
#include "settings/server/own_lines.h"
#include "settings/server/protection.h"
#include "settings/server/saved_record.h"
#include "replication/server/promotion.h"
#include "replication/server/replay.h"
#include "runtime/server/requests.h"
#include "rejoin/server/rewindable.h"
#include "fence/server/sessions.h"
#include "runtime/server/shmem.h"
#include "replication/server/slot_record.h"
#include "replication/server/slots.h"
#include "replication/server/standby.h"
#include "replication/server/timelines.h"
#include "cluster/server/usability.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "status/pure/event_decode.h"
#include "replication/server/hosts.h"
#include "etcd/server/relay_process.h"
#include "settings/server/wal_limit.h"

#define REJOINED_FILE "rejoined"
#define REQUESTS_FILE "requests"
#define TOLD_BYTES_MAX (1 << 20)
#define REST_MS 1000
#define RESUME_LIMIT_MS 5000
#define OPENING_SPARE_MS 2000 /* for a hook that still runs when on_opening is to begin */
#define CHECKPOINT_AGAIN_US (2000 * HA_US_PER_MS)
#define CHECKPOINT_POLL_MS 50
#define LOGIN_AGAIN_US (15 * 1000 * HA_US_PER_MS) /* after a failure */
#define LOGIN_EVERY_US (600 * 1000 * HA_US_PER_MS)

/* ---- Settings ---- */

static void
publish_settings(void)
{
	static bool said = false;
	HaTimes times;
	bool fits;

	fits = ha_guc_times(&times);
	pg_atomic_write_u32(&ha_cluster_shmem->silence_limit_ms, times.silence_limit_ms);
	pg_atomic_exchange_u32(&ha_cluster_shmem->max_failover_loss_ms, (uint32) ha_guc_max_failover_loss_ms);
	pg_atomic_write_u32(&ha_fence_shmem->election_timeout_ms, times.election_timeout_ms);
	pg_atomic_write_u32(&ha_cluster_shmem->heartbeat_interval_ms, times.heartbeat_interval_ms);
	if (!fits && !said)
		ereport(WARNING,
				(errmsg("pg_haops.heartbeat_interval is longer than a third of pg_haops.election_timeout"),
				 errdetail("Heartbeats are sent every %u ms instead.", times.heartbeat_interval_ms)));
	said = !fits;
	pg_atomic_write_u32(&ha_cluster_shmem->stall_limit_ms, (uint32) ha_guc_stall_limit_ms);
	pg_atomic_write_u32(&ha_cluster_shmem->has_lag_limit, ha_guc_async_lag_limit_kb != 0);
	ha_cascade_publish();
	pg_atomic_write_u32(&ha_cluster_shmem->auto_clone, ha_guc_auto_clone ? 1 : 0);
	pg_atomic_write_u32(&ha_cluster_shmem->lose_unlogged, ha_guc_lose_unlogged);
	pg_atomic_write_u32(&ha_cluster_shmem->opening_limit_ms,
						ha_guc_hook[HA_HOOK_OPENING][0] == '\0' ? 0 :
																  (uint32) ha_guc_hook_timeout_ms + OPENING_SPARE_MS);
	pg_atomic_write_u32(&ha_cluster_shmem->config_blocks, ha_facts_config_blocks() | ha_configuration_order_blocks());
}

/*
 * E38: PostgreSQL leaves this to its checkpointer, which may be busy for minutes (072_busy_checkpointer.pl). While it
 * can't read for which standbys to wait, it waits for none: the fence does all the same (acknowledge.h).
 */
static void
wake_commits(void)
{
	char *names = SyncRepStandbyNames;

	if (ha_configuration_lacks_orders() && pg_atomic_read_u32(&ha_replication_shmem->misconfigured) != 0)
		SyncRepStandbyNames = NULL;
	SyncRepUpdateSyncStandbysDefined();
	SyncRepStandbyNames = names;
}

/* ---- Checkpoints ---- */

/* A checkpoint that ends in an error is not repeated before the next timed one (072_failed_checkpoint.pl). */
static bool
checkpointer_rests(void)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		if (ProcGlobal->allProcs[i].wait_event_info == WAIT_EVENT_CHECKPOINTER_MAIN)
			return true;
	}
	return false;
}

/* True while a checkpoint that was asked for has not ended. */
static bool
look_at_checkpoints(void)
{
	static uint32 served = 0;
	static bool waiting = false;
	static HaUs again_us = 0;
	uint32 asked = pg_atomic_read_u32(&ha_cluster_shmem->checkpoint_asked);
	bool whole;
	ControlFileData *control;

	if ((asked != served || (waiting && ha_clock_boot_us() >= again_us && checkpointer_rests())) &&
		!RecoveryInProgress())
	{
		again_us = ha_clock_boot_us() + CHECKPOINT_AGAIN_US;
		served = asked;
		waiting = true;
		ha_timelines_complete();
		RequestCheckpoint(CHECKPOINT_FORCE | CHECKPOINT_FAST);
	}
	control = get_controlfile(DataDir, &whole);
	if (whole)
	{
		pg_atomic_write_u32(&ha_cluster_shmem->checkpoint_tli, control->checkPointCopy.ThisTimeLineID);
		pg_atomic_write_u32(&ha_replication_shmem->demands_unmet, ha_demands_unmet(control));
		ha_horizon_look(control);
		ha_rewindable_look(control);
		ha_standby_look(control);
	}
	if (waiting && whole && !RecoveryInProgress() &&
		control->checkPointCopy.ThisTimeLineID == GetWALInsertionTimeLine())
	{
		waiting = false;
		ha_shmem_wake(&ha_shmem->ha_proc);
	}
	pfree(control);
	return waiting;
}

/* ---- The roles that belong to the keys ---- */

/*
 * True while it works. It has to when this member begins to take writes, and when its keys have changed; and now and
 * then, because the roles are objects as others are.
 */
static bool
look_at_login(void)
{
	static BackgroundWorkerHandle *handle = NULL;
	static uint32 asked = 0;
	static HaTerm term = 0;
	static HaUs began_us = 0;
	HaUs every_us = pg_atomic_read_u32(&ha_cluster_shmem->login_done) != 0 ? LOGIN_EVERY_US : LOGIN_AGAIN_US;
	HaUs now_us = ha_clock_now().boot_us;
	uint32 now_asked = pg_atomic_read_u32(&ha_cluster_shmem->login_asked);
	HaGateView view = {.gate.term = 0};
	bool leads;
	bool news;
	pid_t pid;

	if (handle != NULL)
	{
		if (GetBackgroundWorkerPid(handle, &pid) != BGWH_STOPPED)
			return true;
		pfree(handle);
		handle = NULL;
	}
	leads = !RecoveryInProgress() && ha_gate_look(&view) == HA_GATE_OPEN;
	if (!leads && (!RecoveryInProgress() || pg_atomic_read_u32(&ha_replication_shmem->consistent) == 0))
		return false;
	news = asked != now_asked || (leads && term != view.gate.term);
	if (!news && now_us - began_us < every_us)
		return false;
	pg_atomic_write_u32(&ha_cluster_shmem->login_done, 0);
	handle = ha_workers_start(HA_WORKER_LOGIN, 0);
	if (handle == NULL)
		return true; /* other workers have all places: soon again */
	asked = now_asked;
	term = leads ? view.gate.term : 0;
	began_us = now_us;
	return true;
}

/* ---- A pause that somebody forgot (S57) ---- */

/*
 * By this server's own clock, from when it first saw the pause as the leader: after a restart the time begins anew.
 * Only the leader may end a pause, because it leads without a lease meanwhile (R29).
 */
static void
look_at_pause(void)
{
	static HaStatus status;
	static HaUs since_us = 0;
	HaRequest request = {.kind = HA_REQUEST_RESUME, .asker = "pg_haops.pause_limit"};
	HaUs now_us = ha_clock_boot_us();
	HaReply reply;

	if (!ha_shmem_status(&status) || !status.config.paused || status.role != HA_ROLE_LEADER)
		since_us = 0;
	else if (since_us == 0)
		since_us = now_us;
	else if (ha_guc_pause_limit_s != 0 && now_us - since_us >= (HaUs) ha_guc_pause_limit_s * 1000 * HA_US_PER_MS)
		(void) ha_request_ask(&request, RESUME_LIMIT_MS, &reply); /* when it fails: again in a second */
	pg_atomic_write_u32(&ha_cluster_shmem->pause_left_s,
						since_us == 0 ? 0 : Max(0, ha_guc_pause_limit_s - (now_us - since_us) / (1000 * HA_US_PER_MS)));
}

/* ---- The process ---- */

/* Not before the startup process has read the slots that there are, which it has done when recovery is consistent. */
static const HaStatus *
status_for_slots(void)
{
	static HaStatus status;
	bool read = pg_atomic_read_u32(&ha_replication_shmem->consistent) != 0 || HotStandbyActive() ||
		!RecoveryInProgress();

	return read && ha_shmem_status(&status) ? &status : NULL;
}

static void
look_at_slots(void)
{
	const HaStatus *status = status_for_slots();

	if (status != NULL)
	{
		ha_slots_keep(status);
		ha_rewindable_keep(status, false);
		ha_slot_record_look();
		if (RecoveryInProgress())
			ha_slot_replay_look();
	}
	ha_consumers_end_without_lease();
}

static void
look_at_lag(void)
{
	HaGateView view;

	pg_atomic_write_u32(&ha_cluster_shmem->lag_limited,
						!RecoveryInProgress() && ha_gate_look(&view) == HA_GATE_OPEN &&
							!ha_holders_within_lag(&view, GetXLogInsertRecPtr() + HA_HOLDERS_COMMIT_BYTES));
}

/* What the program did before this start, and left in a file, becomes events: one for each line (S47). */
static void
tell_lines(const char *name, uint32_t kind, HaSeverity severity)
{
	char path[MAXPGPATH];
	char *text;

	ha_guc_state_path(name, path);
	text = ha_files_is_apart(path) ? NULL : ha_files_read(path, TOLD_BYTES_MAX, NULL); /* no link to a secret */
	if (text == NULL)
		return;
	for (char *rest = text; rest != NULL;)
	{
		const char *line = strsep(&rest, "\n");

		if (line[0] != '\0' && !ha_shmem_say(ha_event_from_text(kind, severity, line))) /* the queue is full */
			ereport(LOG, errmsg("pg_haops: %s", line));
	}
	free(text);
	ha_files_discard(path);
}

static void
look_at_lost_wal(void)
{
	static HaCondition condition = {HA_EV_LOST_WAL_KEPT};
	char state[MAXPGPATH];
	HaEventRecord event;
	HaPath folder;
	uint64_t bytes;

	if (ha_clock_boot_us() < condition.due_us)
		return;
	ha_guc_state_path(NULL, state);
	bytes = ha_lost_bytes(is_absolute_path(state) ? state : psprintf("%s/%s", DataDir, state), &folder);
	event = HA_EVENT(HA_EV_LOST_WAL_KEPT, HA_ARG_BYTES(bytes), folder.text);
	ha_condition_publish(&condition, bytes != 0 ? &event : NULL);
}

static void
flush_wanted_wal(void)
{
	if (!RecoveryInProgress())
		XLogFlush(pg_atomic_read_u64(&ha_cluster_shmem->flush_wanted));
}

/* Each turn, in this order. */
static const struct
{
	void (*run)(void);
	bool (*poll)(void); /* true: the next turn comes soon */
} duties[] = {
	{.run = publish_settings},
	{.run = wake_commits},
	{.poll = ha_relay_keep},
	{.poll = ha_hosts_refresh},
	{.poll = ha_usability_check},
	{.run = ha_archive_progress_update}, /* before the first checkpoint removes inherited WAL */
	{.poll = look_at_checkpoints},
	{.run = ha_timelines_publish_start},
	{.poll = ha_archived_timelines_look},
	{.run = look_at_lag},
	{.run = ha_catalog_locks_look},
	{.run = ha_extent_raise_watermark},
	{.run = ha_promotion_keep_standby_signal},
	{.run = ha_demands_outlast},
	{.run = ha_ledger_repeat},
	{.run = ha_addresses_record},
	{.run = look_at_pause},
	{.run = ha_planned_stop_look},
	{.run = ha_promotion_look},
	{.run = ha_prefetch_look},
	{.run = ha_cascade_probe},
	{.run = look_at_lost_wal},
	{.poll = look_at_login},
	{.poll = ha_sessions_look},
	{.poll = ha_replay_look},
	{.poll = ha_slot_record_expected},
	{.run = flush_wanted_wal},
	{.run = look_at_slots}, /* last: users have a hand in slots, and an error here must not starve the rest */
};

void
ha_worker_maintenance_main(Datum arg)
{
	const HaStatus *status;
	MemoryContext turn;

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	BackgroundWorkerUnblockSignals();
	ha_shmem_attach(&ha_shmem->maintenance_proc);
	ha_horizon_begin();
	ha_rewindable_begin();

	/* A SIGHUP that came while this process was being started is lost: the handler was not ours yet. */
	ConfigReloadPending = true;
	tell_lines(REJOINED_FILE, HA_EVENT_KIND_SERVER, HA_SEVERITY_WARNING);
	tell_lines(REQUESTS_FILE, HA_EVENT_KIND_REQUEST, HA_SEVERITY_INFO);

	turn = AllocSetContextCreate(TopMemoryContext, "pg_haops turn", ALLOCSET_SMALL_SIZES);
	MemoryContextSwitchTo(turn);
	while (!ShutdownRequestPending)
	{
		bool reload = ConfigReloadPending;
		bool hurry = false;

		MemoryContextReset(turn);
		CHECK_FOR_INTERRUPTS();
		ha_shmem_log_drain();
		if (reload)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
		ha_auth_files_look(reload);
		ha_own_lines_look(reload);
		ha_configuration_look(reload);
		ha_wal_limit_look(reload);
		for (size_t i = 0; i < lengthof(duties); i++)
		{
			if (duties[i].run != NULL)
				duties[i].run();
			else if (duties[i].poll())
				hurry = true;
		}
		ha_protection_look();
		ha_saved_record_look(reload);
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, hurry ? CHECKPOINT_POLL_MS : REST_MS,
						 PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
	ha_sessions_end_waits();
	ha_shmem_log_drain();
	ha_extent_raise_watermark();
	if ((status = status_for_slots()) != NULL)
		ha_rewindable_keep(status, true);
	if (!RecoveryInProgress())
		ha_slot_record_look();
	ha_archive_progress_update();
	ha_own_lines_look(true); /* A library that is gone would end the next start before pg_haops runs. */
	if (status != NULL)
		ha_rewindable_keep_through_stop(status);
	proc_exit(1); /* 0 would mean: never start again */
}
