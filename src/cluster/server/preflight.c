/*
 * preflight.c: see preflight.h.
 */
#include "common/files.h"
#include "common/signals.h"
#include "runtime/server/compat.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/file_perm.h"
#include "pgtools/durable.h"
#include "member/local.h"
#include "common/format.h"
#include "postmaster/syslogger.h"
#include "cluster/server/control.h"
#include "rejoin/server/shmem.h"
#include "replication/server/shmem.h"
#include "settings/server/copy.h"
#include "replication/server/demands.h"
#include "replication/server/extent.h"
#include "runtime/server/guc.h"
#include "rejoin/server/retry.h"
#include "cluster/server/preflight.h"
#include "cluster/server/arguments.h"
#include "replication/server/promotion.h"
#include "replication/server/replay.h"
#include "cluster/server/stops.h"
#include "replication/server/timelines.h"
#include "replication/server/unlogged.h"
#include "replication/server/volumes.h"
#include "settings/server/own_lines.h"
#include "settings/server/renamed_lines.h"
#include "web/server/web_board.h"
#include "runtime/server/workers.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "common/private.h"
#include "pgtools/certificate.h"
#include "replication/server/hosts.h"
#include "replication/server/orders.h"

#define MARKER_FILE "rewinding"
#define WISH_FILE "rejoin"
#define NEEDS_CLONE_FILE "needs_clone"
#define LOCK_FILE "postmaster.pid"

/* Set for the program, and for the server that it becomes: what it has just found is not looked at again and again. */
#define RUN_VARIABLE "PG_HAOPS_PREFLIGHT"

/* Set for the next server in this process: its standard error is the pipe to this one's log collector. */
#define PIPE_VARIABLE "PG_HAOPS_LOG_PIPE"

typedef struct Wish
{
	bool there;
	HaComparison comparison;
	HaId leader;
	bool clones;
	bool commanded;
} Wish;

static bool recovers = false; /* this server has come as far as that */
bool ha_preflight_rejoined = false;

static char *arguments[HA_ARGUMENTS_MAX + 1]; /* the postmaster's own */
static char config_directory[MAXPGPATH];
static int argument_count = 0;
static Wish wish;
static uint32 misconfigured = 0; /* kept over a restart of the backends, for which the files are not read */

/* ---- The command line ---- */

static bool
only_shows_a_setting(void)
{
	for (int i = 1; i < argument_count; i++)
	{
		if (strcmp(arguments[i], "-C") == 0)
			return true;
	}
	return false;
}

/* ---- Becoming the program ---- */

/* What the program is told to do. Without `clones` it only finds out that the member needs a clone. */
static const char *
wish_name(void)
{
	if (wish.clones)
		return wish.commanded ? "clone-asked" : "clone-now";
	return wish.comparison.lineage == HA_LINEAGE_STREAM ? "stream" :
		wish.comparison.lineage == HA_LINEAGE_REWIND	? "rewind" :
														  "clone";
}

/* Returns only when it fails. `lineage` = NULL: go on with what the marker says. */
static void
become_program(const char *lineage, HaId leader)
{
	char *command[HA_ARGUMENTS_MAX + 16];
	char program[MAXPGPATH];
	char leader_text[16];
	int count = 0;

	ha_workers_program(program);
	snprintf(leader_text, sizeof(leader_text), "%u", leader);

	command[count++] = program;
	command[count++] = "rejoin";
	command[count++] = "--in-place";
	command[count++] = "--data";
	command[count++] = DataDir;
	command[count++] = "--config";
	command[count++] = config_directory;
	if (ha_guc_auto_clone)
		command[count++] = "--auto-clone";
	if (lineage == NULL)
		command[count++] = "--resume";
	else
	{
		command[count++] = "--lineage";
		command[count++] = unconstify(char *, lineage);
		command[count++] = "--leader";
		command[count++] = leader_text;
	}
	command[count++] = "--";
	for (int i = 0; i < argument_count; i++)
		command[count++] = arguments[i];
	command[count] = NULL;

	setenv(RUN_VARIABLE, "1", 1);
	if (Logging_collector)
		setenv(PIPE_VARIABLE, "1", 1);
	ha_process_before_exec(true);
	execv(program, command);
	write_stderr("pg_haops: could not execute \"%s\": %m\n", program);
}

/* ---- The wish ---- */

static bool
write_wish(void)
{
	char path[MAXPGPATH];
	char text[128];
	int length;
	int fd;
	bool ok;

	ha_guc_state_path(WISH_FILE, path);
	length = snprintf(text, sizeof(text), "lineage=%s leader=%u fork=%X/%X\n", wish_name(), wish.leader,
					  LSN_FORMAT_ARGS(wish.comparison.fork));
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
	ok = fd >= 0 && write(fd, text, length) == length && fsync(fd) == 0;
	if (fd >= 0)
		close(fd);
	return ok;
}

