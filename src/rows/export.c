/*
 * export.c: of export.h, the server in which the export worker runs.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "common/task.h"
#include "pgtools/pgdata.h"
#include "rows/export.h"

#define TURN_US (10 * HA_US_PER_MS)
#define SHUTDOWN_US (60 * HA_SECOND_US)
#define SPARE_BYTES ((uint64_t) 64 << 20)
#define KEPT_BYTES_MAX 65536
#define ARGUMENTS_MAX 64

/*
 * These outrank postgresql.auto.conf, which a server always reads. The server reaches nobody, replays what it has and
 * no more, keeps all WAL, writes no hint bits, and has room for the replication slots of a leader.
 */
static const char *const settings[] = {"--hot_standby=on",
									   "--listen_addresses=",
									   "--ssl=off",
									   "--archive_mode=off",
									   "--primary_conninfo=",
									   "--restore_command=",
									   "--archive_cleanup_command=",
									   "--recovery_target=",
									   "--recovery_target_lsn=",
									   "--recovery_target_name=",
									   "--recovery_target_time=",
									   "--recovery_target_xid=",
									   "--recovery_min_apply_delay=0",
									   "--max_standby_archive_delay=-1",
									   "--max_standby_streaming_delay=-1",
									   "--wal_keep_size=1TB",
									   "--max_slot_wal_keep_size=-1",
									   "--wal_level=logical",
									   "--max_replication_slots=5000",
									   "--max_logical_replication_workers=0",
									   "--fsync=on",
									   "--wal_log_hints=on",
									   "--shared_buffers=64MB",
									   "--huge_pages=off",
									   "--dynamic_shared_memory_type=sysv",
									   "--allow_in_place_tablespaces=on",
									   "--restart_after_crash=off",
									   "--external_pid_file=",
									   "--logging_collector=off",
									   "--log_destination=stderr",
									   "--log_min_messages=fatal",
									   "--log_error_verbosity=terse",
									   "--log_line_prefix=",
									   "--lc_messages=C"};

/* A server needs a socket. This one is no file, and its rules admit nobody. */
static void
start(const HaExport *export, const HaControl *control, HaTask *server)
{
	const char *work = export->work.text;
	bool preloads = export->preload != NULL && export->preload[0] != '\0';
	const HaPath own[] = {
		ha_path("-D%s", work),
		ha_path("--config_file=%s/conf", work),
		ha_path("--data_directory=%s", export->data),
		ha_path("--hba_file=%s/hba", work),
		ha_path("--ident_file=%s/ident", work),
		ha_path("--unix_socket_directories=@pg_haops_export_%d_%lld", (int) getpid(),
				(long long) ha_clock_now().mono_us),
		ha_path("--shared_preload_libraries=%s%spg_haops", preloads ? export->preload : "", preloads ? "," : ""),
		ha_path("--recovery_target_timeline=%u", (unsigned) ha_pgdata_control_tli(control)),
		ha_path("--max_connections=%u", (unsigned) control->max_connections),
		ha_path("--max_worker_processes=%u", (unsigned) control->max_workers + 1),
		ha_path("--max_wal_senders=%u", (unsigned) control->max_senders),
		ha_path("--max_prepared_transactions=%u", (unsigned) control->max_prepared),
		ha_path("--max_locks_per_transaction=%u", (unsigned) control->max_locks),
	};
	HaPath order = ha_path(HA_EXPORT_VARIABLE "=" HA_EXPORT_FORMAT "%s", (int) export->direction,
						   HA_LSN_ARGS(export->replayed), work);
	const char *const environment[] = {order.text, NULL};
	const char *argv[ARGUMENTS_MAX] = {"postgres"};
	size_t count = 1;

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
		argv[count++] = settings[i];
	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
		argv[count++] = own[i].text;
	ha_task_begin(server, export->programs,
				  &(HaProcessJob){.argv = argv, .environment = environment, .cell = export->cell}, -1);
}

[[nodiscard]] static bool
write_files(const HaExport *export, HaFault *fault)
{
	const char *work = export->work.text;
	bool ok = ha_files_write_line(work, "conf", export->major >= 18 ? "max_active_replication_origins = 5000" : "",
								  fault) &&
		ha_files_write_line(work, "hba", "local all all reject", fault) &&
		ha_files_write_line(work, "ident", "", fault) &&
		ha_files_write_line(export->data, HA_PGDATA_SIGNAL_STANDBY, "", fault);
	HaPath link = ha_path("%s/wal", work);

	ok = ok && (symlink(export->wal.text, link.text) == 0 || ha_file_fault(fault, HA_FILE_LINK, link.text));
	for (size_t i = 0; ok && i < export->changes->databases.count; i++)
	{
		HaPath path = ha_path("%s/%u.wanted", work, (unsigned) export->changes->databases.entry[i].id);

		ok = mknod(path.text, S_IFREG | 0600, 0) == 0 || ha_file_fault(fault, HA_FILE_WRITE, path.text);
	}
	return ok;
}

static bool
may_go_on(const HaExport *export, pid_t earlier_pid, HaFault *fault)
{
	HaPostmaster postmaster;

	ha_pgdata_postmaster(export->data, &postmaster);
	if (ha_process_interrupted())
		return ha_fault(fault, NULL, "interrupted");
	if (export->deadline_us != 0 && ha_clock_now().mono_us > export->deadline_us)
		return ha_fault(fault, NULL, HA_EXPORT_TOO_LONG);
	if (ha_files_space(export->work.text) < SPARE_BYTES)
		return ha_fault(fault, NULL, "the disk of \"%s\" is almost full", export->work.text);
	return strcmp(postmaster.status, "ready") != 0 || postmaster.pid == earlier_pid ||
		ha_files_exists(ha_path("%s/loaded", export->work.text).text) ||
		ha_fault(fault, "install this version of pg_haops for that version of PostgreSQL",
				 "the library pg_haops of the server in \"%s\" is too old to export rows", export->programs);
}

static bool
run_server(const HaExport *export, HaFault *fault)
{
	HaPostmaster earlier; /* A lock file that a killed server has left still says "ready". */
	HaControl control;
	HaTask server;

	ha_pgdata_postmaster(export->data, &earlier);
	if (!ha_pgdata_control(export->programs, export->data, &control, fault))
		return false;
	if (!write_files(export, fault))
		return false;
	start(export, &control, &server);
	while (ha_task_runs(&server, TURN_US))
	{
		if (!may_go_on(export, earlier.pid, fault))
		{
			ha_task_stop(&server, SIGINT, SHUTDOWN_US);
			return false;
		}
	}
	return ha_task_succeeded(&server, fault);
}

/* A server replaces the options that pg_ctl restarts with, and takes over and removes the lock file of its parent. */
bool
ha_export_run(const HaExport *export, HaFault *fault)
{
	HaPath lock_path = ha_path("%s/postmaster.pid", export->data);
	HaPath options_path = ha_path("%s/postmaster.opts", export->data);
	size_t lock_bytes = 0;
	size_t options_bytes = 0;
	char *lock = ha_files_read(lock_path.text, KEPT_BYTES_MAX, &lock_bytes);
	char *options = ha_files_read(options_path.text, KEPT_BYTES_MAX, &options_bytes);
	bool ok = run_server(export, fault);

	if (lock != NULL && strtol(lock, NULL, 10) == getpid())
		(void) ha_files_write(lock_path.text, lock, lock_bytes, 0600, HA_FILE_WARN);
	if (options != NULL)
		(void) ha_files_write(options_path.text, options, options_bytes, 0600, HA_FILE_WARN);
	free(lock);
	free(options);
	return ok;
}
