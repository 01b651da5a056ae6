/*
 * rewind.c: see rewind.h.
 */
#include <libgen.h>
#include <stdio.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/pure/foreign_message.h"
#include "rejoin/aside.h"
#include "pgtools/durable.h"
#include "rejoin/clone/clone_progress.h"
#include "rejoin/rewind/rewind.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "common/process.h"

/* Recovery and copying take as long as they take; these only end what hangs. */
#define RECOVERY_LIMIT_US ((HaUs) 24 * 3600 * 1000 * HA_US_PER_MS)
#define RUN_LIMIT_US ((HaUs) 24 * 3600 * 1000 * HA_US_PER_MS)
#define TELL_PERCENT 20
#define SLOT_DATABASE_OFFSET 80 /* in ReplicationSlotOnDisk, after four words and the name (15 to 19) */

/*
 * The source would compile pg_rewind's list of files for a second, to run it for some milliseconds. The rest is for
 * what the owner of the source's database may have set.
 */
#define OPTIONS \
	"PGOPTIONS=-c jit=off -c role=none -c search_path=pg_catalog,pg_temp -c default_transaction_read_only=off" \
	" -c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 -c default_transaction_deferrable=off" \
	" -c default_transaction_isolation=read\\ committed -c work_mem=64MB"

/*
 * The rewind may be given up, and the member lead with this data: it must be on the disk. The library, which sees to
 * that, and to what the WAL and the slots demand, does not act in these servers. Their checkpoints remove no WAL:
 * pg_rewind reads it.
 */
#define DURABLY(prepared) \
	"-c", "fsync=on", "-c", "full_page_writes=on", "-c", (prepared), "-c", "wal_keep_size=1TB", "-c", \
		"wal_level=logical", "-c", "max_replication_slots=5000", "-c", "huge_pages=off", "-c", \
		"log_error_verbosity=terse"
#define PREPARED_SIZE 48
#define PREPARED_MAX 100000

/* What a restore may have left behind: all of the WAL is recovered. */
#define ALL_WAL \
	"-c", "recovery_target=", "-c", "recovery_target_lsn=", "-c", "recovery_target_name=", "-c", \
		"recovery_target_time=", "-c", "recovery_target_xid="

/* How all files are flushed before the recovery, see pgtools/durable.h and cluster/server/preflight.c. */
static const char *
sync_method(const HaLocal *local)
{
	struct utsname system;
	bool once = uname(&system) == 0 && ha_durable_release_tells(system.release) && !ha_durable_has_mounts(local->data);

	return once ? "recovery_init_sync_method=syncfs" : "recovery_init_sync_method=fsync";
}

/* A server takes the lock file of its parent over, and removes it. pg_ctl finds a rejoin in place by that file. */
static bool
run_server(const HaLocal *local, const HaProcessJob *job, HaProcessEnd *end)
{
	char path[PATH_MAX];
	size_t bytes = 0;
	char *lock = ha_files_path(path, local->data, "postmaster.pid") ? ha_files_read(path, 4096, &bytes) : NULL;
	bool ok = ha_process_run(job, end);

	if (lock != NULL && strtol(lock, NULL, 10) == getpid())
		(void) ha_files_write(path, lock, bytes, 0600, HA_FILE_WARN);
	free(lock);
	return ok;
}

/*
 * With places for as many prepared transactions as the control file names. Each brings memory for locks, so there are
 * more only if the WAL needs the places, or the locks. `prepared` is one of the job's arguments.
 */
static bool
run_with_room(const HaLocal *local, const HaProcessJob *job, char prepared[PREPARED_SIZE], HaProcessEnd *end)
{
	HaControl control;
	uint32_t count = ha_pgdata_control(local->programs, local->data, &control, HA_FAULT_IGNORED) ?
		control.max_prepared :
		0;

	for (;; count = 4 * count + 16)
	{
		snprintf(prepared, PREPARED_SIZE, "max_prepared_transactions=%u", count);
		if (strcmp(job->argv[1], "--single") == 0) /* which refuses to be a standby (E20) */
			(void) ha_files_remove(local->data, HA_PGDATA_SIGNAL_STANDBY, HA_FILE_WARN);
		if (run_server(local, job, end))
			return true;
		if (count > PREPARED_MAX ||
			(!ha_foreign_says(end->tail, HA_FOREIGN_TOO_MANY_PREPARED) &&
			 !ha_foreign_says(end->tail, HA_FOREIGN_OUT_OF_SHARED_MEMORY)))
			return false;
	}
}