/* Reads and removes it: what it asked for either happens now, or is decided anew by the ha worker. */
static bool
take_wish(char lineage[16], HaId *leader)
{
	char path[MAXPGPATH];
	char text[128];
	int fd;
	ssize_t length;

	ha_guc_state_path(WISH_FILE, path);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return false;
	length = read(fd, text, sizeof(text) - 1);
	close(fd);
	ha_files_discard(path);
	text[Max(length, 0)] = '\0';
	return sscanf(text, "lineage=%15s leader=%u", lineage, leader) == 2 &&
		(strcmp(lineage, "stream") == 0 || strcmp(lineage, "rewind") == 0 || strcmp(lineage, "clone") == 0 ||
		 strcmp(lineage, "clone-now") == 0);
}

/* ---- After: the end of the postmaster ---- */

/* Shared memory is gone when the postmaster's last callbacks run. */
static void
keep_from_shmem(int code, Datum arg)
{
	misconfigured = pg_atomic_read_u32(&ha_replication_shmem->misconfigured);
	if (pg_atomic_read_u32(&ha_rejoin_shmem->rejoin_asked) == 0)
		return;
	wish.comparison = ha_rejoin_shmem->rejoin;
	wish.leader = ha_rejoin_shmem->rejoin_leader;
	wish.clones = ha_rejoin_shmem->rejoin_clones;
	wish.commanded = ha_rejoin_shmem->rejoin_commanded;
	wish.there = true;
	if (ha_rejoin_shmem->rejoin_closed && !ha_stops_asked())
		ha_demands_close_next();
}

static void
at_the_end(int code, Datum arg)
{
	sigset_t all;

	/* A stop that comes from now on is for the program. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	if (recovers)
		ha_promotion_leave_signal(code, arg);
	if (!wish.there || ha_stops_asked())
		return;
	if (getenv("NOTIFY_SOCKET") != NULL)
	{
		/* systemd was told that this service is stopping; only a new start helps. */
		if (!write_wish())
			write_stderr("pg_haops: could not save the rejoin request in the state directory: %s\n", strerror(errno));
		ha_files_discard(LOCK_FILE);
		_exit(1);
	}
	become_program(wish_name(), wish.leader);
	_exit(1);
}

/* ---- Before: the start ---- */

/* Did a clone end before its copy was whole? */
static bool
copy_left(void)
{
	return access(HA_LOCAL_STATE "/clone", F_OK) == 0;
}

static void
finish_what_was_begun(void)
{
	char path[MAXPGPATH];
	char lineage[16];
	HaId leader;
	struct stat st;
	bool tried = getenv(RUN_VARIABLE) != NULL;

	ha_preflight_rejoined = tried;
	unsetenv(RUN_VARIABLE);
	ha_guc_state_path(MARKER_FILE, path);
	if (stat(path, &st) == 0)
	{
		if (tried)
			ereport(FATAL,
					(errmsg("pg_haops: a rewind or clone of this data directory is unfinished"),
					 errdetail("The file \"%s\" exists, and the attempt to finish the operation failed; see the "
							   "messages above.",
							   path),
					 errhint("Start the server again, or run \"pg_haops rejoin\". To copy the leader instead, run "
							 "\"pg_haops rejoin --clone\".")));
		become_program(NULL, 0);
		_exit(1);
	}
	if (take_wish(lineage, &leader) && !tried)
	{
		become_program(lineage, leader);
		_exit(1);
	}
	if (!tried && copy_left())
	{
		become_program(NULL, 0);
		_exit(1);
	}
	if (!tried)
	{
		/* Somebody starts it: what earlier runs found is looked at again, and at once. */
		ha_guc_state_path(NEEDS_CLONE_FILE, path);
		ha_files_discard(path);
		ha_retry_forget();
	}
}

/* `pg_haops rejoin` would exchange the files under this server. */
static void
refuse_second(void)
{
	char directory[MAXPGPATH];

	ha_guc_state_path(NULL, directory);
	if (ha_store_busy(directory))
		ereport(FATAL,
				(errmsg("pg_haops: another process is using the state directory \"%s\"", directory),
				 errhint("If \"pg_haops rejoin\" is running, start the server after it has finished.")));
}

static void
refuse_in_backups(const char *path)
{
	if (ha_guc_is_in_backups(path))
		ereport(FATAL,
				(errmsg("pg_haops: \"%s\" contains a secret, and would be included in every base backup", path),
				 errhint("Move pg_haops.key_file and pg_haops.state_directory outside of the data directory.")));
}

/* The program takes the one in the state directory without asking for the setting, and a new key would not reach it. */
static void
refuse_two_keys(void)
{
	char path[MAXPGPATH];
	struct stat named;
	struct stat usual;

	ha_guc_state_path("key", path);
	if (stat(ha_guc_key_file, &named) == 0 && stat(path, &usual) == 0 &&
		(named.st_dev != usual.st_dev || named.st_ino != usual.st_ino))
		ereport(FATAL,
				(errmsg("pg_haops: there are two key files, \"%s\" and \"%s\"", ha_guc_key_file, path),
				 errhint("Remove the second file, or remove the setting pg_haops.key_file.")));
}

