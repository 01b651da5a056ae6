/*
 * init.c: what happens when the server loads the library.
 *
 * In the postmaster, in this order: the settings; the preflight, which may turn the process into the pg_haops
 * program; shared memory, the fence and the workers. Everywhere else (a backend that loads it by a function call,
 * single-user and bootstrap mode, pg_upgrade) nothing at all. A server that exports rows gets only that worker.
 */
#include "runtime/server/compat.h"

#include <unistd.h>

#include "access/xlog.h"
#include "activity/server/replicate.h"
#include "alerts/server/book.h"
#include "alerts/server/shmem.h"
#include "backup/server/drop_record.h"
#include "backup/server/name_record.h"
#include "cluster/server/guc_hooks.h"
#include "cluster/server/shmem.h"
#include "extension/server/register.h"
#include "extension/server/request_table.h"
#include "fence/server/gate.h"
#include "fence/server/shmem.h"
#include "inspect/server/history/ddl_hook.h"
#include "inspect/server/history/inbox.h"
#include "inspect/server/history/recorder.h"
#include "inspect/server/filesystems.h"
#include "inspect/server/history/lock_trees.h"
#include "inspect/server/history/running.h"
#include "inspect/server/history/transactions.h"
#include "inspect/server/history/shmem.h"
#include "inspect/server/monitor/guc_samples.h"
#include "inspect/server/shmem.h"
#include "inspect/server/watch/board.h"
#include "inspect/server/watch/watch.h"
#include "migration/server/lock_guard.h"
#include "migration/server/shmem.h"
#include "notify/server/shmem.h"
#include "prewarm/server/prewarm.h"
#include "prewarm/server/readers.h"
#include "rejoin/server/shmem.h"
#include "repair/server/repack.h"
#include "repair/server/shmem.h"
#include "replication/server/cascade.h"
#include "replication/server/shmem.h"
#include "rows/server/worker_export.h"
#include "runtime/server/crashed_tasks.h"
#include "runtime/server/fork_heap.h"
#include "runtime/server/no_jit.h"
#include "settings/server/shmem.h"
#include "status/pure/cluster_event.h"
#include "fmgr.h"
#include "cluster/server/admission.h"
#include "replication/server/consumers.h"
#include "settings/server/copy.h"
#include "replication/server/demands.h"
#include "cluster/server/event_spool.h"
#include "fence/server/fence.h"
#include "settings/server/guard.h"
#include "runtime/server/guc.h"
#include "cluster/server/identity.h"
#include "runtime/server/guc_monitor.h"
#include "notify/server/guc_sender.h"
#include "settings/server/ledger_record.h"
#include "settings/server/saved_record.h"
#include "upgrade/server/legacy.h"
#include "settings/server/logins.h"
#include "replication/server/orders.h"
#include "cluster/server/preflight.h"
#include "replication/server/receiver.h"
#include "fence/server/sessions.h"
#include "runtime/server/shmem.h"
#include "replication/server/slot_record.h"
#include "replication/server/standby.h"
#include "replication/server/tablespace.h"
#include "replication/server/volumes.h"
#include "jobs/server/shmem.h"
#include "notify/server/restarts.h"
#include "web/server/shmem.h"
#include "web/server/web.h"
#include "runtime/server/workers.h"
#include "utils/guc.h"
#include "web/server/web_board.h"
#include "web/server/worker_sampler.h"
#include "replication/server/archive.h"
#include "replication/server/archive_progress.h"
#include "etcd/server/relay_process.h"
#include "pooler/server/agent_process.h"
#include "pooler/server/shmem.h"
#include "settings/own_wishes.h"
#include "storage/ipc.h"
#include "cluster/server/hanging_statements.h"

PG_MODULE_MAGIC;

/* NOLINTNEXTLINE(clang-diagnostic-reserved-identifier): PostgreSQL looks for this name. */
extern PGDLLEXPORT void _PG_init(void);

static const HaShmemPart *const shmem_parts[] = {
	&ha_runtime_shmem_part,		  &ha_fence_shmem_part,		  &ha_replication_shmem_part,
	&ha_settings_shmem_part,	  &ha_jobs_shmem_part,		  &ha_web_shmem_part,
	&ha_rejoin_shmem_part,		  &ha_cluster_shmem_part,	  &ha_notify_shmem_part,
	&ha_inspect_shmem_part,		  &ha_recorder_shmem_part,	  &ha_inbox_shmem_part,
	&ha_watch_board_shmem_part,	  &ha_alerts_shmem_part,	  &ha_pooler_shmem_part,
	&ha_crashed_tasks_shmem_part, &ha_name_record_shmem_part, &ha_migration_shmem_part,
	&ha_repair_shmem_part,		  &ha_readers_shmem_part,	  NULL,
};

