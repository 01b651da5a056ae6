/*
 * demands.c: see demands.h.
 */
#include "runtime/server/compat.h"

#include <sys/stat.h>

#include "replication/server/demands.h"

#include <unistd.h>

#include "access/twophase.h"
#include "access/xlog.h"
#include "common/controldata_utils.h"
#include "common/pure/foreign_message.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "member/local.h"
#include "member/store.h"
#include "postmaster/bgworker_internals.h"
#include "replication/server/promotion.h"
#include "replication/walsender.h"
#include "runtime/server/guc.h"
#include "runtime/server/workers.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#define LOCKS_FILE "more_locks"
#define CLOSED_FILE "start_closed"

static bool closed;	   /* every process has it from the postmaster */
static int recoveries; /* likewise */
#define LOCKS_FACTOR 4
#define LOCKS_FACTOR_MAX 16 /* of the configured value: any role can fill the table of a standby, again and again */
#define LOCKS_MAX 1000000

static const char *raised = "";

const char *
ha_demands_raised(void)
{
	return raised;
}

static void
meet(const char *name, int configured, int demanded)
{
	if (configured >= demanded)
		return;
	if (raised[0] == '\0')
		raised = name;
	SetConfigOption(name, psprintf("%d", demanded), PGC_POSTMASTER, PGC_S_OVERRIDE);
	ereport(LOG,
			(errmsg("pg_haops: %s is set to %d instead of %d", name, demanded, configured),
			 errdetail("The WAL of this server was written with the higher value, and a standby cannot start with "
					   "less.")));
}

