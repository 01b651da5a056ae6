/*
 * guc.c: see guc.h.
 */
#include "runtime/server/compat.h"

#include <sys/stat.h>

#include "peer/address.h"
#include "runtime/server/guc.h"
#include "utils/guc.h"
#include "utils/timestamp.h"
#include "peer/pure/receiver.h"

#define LAG_LIMIT_KB_MIN 16
#define STATE_SUBDIRECTORY "pg_haops/pgsql_tmp"

int ha_guc_election_timeout_ms = HA_GUC_ELECTION_TIMEOUT_MS;
int ha_guc_heartbeat_interval_ms = HA_GUC_HEARTBEAT_INTERVAL_MS;
int ha_guc_fence_wait_ms = 1000;
int ha_guc_stall_limit_ms = 10000;
int ha_guc_max_failover_loss_ms = 5000;
int ha_guc_silence_limit_ms = 200;
int ha_guc_async_lag_limit_kb = 0;
int ha_guc_pause_limit_s = 8 * 3600;
bool ha_guc_auto_clone = false;
bool ha_guc_lose_unlogged = false;
char *ha_guc_state_directory = NULL;
char *ha_guc_key_file = NULL;
char *ha_guc_listen_address = NULL;
char *ha_guc_replication_options = NULL;
char *ha_guc_archive_command = NULL;

/* ---- Paths and addresses ---- */

void
ha_guc_state_path(const char *name, char *path)
{
	char directory[MAXPGPATH];

	if (ha_guc_state_directory != NULL && ha_guc_state_directory[0] != '\0')
		strlcpy(directory, ha_guc_state_directory, MAXPGPATH);
	else
		join_path_components(directory, DataDir, STATE_SUBDIRECTORY);
	if (name == NULL)
		strlcpy(path, directory, MAXPGPATH);
	else
		join_path_components(path, directory, name);
}

void
ha_guc_key_path(char *path)
{
	if (ha_guc_key_file != NULL && ha_guc_key_file[0] != '\0')
		strlcpy(path, ha_guc_key_file, MAXPGPATH);
	else
		ha_guc_state_path("key", path);
}

bool
ha_guc_is_in_backups(const char *path)
{
	char data[PATH_MAX];
	char there[PATH_MAX];
	char real[PATH_MAX];

	/* What is not there yet will lie in what is. */
	strlcpy(there, path, sizeof(there));
	while (realpath(there, real) == NULL)
	{
		if (strlen(there) <= 1)
			return false;
		get_parent_directory(there);
	}
	strlcat(real, path + strlen(there), sizeof(real));
	return realpath(DataDir, data) != NULL && path_is_prefix_of_path(data, real) &&
		strstr(real + strlen(data), "/pgsql_tmp") == NULL;
}

void
ha_guc_listen(char host[HA_HOST_SIZE], uint16_t *port)
{
	host[0] = '\0';
	*port = 0;
	if (ha_guc_listen_address != NULL && ha_guc_listen_address[0] != '\0' &&
		!ha_address_split(ha_guc_listen_address, host, port))
		elog(ERROR, "pg_haops.listen_address \"%s\" is not an address", ha_guc_listen_address);
}

bool
ha_guc_times(HaTimes *times)
{
	times->election_timeout_ms = (uint32_t) ha_guc_election_timeout_ms;
	times->heartbeat_interval_ms = (uint32_t) Min(ha_guc_heartbeat_interval_ms, ha_guc_election_timeout_ms / 3);
	times->judges_pace = true;
	times->silence_limit_ms = (uint32_t) ha_guc_silence_limit_ms;
	times->loss_bounded = ha_guc_max_failover_loss_ms >= 0;
	times->max_failover_loss_ms = (uint32_t) Max(ha_guc_max_failover_loss_ms, 0);
	return times->heartbeat_interval_ms == (uint32_t) ha_guc_heartbeat_interval_ms ||
		ha_guc_heartbeat_interval_ms == HA_GUC_HEARTBEAT_INTERVAL_MS;
}

/* ---- Checks ---- */

static bool
check_silence_limit(int *value, void **extra, GucSource source)
{
	if (*value == 0 || *value >= 40)
		return true;
	GUC_check_errdetail("The value must be 0, or at least 40ms; a number without a unit means milliseconds.");
	return false;
}

static bool
check_absolute(char **value, void **extra, GucSource source)
{
	if (**value == '\0' || is_absolute_path(*value))
		return true;
	GUC_check_errdetail("It must be an absolute path, or empty.");
	return false;
}

bool
ha_guc_check_address(char **value, void **extra, GucSource source)
{
	char host[HA_HOST_SIZE];
	uint16_t port = 0;

	if (**value == '\0' || ha_address_split(*value, host, &port))
		return true;
	GUC_check_errdetail("It %s.", ha_address_error(*value));
	return false;
}