static const HaWalSubject *const wal_subjects[] = {
	&ha_activity_wal_subject, &ha_ledger_wal_subject,			&ha_saved_wal_subject,
	&ha_slot_wal_subject,	  &ha_archive_progress_wal_subject, NULL,
};

/* Shared memory is there, and no other process yet. */
static void
before_recovery(void)
{
	ha_preflight_before_recovery();
	ha_crashed_tasks_start();
	if (!ha_preflight_member && !IsUnderPostmaster)
		ha_web_board_begin();
	if (ha_preflight_member && !IsUnderPostmaster)
	{
		ha_event_spool_restore();
		ha_logins_restore();
		ha_archive_progress_restore();
	}
	if (!IsUnderPostmaster && IsPostmasterEnvironment)
		ha_restarts_report(ha_preflight_member, ha_preflight_rejoined);
}

static void
define_settings(void)
{
	ha_guc_define();
	ha_guc_sender_define();
	ha_guc_monitor_define();
	ha_guc_samples_define();
	ha_guc_hooks_define();
	ha_identity_define();
	ha_request_table_define();
	ha_ledger_define();
	ha_orders_define();
	ha_cascade_define();
	ha_lock_guard_define();
	ha_repack_define();
	ha_prewarm_define();
	ha_web_define();
	ha_relay_define();
	ha_agent_process_define();
	MarkGUCPrefixReserved("pg_haops");
}

void
_PG_init(void)
{
	ProcessUtility_hook_type others = ProcessUtility_hook;

	/* PostgreSQL warns of each wrong name and value while they are defined (settings/own_wishes.h). */
	if (process_shared_preload_libraries_in_progress && !IsPostmasterEnvironment &&
		GetConfigOption(HA_OWN_WISHES_MARK, true, false) != NULL)
	{
		define_settings();
		proc_exit(0);
	}
	if (!process_shared_preload_libraries_in_progress || !IsPostmasterEnvironment || IsUnderPostmaster ||
		IsBinaryUpgrade || ha_export_worker_register())
		return;

	define_settings();
	ha_sampler_makers[HA_SAMPLE_LOAD] = ha_recorder_load;
	ha_sampler_makers[HA_SAMPLE_RUNNING] = ha_running_sheet;
	ha_sampler_makers[HA_SAMPLE_LOCK_TREE] = ha_lock_trees_sheet;
	ha_sampler_makers[HA_SAMPLE_DISK] = ha_filesystems_sheet;
	ha_sampler_history_callback = ha_recorder_turn;
	ha_book_repaired_callback = ha_repairs_last_us;
	ha_gate_lease_callback = ha_web_board_lease;
	ha_workers_callbacks = (HaWorkerCallbacks){ha_sessions_enlist_worker, ha_fence_keeps_records};
	ha_preflight_install(ha_legacy_renew_files);
	ha_shmem_install(shmem_parts, before_recovery);
	ha_no_jit_install();
	ha_ddl_hook_install();
	ha_lock_guard_install();
	ha_watch_install();
	ha_transactions_install();
	ha_hanging_statements_install();
	ha_drop_record_install();
	ha_wal_format_install(wal_subjects, ha_preflight_member);
	ha_standby_install(ha_preflight_member);
	if (!ha_preflight_member)
	{
		ha_copy_install();
		ha_workers_register(false);
		return;
	}
	ha_demands_hold();
	ha_demands_meet();
	ha_workers_register(true); /* now there is room for them */
	ha_relay_make_socket();
	ha_guard_install();
	ha_request_table_install();
	ha_tablespace_install();
	ha_volumes_install(); /* before the fence, which is asked first then */
	ha_name_record_install();
	ha_readers_install();
	ha_fence_install(others);
	ha_identity_install();
	ha_admission_install();
	ha_receiver_install();
	ha_sessions_install();
	ha_slot_replay_install();
	ha_archive_install();
	ha_consumers_install();
	ha_fork_heap_install();
}