static void
put_signal(const char *data)
{
	char path[PATH_MAX];

	if (ha_files_path(path, data, HA_PGDATA_SIGNAL_STANDBY) && !ha_files_exists(path))
		(void) ha_files_write(path, "", 0, 0600, HA_FILE_WARN);
}

/* It has looked for standby.signal before it says so, and does not look again (InitWalRecovery(), 15 to 19). */
static void
recovery_begun(void *self, const char *line)
{
	if (ha_foreign_says(line, HA_FOREIGN_CRASH_RECOVERY))
		put_signal(self);
}

bool
ha_rewind_recover(const HaLocal *local, HaFault *fault)
{
	char program[PATH_MAX];
	char prepared[PREPARED_SIZE];
	const char *const argv[] = {program,
								"--single",
								"-D",
								local->config,
								DURABLY(prepared),
								"-c",
								sync_method(local),
								"-c",
								"log_destination=stderr",
								"-c",
								"logging_collector=off",
								"-c",
								"lc_messages=C",
								"-c",
								"synchronous_standby_names=",
								"-c",
								"log_min_messages=log",
								"template1",
								NULL};
	const HaProcessJob job = {.argv = argv,
							  .limit_us = RECOVERY_LIMIT_US,
							  .line = recovery_begun,
							  .self = (char *) local->data};
	HaProcessEnd end;
	bool ok;

	(void) ha_files_remove(local->data, HA_PGDATA_SIGNAL_RECOVERY, HA_FILE_WARN);
	ok = ha_files_path(program, local->programs, "postgres") && run_with_room(local, &job, prepared, &end);
	put_signal(local->data);
	if (ok)
		return true;
	return ha_fault(fault, NULL, "crash recovery of \"%s\" failed: %s", local->data,
					ha_rewind_cause(ha_process_end_text(&end).text));
}

/* It says that it begins, and is told to end: a fast shutdown. */
static void
stop_begun(void *self, const char *line)
{
	const char *data = self;
	HaPostmaster postmaster;

	if (!ha_foreign_says(line, HA_FOREIGN_STANDBY_MODE))
		return;
	ha_pgdata_postmaster(data, &postmaster);
	if (postmaster.alive)
		kill(postmaster.pid, SIGINT);
}

/*
 * From 16 on a logical slot needs hot_standby. Copies of the leader's slots are made again. A standby's own logical
 * slot has been fed WAL that is not the leader's, so it would not outlast the rewind.
 */
static void
remove_logical_slots(const HaLocal *local)
{
	glob_t found = {0};

	(void) ha_files_glob(local->data, "pg_replslot/*/state", 0, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		size_t size = 0;
		char *state = ha_files_read(found.gl_pathv[i], BUFSIZ, &size);
		uint32_t database = 0;

		if (state != NULL && size >= SLOT_DATABASE_OFFSET + sizeof(database))
			memcpy(&database, state + SLOT_DATABASE_OFFSET, sizeof(database));
		free(state);
		if (database != 0)
			(void) ha_files_remove_tree(dirname(found.gl_pathv[i]), HA_FILE_WARN);
	}
	globfree(&found);
}

bool
ha_rewind_stop_standby(const HaLocal *local, HaTli tli, HaFault *fault)
{
	char program[PATH_MAX];
	char data[PATH_MAX];
	char timeline[48];
	char prepared[PREPARED_SIZE];
	const char *const argv[] = {program,
								"-D",
								local->config,
								DURABLY(prepared),
								ALL_WAL,
								"-c",
								sync_method(local),
								"-c",
								timeline,
								"-c",
								"hot_standby=off", /* it demands nothing of max_connections then */
								"-c",
								"shared_preload_libraries=",
								"-c",
								"primary_conninfo=",
								"-c",
								"restore_command=",
								"-c",
								"listen_addresses=",
								"-c",
								"unix_socket_directories=pg_haops",
								"-c",
								"log_destination=stderr",
								"-c",
								"logging_collector=off",
								"-c",
								"log_min_messages=log",
								"-c",
								"lc_messages=C",
								NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = RECOVERY_LIMIT_US, .line = stop_begun, .self = data};
	HaProcessEnd end;

	snprintf(data, sizeof(data), "%s", local->data);
	snprintf(timeline, sizeof(timeline), "recovery_target_timeline=%u", tli);
	remove_logical_slots(local);
	if (ha_files_path(program, local->programs, "postgres") && run_with_room(local, &job, prepared, &end))
		return true;
	return ha_fault(fault, NULL, "could not bring the crashed standby in \"%s\" to a clean shutdown: %s", local->data,
					ha_rewind_cause(ha_process_end_text(&end).text));
}