/* An override: no later reload changes it, in no process. */
static void
hold(const char *name, const char *value, const char *why)
{
	const char *configured = GetConfigOption(name, true, false);

	if (configured == NULL)
		return; /* of other versions */
	if (strcmp(configured, value) != 0)
		ereport(LOG,
				(errmsg("pg_haops: %s is set to \"%s\" instead of \"%s\"", name, value, configured),
				 errdetail("%s", why)));
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* What a restore has left behind: without effect on a primary, until that starts again, as a standby. */
static void
hold_no_target(void)
{
	static const char *const names[] = {"recovery_target", "recovery_target_lsn", "recovery_target_name",
										"recovery_target_time", "recovery_target_xid"};

	/* At most one can be set, and even an empty one is refused beside it. */
	for (size_t i = 0; i < lengthof(names); i++)
	{
		if (GetConfigOption(names[i], false, false)[0] != '\0')
			hold(names[i], "", "A member must replay all of its WAL.");
	}
}

void
ha_demands_hold(void)
{
	static const char safe[] = "Otherwise a member could lose WAL that it has acknowledged.";

	hold_no_target();
	hold("recovery_end_command", "",
		 "Each promotion would wait for this command. The pg_haops.on_... hooks have a time "
		 "limit and can replace it.");
	hold("recovery_target_timeline", "latest", "A member must follow the timeline of each new leader.");
	hold("fsync", "on", safe);
	hold("full_page_writes", "on", safe);
	hold("data_sync_retry", "off", safe);
	hold("promote_trigger_file", "", "A member is promoted only by an election."); /* of 15: see promotion.h */
	hold("wal_sync_method", pstrdup(GetConfigOption("wal_sync_method", false, false)), safe);
}

/* In place, by somebody whose lines would be lost if the file were replaced now. */
static bool
is_being_written(const char *path)
{
	struct stat file;

	return stat(path, &file) == 0 &&
		(file.st_size == 0 || labs((long) (timestamptz_to_time_t(GetCurrentTimestamp()) - file.st_mtime)) < 3);
}

void
ha_demands_outlast(void)
{
	static bool complained = false;
	char path[MAXPGPATH];
	HaFault fault;
	bool ok;

	snprintf(path, sizeof(path), "%s/" PG_AUTOCONF_FILENAME, DataDir);
	if (IsUnderPostmaster && (is_being_written(path) || !LWLockConditionalAcquire(AutoFileLock, LW_EXCLUSIVE)))
		return;
	ok = ha_conffile_keep_line(path, HA_CONFFILE_NO_TARGET, &fault) &&
		(GetConfigOption("promote_trigger_file", true, false) == NULL ||
		 ha_conffile_keep_line(path, HA_CONFFILE_NO_TRIGGER, &fault));
	if (IsUnderPostmaster)
		LWLockRelease(AutoFileLock);
	if (!ok && !complained)
		ereport(LOG, (errmsg("pg_haops: %s", fault.text)));
	complained = !ok;
}

/* The beginning of ReplicationSlotOnDisk, which is private to slot.c (15 to 19; 035_slots_last_moment.pl). */
typedef struct SlotFile
{
	uint32 head[4];
	ReplicationSlotPersistentData data;
} SlotFile;

/* What RestoreSlotFromDisk() demands. Returns the number of slots. */
static int
read_slots(bool *logical)
{
	DIR *directory = AllocateDir("pg_replslot");
	struct dirent *entry;
	int count = 0;

	*logical = false;
	while ((entry = ReadDir(directory, "pg_replslot")) != NULL)
	{
		size_t bytes = 0;
		SlotFile *slot = (SlotFile *) ha_files_read(psprintf("pg_replslot/%s/state", entry->d_name), BLCKSZ, &bytes);

		if (slot != NULL && bytes >= sizeof(*slot) && slot->data.persistency == RS_PERSISTENT)
		{
			*logical = *logical || SlotIsLogical(slot);
			count++;
		}
		free(slot);
	}
	FreeDir(directory);
	return count;
}

static void
meet_slots(void)
{
	bool logical;
	int count = read_slots(&logical);

	if (count > max_replication_slots)
		hold("max_replication_slots", psprintf("%d", count + 1),
			 "This server has more replication slots than the configured value allows.");
	if (logical && !ha_wal_level_decodes())
		hold("wal_level", "logical", "This server has a logical slot.");
}

void
ha_demands_note(const ErrorData *error)
{
	char state[MAXPGPATH];
	char text[16];

	if (error->elevel < FATAL || !ha_foreign_says(error->message_id, HA_FOREIGN_OUT_OF_SHARED_MEMORY) ||
		max_locks_per_xact > LOCKS_MAX)
		return;
	ha_guc_state_path(NULL, state);
	snprintf(text, sizeof(text), "%d", max_locks_per_xact * LOCKS_FACTOR);
	(void) ha_files_write_line(state, LOCKS_FILE, text, HA_FILE_WARN);
}

/*
 * Only this process has the lower values, and it ends with the promotion. XLogReportParameters() then finds no change
 * (15 to 19; 629_adopt_running.pl).
 */
void
ha_demands_spare_standbys(const ErrorData *error)
{
	static bool done = false;
	ControlFileData *control;
	bool whole;

	if (done || !ha_promotion_takes_timeline(error))
		return;
	done = true;
	control = get_controlfile(DataDir, &whole);
	if (whole &&
		(max_worker_processes <= HA_SETTINGS_WORKERS_MIN ||
		 max_worker_processes == control->max_worker_processes + HA_SETTINGS_WORKERS_ADDED))
		max_worker_processes = Min(max_worker_processes, control->max_worker_processes);
	if (whole && max_wal_senders <= HA_SETTINGS_SENDERS_MIN)
		max_wal_senders = Min(max_wal_senders, control->max_wal_senders);
	pfree(control);
}

/* For one start only: the machine may not have the memory. */
static void
meet_locks(void)
{
	char path[MAXPGPATH];
	char *text;
	long count;

	ha_guc_state_path(LOCKS_FILE, path);
	text = ha_files_read(path, 16, NULL);
	count = text != NULL ? strtol(text, NULL, 10) : 0;
	free(text);
	ha_files_discard(path);
	count = Min(count, (long) max_locks_per_xact * LOCKS_FACTOR_MAX);
	if (count > max_locks_per_xact && count <= LOCKS_MAX * LOCKS_FACTOR)
		hold("max_locks_per_transaction", psprintf("%ld", count),
			 "The last recovery ran out of shared memory for locks.");
}

void
ha_demands_close_next(void)
{
	char state[MAXPGPATH];

	ha_guc_state_path(NULL, state);
	(void) ha_files_write_line(state, CLOSED_FILE, "", HA_FILE_WARN);
}

static bool
is_below(const ControlFileData *control)
{
	return MaxConnections < control->MaxConnections || max_worker_processes < control->max_worker_processes ||
		max_wal_senders < control->max_wal_senders || max_prepared_xacts < control->max_prepared_xacts ||
		max_locks_per_xact < control->max_locks_per_xact;
}

/* The only member with data has no heir that could bring lower limits in. After a clean stop it replays nothing. */
static bool
lowers_alone(void)
{
	static HaHard hard;
	char state[MAXPGPATH];
	bool whole;
	ControlFileData *control = get_controlfile(DataDir, &whole);

	ha_guc_state_path(NULL, state);
	return whole && control->state == DB_SHUTDOWNED && is_below(control) && ha_files_is_empty("pg_twophase") &&
		ha_store_peek(state, &hard) == HA_STORE_OK && ha_config_data(&hard.config) == ha_set_of(hard.id);
}

/* From 16 on no standby with a logical slot starts so (RestoreSlotFromDisk()). */
static void
close_if_asked(void)
{
	char path[MAXPGPATH];
	bool logical;

	ha_guc_state_path(CLOSED_FILE, path);
	(void) read_slots(&logical);
	closed = (unlink(path) == 0 || lowers_alone()) && (!logical || PG_MAJORVERSION_NUM < 16);
	if (closed)
		hold("hot_standby", "off",
			 "This server is about to become the leader with lower limits, such as "
			 "max_connections, than its WAL was written with.");
}

bool
ha_demands_closed(void)
{
	return closed;
}

void
ha_demands_count_recovery(void)
{
	recoveries++;
}

bool
ha_demands_closed_again(void)
{
	return closed && recoveries > 1;
}

void
ha_demands_meet(void)
{
	bool whole;
	ControlFileData *control;

	meet_slots();
	meet_locks();
	close_if_asked();
	if (max_worker_processes < ha_workers_reserved(true))
		hold("max_worker_processes", psprintf("%d", ha_workers_reserved(true)),
			 "The background workers of pg_haops require this value.");
	if (!EnableHotStandby)
		return;
	control = get_controlfile(DataDir, &whole);
	if (whole)
	{
		/* CheckRequiredParameterValues(), 15 to 19 */
		meet("max_connections", MaxConnections, control->MaxConnections);
		meet("max_worker_processes", max_worker_processes, control->max_worker_processes);
		meet("max_wal_senders", max_wal_senders, control->max_wal_senders);
		meet("max_prepared_transactions", max_prepared_xacts, control->max_prepared_xacts);
		meet("max_locks_per_transaction", max_locks_per_xact, control->max_locks_per_xact);
	}
	pfree(control);
}

bool
ha_demands_unmet(const ControlFileData *control)
{
	bool logical = false;

	if (!ha_wal_level_decodes() && control->wal_level >= WAL_LEVEL_LOGICAL)
		(void) read_slots(&logical);
	if (logical)
		return true;
	return EnableHotStandby && is_below(control);
}