static bool
check_replication_options(char **value, void **extra, GucSource source)
{
	if (strstr(*value, "password") != NULL)
	{
		GUC_check_errdetail("Passwords belong in the passfile of the state directory, not in a setting.");
		return false;
	}
	if (strstr(*value, "options") != NULL)
	{
		GUC_check_errdetail("\"options\" is reserved for pg_haops.");
		return false;
	}
	if (strpbrk(*value, "\n\r") != NULL || strlen(*value) > 256)
	{
		GUC_check_errdetail("It must be one line of at most 256 bytes.");
		return false;
	}
	return true;
}

/* ---- Definitions ---- */

static void
define_times(void)
{
	DefineCustomIntVariable("pg_haops.election_timeout",
							"How long the members wait for a silent leader before they elect another one.",
							"The leader's lease is 0.8 times this value. pg_haops.heartbeat_interval is "
							"limited to a third of it.",
							&ha_guc_election_timeout_ms, HA_GUC_ELECTION_TIMEOUT_MS, HA_ELECTION_TIMEOUT_MS_MIN,
							HA_ELECTION_TIMEOUT_MS_MAX, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.heartbeat_interval", "Time between two heartbeats of the leader.", NULL,
							&ha_guc_heartbeat_interval_ms, HA_GUC_HEARTBEAT_INTERVAL_MS, 20,
							HA_ELECTION_TIMEOUT_MS_MAX / 3, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable(
		"pg_haops.fence_wait", "How long a commit waits for the lease before it is refused.",
		"Zero refuses at once. Background workers of other extensions and of subscriptions wait without a limit.",
		&ha_guc_fence_wait_ms, 1000, 0, 60000, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.max_failover_loss",
							"A standby that lacks commits older than this is not elected automatically.",
							"The leader's value applies. -1 allows any loss.", &ha_guc_max_failover_loss_ms, 5000, -1,
							INT_MAX, PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_haops.silence_limit",
							"Asynchronous commits wait when no majority has answered the leader for this long.",
							"Two round trips are added. Zero lets commits continue until the lease expires.",
							&ha_guc_silence_limit_ms, 200, 0, HA_ELECTION_TIMEOUT_MS_MAX, PGC_SIGHUP, GUC_UNIT_MS,
							check_silence_limit, NULL, NULL);
	DefineCustomIntVariable("pg_haops.stall_limit",
							"The leader resigns when its WAL or its postmaster has stalled for this long.",
							"Zero turns this off.", &ha_guc_stall_limit_ms, 10000, 0, 3600000, PGC_SIGHUP, GUC_UNIT_MS,
							NULL, NULL, NULL);
}

/* A commit's own record counts, with a page (holders.h): under a lower limit none would ever pass. */
static bool
check_lag_limit(int *value, void **extra, GucSource source)
{
	GUC_check_errdetail("It must be 0, or at least %d kB.", LAG_LIMIT_KB_MIN);
	return *value == 0 || *value >= LAG_LIMIT_KB_MIN;
}

static void
define_limits(void)
{
	DefineCustomIntVariable("pg_haops.async_lag_limit",
							"How much WAL the best standby may lack when an asynchronous commit is acknowledged.",
							"Limits the WAL that a failover can lose. Beyond it, commits wait and are then refused. "
							"Zero means no limit.",
							&ha_guc_async_lag_limit_kb, 0, 0, INT_MAX, PGC_SIGHUP, GUC_UNIT_KB, check_lag_limit, NULL,
							NULL);
	DefineCustomIntVariable("pg_haops.pause_limit", "The leader ends a pause of automatic failover after this time.",
							"Zero means that a pause lasts until you resume automatic failover.", &ha_guc_pause_limit_s,
							8 * 3600, 0, INT_MAX, PGC_SIGHUP, GUC_UNIT_S, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"pg_haops.auto_clone", "Clones this member automatically when it cannot rejoin in any other way.",
		"The clone waits while another member is being copied. Cloning stops after five failures, and is not "
		"repeated if it did not help.",
		&ha_guc_auto_clone, false, PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable(
		"pg_haops.lose_unlogged", "Accepts that a planned change of leader empties unlogged tables.",
		"While this is off and such a table has rows, commands refuse to change the leader, and the standbys wait for "
		"a leader that is stopped, in case it is only restarted.",
		&ha_guc_lose_unlogged, false, PGC_SIGHUP, 0, NULL, NULL, NULL);
}

/* The program reads these settings from the files, and passes them to pg_basebackup. */
static bool
check_clone_compression(char **value, void **extra, GucSource source)
{
	size_t length = strcspn(*value, ":");

	GUC_check_errdetail("The value must be none, gzip, lz4 or zstd, with details such as zstd:3 if you want.");
	return length == 0 || strstr(" none gzip lz4 zstd ", psprintf(" %.*s ", (int) length, *value)) != NULL;
}

static bool
check_clone_rate(char **value, void **extra, GucSource source)
{
	char *unit;
	double rate = strtod(*value, &unit);

	rate *= unit[0] == 'M' ? 1024 : 1;
	GUC_check_errdetail("The value must be 0, or a rate between 32kB and 1024MB.");
	return (unit[0] == '\0' || strstr(" k kB M MB ", psprintf(" %s ", unit)) != NULL) &&
		(rate == 0 || (rate >= 32 && rate <= 1024 * 1024));
}

static void
define_clone(void)
{
	static char *from;
	static char *compression;
	static char *max_rate;

	DefineCustomStringVariable("pg_haops.clone_from", "Source of this member's data when it joins or is cloned.",
							   "A member's name, a backup repository as DIR or HOST:DIR, or pgbackrest:STANZA. If it "
							   "fails or is empty, a standby with the tag clone-from is copied, or else the leader.",
							   &from, "", PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_haops.clone_compression", "Compression of a copy from another member.",
							   "The values are gzip, lz4 and zstd, with details as for pg_basebackup, such as zstd:3.",
							   &compression, "none", PGC_SIGHUP, 0, check_clone_compression, NULL, NULL);
	DefineCustomStringVariable("pg_haops.clone_max_rate", "Most bytes a second that a copy from another member sends.",
							   "The value has the unit kB or MB, as in 10MB. Zero means no limit.", &max_rate, "0",
							   PGC_SIGHUP, 0, check_clone_rate, NULL, NULL);
}

static void
define_places(void)
{
	int flags = GUC_DISALLOW_IN_AUTO_FILE | GUC_SUPERUSER_ONLY;

	DefineCustomStringVariable("pg_haops.state_directory", "Directory of this member's state.",
							   "Empty: pg_haops/pgsql_tmp in the data directory, which base backups skip.",
							   &ha_guc_state_directory, "", PGC_POSTMASTER, flags, check_absolute, NULL, NULL);
	DefineCustomStringVariable("pg_haops.key_file", "File with the cluster's secret.",
							   "Empty: \"key\" in the state directory.", &ha_guc_key_file, "", PGC_POSTMASTER, flags,
							   check_absolute, NULL, NULL);
	DefineCustomStringVariable(
		"pg_haops.listen_address", "Address and port to listen on for other members.",
		"Empty: this member's own peer address in the configuration. A host name: all addresses.",
		&ha_guc_listen_address, "", PGC_POSTMASTER, flags, ha_guc_check_address, NULL, NULL);
	DefineCustomStringVariable("pg_haops.replication_options", "Options of libpq that are added to primary_conninfo.",
							   NULL, &ha_guc_replication_options, "", PGC_POSTMASTER, flags, check_replication_options,
							   NULL, NULL);
	DefineCustomStringVariable("pg_haops.archive_command",
							   "Command that archives a WAL file, while this server holds the lease.",
							   "Used with archive_library = 'pg_haops'; %p and %f as in archive_command.",
							   &ha_guc_archive_command, "", PGC_SIGHUP, flags, NULL, NULL, NULL);
}

void
ha_guc_define(void)
{
	static char *receiver; /* admission.c reads it, before it is a setting */
	static char *common_wal;
	static char *version;
	const int hidden = GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE;

	define_times();
	define_limits();
	define_clone();
	define_places();
	DefineCustomStringVariable("pg_haops.version", "Shows the version of pg_haops that this server runs.", NULL,
							   &version, HA_VERSION, PGC_INTERNAL, hidden, NULL, NULL, NULL);
	DefineCustomStringVariable(HA_RECEIVER_SETTING, "Internal: the member that requests WAL.", NULL, &receiver, "",
							   PGC_BACKEND, hidden, NULL, NULL, NULL);
	DefineCustomStringVariable(HA_RECEIVER_WAL_SETTING, "Internal: the WAL available to a rewind.", NULL, &common_wal,
							   "", PGC_BACKEND, hidden, NULL, NULL, NULL);
}

TimestampTz
ha_guc_key_changed(void)
{
	char path[MAXPGPATH];
	struct stat key;
	TimestampTz changed;

	ha_guc_key_path(path);
	changed = stat(path, &key) == 0 ? time_t_to_timestamptz(key.st_mtime) + key.st_mtim.tv_nsec / 1000 : 0;
	return changed <= GetCurrentTimestamp() ? changed : 0;
}