/* "...at WAL location 0/3018048 on timeline 1": what stands after the words. */
static bool
read_place(const char *line, HaForeignMessage message, HaLsn *lsn, HaTli *tli)
{
	const char *at = ha_foreign_after(line, message);
	unsigned high;
	unsigned low;
	unsigned timeline;

	if (at == NULL || sscanf(at, "%8X/%8X on timeline %u", &high, &low, &timeline) != 3)
		return false;
	*lsn = (HaLsn) high << 32 | low;
	*tli = timeline;
	return true;
}

void
ha_rewind_line(HaDivergence *divergence, const char *line)
{
	HaTli tli;

	if (read_place(line, HA_FOREIGN_DIVERGED_AT, &divergence->fork, &divergence->tli))
		return;
	if (read_place(line, HA_FOREIGN_COMMON_CHECKPOINT_AT, &divergence->checkpoint, &tli))
		divergence->needed = true;
	else if (ha_foreign_says(line, HA_FOREIGN_SAME_TIMELINE))
		divergence->same_timeline = true;
	else if (ha_foreign_says(line, HA_FOREIGN_REWIND_COPIES))
		divergence->copying = true;
}

/* Should a later version say it otherwise, the rewind is tried again: nothing is given up by mistake. */
bool
ha_rewind_hopeless(const char *said)
{
	/* WAL that is there, but can't be opened now, is not gone. */
	if (ha_foreign_says(said, HA_FOREIGN_FILE_NOT_OPENED) && !ha_foreign_says(said, HA_FOREIGN_FILE_MISSING))
		return false;
	return ha_foreign_says(said, HA_FOREIGN_REWIND_IMPOSSIBLE) || ha_foreign_says(said, HA_FOREIGN_FILE_TYPE_DIFFERS);
}

const char *
ha_rewind_cause(const char *said)
{
	static const char *const before[] = {": fatal: ", ": error: ", "FATAL:  ", "ERROR:  "};

	for (size_t i = 0; i < sizeof(before) / sizeof(before[0]); i++)
	{
		const char *at = strstr(said, before[i]);

		if (at != NULL)
			said = at + strlen(before[i]);
	}
	return said;
}

typedef struct Hearing
{
	const HaRewind *rewind;
	HaDivergence divergence;
	HaTeller teller;
	int told;
} Hearing;

static void
hear(void *self, const char *line)
{
	Hearing *hearing = self;
	int percent = ha_clone_percent(line);
	char text[64];

	ha_rewind_line(&hearing->divergence, line);
	if (percent < 0 || hearing->teller.tell == NULL || percent < hearing->told + TELL_PERCENT)
		return;
	hearing->told = percent;
	snprintf(text, sizeof(text), "rewound %d %% so far", percent);
	hearing->teller.tell(hearing->teller.self, text);
}

static bool
go_on(void *self)
{
	const HaRewind *rewind = ((Hearing *) self)->rewind;

	return rewind->go_on == NULL || rewind->go_on(rewind->self);
}

/* All that it said goes to the log; the fault tells the cause and what to do. */
static bool
fail(const HaRewind *rewind, const HaProcessEnd *end, HaFault *fault)
{
	const char *name = rewind->leader->name;
	const char *cause = ha_rewind_cause(end->tail);
	char text[PATH_MAX + 128];
	char hint[sizeof(fault->hint)] = "";

	snprintf(text, sizeof(text), "pg_rewind against %s %s", name, ha_process_end_text(end).text);
	if (rewind->teller.tell != NULL)
		rewind->teller.tell(rewind->teller.self, text);
	if (end->exit_code <= 0 || cause[0] == '\0')
		return ha_fault(fault, NULL, "%s", text);
	if (ha_foreign_says(end->tail, HA_FOREIGN_SOCKET_NOT_COPIED))
	{
		snprintf(hint, sizeof(hint),
				 "on %s, set unix_socket_directories to a directory outside of the data directory and restart the "
				 "server; or stop this member and run pg_haops rejoin --clone",
				 name);
		return ha_fault(fault, hint, "the data directory of %s contains socket files, which pg_rewind cannot copy",
						name);
	}
	if (ha_foreign_says(end->tail, HA_FOREIGN_SOURCE_FILE_DENIED))
		return ha_fault(fault, NULL, "%s; on %s, make the user that runs PostgreSQL the owner of this file", cause,
						name);
	if (ha_foreign_says(cause, HA_FOREIGN_TABLESPACE_DIRECTORY))
		return ha_fault(fault, NULL, "each tablespace of %s (\\db in psql) needs its directory on this machine: %s",
						name, cause);
	if (ha_rewind_hopeless(end->tail))
		return ha_fault_lasting(fault, NULL, "%s (pg_rewind against %s)", cause, name);
	ha_fault(fault, NULL, "%s (pg_rewind against %s)", cause, name);
	if (ha_foreign_says(end->tail, HA_FOREIGN_CONNECTION_FAILED))
		ha_login_hint(fault, rewind->leader->sql_port);
	return false;
}