/* PostgreSQL loads its TLS key after the libraries, and refuses one that the group may read. */
static void
revoke_group_access(void)
{
	char directory[MAXPGPATH];
	char key[MAXPGPATH];
	bool changed;

	ha_guc_state_path(NULL, directory);
	ha_guc_key_path(key);
	changed = ha_private_revoke_group(directory);
	changed |= ha_private_revoke_group(key);
	changed |= ha_private_revoke_group(HA_CERTIFICATE_KEY);
	if (changed)
		ereport(LOG, errmsg("pg_haops: " HA_PRIVATE_REVOKED));
}

static void
refuse_newer_format(void)
{
	char directory[MAXPGPATH];
	HaFault fault;

	ha_guc_state_path(NULL, directory);
	if (!ha_format_check_member(directory, &fault))
		ereport(FATAL, errmsg("pg_haops: %s", fault.text), errhint("%s", fault.hint));
}

void
ha_preflight_install(void (*renew_files)(char *const *arguments, char *config_directory))
{
	/* First in, last out: at the end everything of the server is gone but its lock file. */
	on_proc_exit(at_the_end, (Datum) 0);
	strlcpy(config_directory, ConfigFileName, sizeof(config_directory));
	get_parent_directory(config_directory);
	argument_count = ha_arguments_load(arguments, config_directory);
	if (only_shows_a_setting())
		return;
	revoke_group_access();
	refuse_newer_format();
	ha_copy_release();
	ha_preflight_member = ha_local_is_of_member(DataDir, ConfigFileName);
	if (ha_preflight_member)
	{
		ha_hosts_install();
		refuse_in_backups(ha_guc_key_file);
		refuse_in_backups(ha_guc_state_directory);
		refuse_two_keys();
		refuse_second();
		ha_renamed_lines_at_start(arguments, true);
		renew_files(arguments, config_directory);
		ha_own_lines_follow_at_start(arguments);
		finish_what_was_begun();
		ha_extent_refuse_own_wal();
	}
	else
	{
		ha_renamed_lines_at_start(arguments, false);
		ereport(LOG,
				(errmsg("pg_haops: this server is not a member of a cluster, so commits are not fenced"),
				 errhint("Make it the first member with \"pg_haops create\", or add it with \"pg_haops join\".")));
	}
}

/*
 * The log collector of the server that was here before ends when nobody holds its pipe any more. The new one is
 * about to be started and would hold it for good, as its own standard error.
 */
static void
let_old_collector_go(void)
{
	int fd;

	if (getenv(PIPE_VARIABLE) == NULL)
		return;
	unsetenv(PIPE_VARIABLE);
	fd = Logging_collector ? open(DEVNULL, O_WRONLY) : -1;
	if (fd < 0)
		return;
	dup2(fd, STDOUT_FILENO);
	dup2(fd, STDERR_FILENO);
	close(fd);
}

/*
 * Before it recovers, PostgreSQL makes the whole directory durable, by default with an fsync for each file: a second
 * for an empty database on an ordinary disk, in which the member can't follow. Where syncfs() tells of errors it is as
 * good. As a default: what the configuration says counts more.
 *
 * But PostgreSQL calls it for the data directory, for tablespaces and where pg_wal is a link, not where a file system
 * is mounted (SyncDataDirectory(), 15 to 19). The standby would replay WAL from there, and call it flushed, that is
 * not.
 */
static void
sync_at_once(void)
{
#ifdef HAVE_SYNCFS
	struct utsname system;

	if (ha_durable_has_mounts(DataDir))
		SetConfigOption("recovery_init_sync_method", "fsync", PGC_POSTMASTER, PGC_S_OVERRIDE);
	else if (uname(&system) == 0 && ha_durable_release_tells(system.release))
		SetConfigOption("recovery_init_sync_method", "syncfs", PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
#endif
}

void
ha_preflight_before_recovery(void)
{
	char directory[MAXPGPATH];
	int fd;

	/* Callbacks before the end of shared memory are forgotten when the backends are restarted. */
	wish.there = false;
	if (!ha_preflight_member || IsUnderPostmaster)
		return;
	ha_stops_install();
	before_shmem_exit(keep_from_shmem, (Datum) 0);
	ha_guc_state_path(NULL, directory);
	ha_copy_require_state();
	ha_volumes_before_recovery();
	pg_atomic_write_u32(&ha_replication_shmem->misconfigured, misconfigured);
	ha_extent_read(directory);

	fd = open(STANDBY_SIGNAL_FILE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, pg_file_create_mode);
	if (fd < 0)
		ereport(FATAL,
				(errcode_for_file_access(), errmsg("pg_haops: could not create \"%s\": %m", STANDBY_SIGNAL_FILE)));
	close(fd);
	recovers = true;
	ha_demands_outlast();
	ha_demands_count_recovery();
	ha_control_write_first();
	reachedConsistency = false; /* from 18 on the postmaster has its own, which a new startup process would inherit */
	ha_replay_begin();
	ha_web_board_begin();
	sync_at_once();
	ha_timelines_tidy();
	ha_unlogged_preserve();
	ha_orders_make_includes();
	let_old_collector_go();
}