/* pg_rewind takes the source's links for what they lead to. It objects last of all, and the real one does not see them.
 */
static bool
objects_to_link(const char *said)
{
	char name[NAME_MAX + 1];

	return ha_foreign_says(said, HA_FOREIGN_FILE_TYPE_DIFFERS) &&
		sscanf(ha_rewind_cause(said), "file \"%255[^/\"]", name) == 1 && !ha_aside_moves(name);
}

static bool
run_pg_rewind(const HaRewind *rewind, const char *directory, const char *option, Hearing *hearing, HaFault *fault)
{
	char program[PATH_MAX];
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_ENVIRONMENT_SIZE] = "";
	char receiver[HA_RECEIVER_SIZE];
	char options[sizeof(OPTIONS) + HA_RECEIVER_SIZE + 96];
	const char *const environment[] = {password, options, NULL};
	/* Its own sync goes file by file, through the whole directory. */
	const char *const argv[] = {program,  "--target-pgdata", directory, "--source-server",
								conninfo, "--no-sync",		 option,	NULL};
	const HaProcessJob job = {.argv = argv,
							  .environment = environment,
							  .limit_us = RUN_LIMIT_US,
							  .line = hear,
							  .go_on = go_on,
							  .self = hearing};
	HaProcessEnd end = {.exit_code = -1};
	bool ok;

	ha_receiver_print(&rewind->receiver, receiver);
	snprintf(options, sizeof(options), OPTIONS " %s -c " HA_RECEIVER_WAL_SETTING "=%llu-%llu", receiver,
			 (unsigned long long) rewind->has_wal_from, (unsigned long long) rewind->has_wal_until);
	ok = ha_files_path(program, rewind->local->programs, "pg_rewind") && ha_login_environment(rewind->key, password) &&
		ha_login_conninfo(rewind->key, rewind->leader, "pg_haops rejoin", conninfo) && ha_process_run(&job, &end);
	ha_mac_wipe(password, sizeof(password));
	return ok || (strcmp(directory, rewind->local->data) == 0 && objects_to_link(end.tail)) ||
		fail(rewind, &end, fault);
}

bool
ha_rewind_check(const HaRewind *rewind, const char *directory, HaDivergence *divergence, HaFault *fault)
{
	HaRewind without_wal = *rewind;
	Hearing hearing = {.rewind = rewind};
	bool ok;

	/* E41: a dry run fetches what a real one would, and throws it away. It reads no WAL but the target's. */
	without_wal.has_wal_from = 0;
	without_wal.has_wal_until = HA_RECEIVER_DRY_RUN;
	ok = run_pg_rewind(&without_wal, directory, "--dry-run", &hearing, fault);
	*divergence = hearing.divergence;
	return ok;
}

/* Makes all files below the directory durable, one after the other. */
static bool
sync_files(const HaRewind *rewind, const char *directory, HaFault *fault)
{
	char program[PATH_MAX];
	const char *const argv[] = {program, "--sync-only", "-D", directory, NULL};
	const HaProcessJob job = {.argv = argv, .limit_us = RUN_LIMIT_US};
	HaProcessEnd end;

	if (ha_files_path(program, rewind->local->programs, "initdb") && ha_process_run(&job, &end))
		return true;
	return ha_fault(fault, NULL, "could not sync \"%s\" to disk: initdb --sync-only %s", directory,
					ha_process_end_text(&end).text);
}

bool
ha_rewind_run(const HaRewind *rewind, const char *directory, HaDivergence *divergence, HaFault *fault)
{
	Hearing hearing = {.rewind = rewind, .teller = rewind->teller};
	HaDurable durable;
	bool rewound;
	bool synced;

	ha_durable_begin(&durable, directory);
	rewound = run_pg_rewind(rewind, directory, "--progress", &hearing, fault);
	synced = ha_durable_end(&durable, directory);
	*divergence = hearing.divergence;
	return rewound && (synced || sync_files(rewind, directory, fault));
}
