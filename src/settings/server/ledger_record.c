/*
 * ledger_record.c: see ledger_record.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/ledger_record.h"

#include <signal.h>
#include <unistd.h>

#include "access/genam.h"
#include "access/table.h"
#include "access/xlog_internal.h"
#include "catalog/pg_database.h"
#include "catalog/pg_replication_origin.h"
#include "commands/dbcommands.h"
#include "common/files.h"
#include "fence/server/shmem.h"
#include "libpq/libpq-be.h"
#include "pgtools/pure/ledger.h"
#include "replication/slot.h"
#include "fence/server/gate.h"
#include "settings/server/guard.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "settings/server/renamed_lines.h"
#include "settings/server/trial_start.h"
#include "utils/backend_status.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/varlena.h"
#include "settings/server/sealed.h"
#include "settings/server/shmem.h"
#include "utils/memutils.h"

static const char *
read_file(const char *path)
{
	char *text = ha_files_read(path, HA_LEDGER_SIZE - 1, NULL);
	const char *copy = pstrdup(text != NULL ? text : "");

	free(text);
	return copy;
}

static const char *
opened_path(void)
{
	char *path = palloc(MAXPGPATH);

	ha_guc_state_path(HA_LEDGER_FILE, path);
	return path;
}

/* After a rotation of the key, only the opened copy has the secrets, until the leader has sealed them anew. */
static const char *
open_text(const char *sealed)
{
	bool is_whole;
	const char *text = ha_sealed_open(sealed, &is_whole);

	if (!is_whole && ha_ledger_version(read_file(opened_path())) == ha_ledger_version(sealed))
		return read_file(opened_path());
	return text;
}

const char *
ha_ledger_read(void)
{
	return open_text(read_file(HA_LEDGER_FILE));
}

/* Returns whether the file has changed. */
static bool
replace_file(const char *path, const char *text, int level)
{
	if (strcmp(read_file(path), text) == 0)
		return false;
	if (!ha_files_write(path, text, strlen(text), 0600, HA_FAULT_IGNORED))
		ereport(level, (errcode_for_file_access(), errmsg("pg_haops: could not write \"%s\": %m", path)));
	return true;
}

/* The caller holds AutoFileLock. */
static void
write_files(const char *sealed, int level)
{
	const char *opened = open_text(sealed);
	bool changed = replace_file(opened_path(), strcmp(opened, sealed) != 0 ? opened : "", level);

	if (replace_file(HA_LEDGER_FILE, sealed, level) || changed)
		kill(PostmasterPid, SIGHUP);
}

/* A member of the last release would pass over the sealed lines, and lose their settings. */
static const char *
close_text(const char *text)
{
	if (pg_atomic_read_u32(&ha_settings_shmem->has_last_release) != 0)
		return text;
	return ha_sealed_close(text);
}

/* ---- Would this server take it, and start with it? ---- */

/* A library that sessions can't load keeps everybody out. */
static void
try_libraries(const char *value, bool local)
{
	List *names;

	if (!SplitDirectoriesString(pstrdup(value), ',', &names))
		ereport(ERROR, (errmsg("\"%s\" is not a valid list of libraries", value)));
	for (int i = 0; i < list_length(names); i++)
	{
		const char *name = list_nth(names, i);

		load_file(local && first_dir_separator(name) == NULL ? psprintf("$libdir/plugins/%s", name) : name, local);
	}
}

/* StartupReplicationOrigin() panics when it has no room for them. The setting is another one from 18 on. */
static void
refuse_no_room_for_origins(const char *name, int number)
{
	const char *limit = "max_active_replication_origins";
	Relation origins;
	SysScanDesc scan;
	int count = 0;

	if (pg_strcasecmp(name, GetConfigOption(limit, true, false) != NULL ? limit : "max_replication_slots") != 0)
		return;
	origins = table_open(ReplicationOriginRelationId, AccessShareLock);
	for (scan = systable_beginscan(origins, InvalidOid, false, NULL, 0, NULL); systable_getnext(scan) != NULL;)
		count++;
	systable_endscan(scan);
	table_close(origins, AccessShareLock);
	if (number < count)
		ereport(ERROR, (errmsg("%s must be at least %d, the number of existing replication origins", name, count)));
}

static void
refuse_no_room_for_slots(int number)
{
	int count = 0;

	for (int i = 0; i < max_replication_slots; i++)
		count += ReplicationSlotCtl->replication_slots[i].in_use;
	if (number < count)
		ereport(ERROR, (errmsg("max_replication_slots must be at least %d, the number of existing slots", count)));
}

static void
refuse_logical_slots(void)
{
	for (int i = 0; i < max_replication_slots; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (slot->in_use && SlotIsLogical(slot))
			ereport(ERROR, (errmsg("the slot \"%s\" needs wal_level = logical", NameStr(slot->data.name))));
	}
}

/* With such a value everywhere nobody could lead, or follow; and the change that ends it might not arrive. */
static void
refuse_unfit(const char *name, const char *value)
{
	static const struct
	{
		const char *name;
		int least; /* 1 = on */
	} needed[] = {{"fsync", 1},
				  {"full_page_writes", 1},
				  {"restart_after_crash", 1},
				  {"hot_standby", 1},
				  {"max_wal_senders", 10},
				  {"max_replication_slots", 10},
				  {"max_worker_processes", 12},
				  {"max_connections", 20}};
	int number;
	bool on;

	for (size_t i = 0; i < lengthof(needed); i++)
	{
		if (pg_strcasecmp(name, needed[i].name) != 0)
			continue;
		if (needed[i].least == 1 && parse_bool(value, &on) && !on)
			ereport(ERROR, (errmsg("%s must be on for cluster members", needed[i].name)));
		if (needed[i].least > 1 && parse_int(value, &number, 0, NULL) && number < needed[i].least)
			ereport(ERROR, (errmsg("%s must be at least %d for cluster members", needed[i].name, needed[i].least)));
	}
	if (parse_int(value, &number, 0, NULL))
		refuse_no_room_for_origins(name, number);
	if (pg_strcasecmp(name, "max_replication_slots") == 0 && parse_int(value, &number, 0, NULL))
		refuse_no_room_for_slots(number);
	if ((pg_strcasecmp(name, "wal_sender_timeout") == 0 || pg_strcasecmp(name, "wal_receiver_timeout") == 0 ||
		 pg_strcasecmp(name, "pg_haops.stall_limit") == 0) &&
		parse_int(value, &number, GUC_UNIT_MS, NULL) && number > 0 && number < 1000)
		ereport(ERROR, (errmsg("%s must be at least 1s; a number without a unit means milliseconds", name)));
	if (pg_strcasecmp(name, "wal_level") == 0 && pg_strcasecmp(value, "logical") != 0)
		refuse_logical_slots();
	if (pg_strcasecmp(name, "wal_log_hints") == 0 && parse_bool(value, &on) && !on && !DataChecksumsEnabled())
		ereport(ERROR,
				(errmsg("wal_log_hints must be on, because a rewind requires it when data checksums are "
						"disabled")));
	if (pg_strcasecmp(name, "archive_cleanup_command") == 0 && value[0] != '\0')
		ereport(ERROR,
				(errmsg("archive_cleanup_command cannot be set, because every standby would delete WAL from "
						"the archive")));
	if (pg_strcasecmp(name, "recovery_min_apply_delay") == 0 || pg_strncasecmp(name, "recovery_target", 15) == 0 ||
		pg_strncasecmp(name, "unix_socket_", 12) == 0 || pg_strcasecmp(name, "log_directory") == 0)
		ereport(ERROR, (errmsg("\"%s\" is specific to each machine, and cannot be set for the whole cluster", name)));
}

static void
try_setting(const char *name, const char *value)
{
	int blocks;

	if (GetConfigOptionFlags(name, true) & (GUC_DISALLOW_IN_FILE | GUC_DISALLOW_IN_AUTO_FILE))
		ereport(ERROR, (errmsg("\"%s\" cannot be set for the whole cluster", name)));
	ha_guard_setting(name, value);
	(void) set_config_option(name, value, PGC_POSTMASTER, PGC_S_TEST, GUC_ACTION_SET, false, ERROR, false);
	refuse_unfit(name, value);
	if (pg_strcasecmp(name, "pg_haops.database") == 0)
		(void) get_database_oid(value, false);
	if (pg_strcasecmp(name, "log_filename") == 0 && strchr(value, '/') != NULL)
		ereport(ERROR, (errmsg("log_filename must be a file name without a slash")));
	if (pg_strcasecmp(name, "local_preload_libraries") == 0 || pg_strcasecmp(name, "session_preload_libraries") == 0)
		try_libraries(value, pg_tolower(name[0]) == 'l');
	if (pg_strcasecmp(name, "archive_library") == 0 && strcmp(value, "pg_haops") == 0 &&
		strcmp(GetConfigOption(name, false, false), value) != 0 && ha_guc_archive_command[0] == '\0')
		ereport(ERROR,
				(errmsg("no WAL would be archived; first set pg_haops.archive_command in this member's "
						"postgresql.conf")));
	if (pg_strcasecmp(name, "archive_library") == 0)
		try_libraries(value, false);
	if (pg_strcasecmp(name, "shared_buffers") == 0 && parse_int(value, &blocks, GUC_UNIT_BLOCKS, NULL) &&
		(double) blocks * BLCKSZ > (double) sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE))
		ereport(ERROR, (errmsg("shared_buffers = %s is more than the memory of this machine", value)));
}

/* The names come first: the parser would follow an include. */
static const ConfigVariable *
try_text(const char *text)
{
	const char *rest = text;
	ConfigVariable *head = NULL;
	ConfigVariable *tail = NULL;
	FILE *file;

	if (strlen(text) >= HA_LEDGER_SIZE || ha_ledger_version(text) < 0)
		ereport(ERROR, (errmsg("the file of cluster-wide settings is invalid or too large")));
	for (HaSpan line; ha_ledger_next_setting(&rest, &line);)
	{
		HaSpan name = ha_conf_name(line);

		if (ha_conf_is_own(line) || ha_conf_is(name, "listen_addresses"))
			ereport(ERROR,
					(errmsg("\"%.*s\" is specific to each machine or managed by pg_haops, and cannot be set "
							"for the whole cluster",
							name.length, name.at)));
	}
	file = fmemopen(unconstify(char *, text), strlen(text), "r");
	if (file == NULL)
		ereport(ERROR, (errmsg("out of memory")));
	PG_TRY();
	{
		(void) ParseConfigFp(file, HA_LEDGER_FILE, 0, ERROR, &head, &tail);
	}
	PG_FINALLY();
	{
		fclose(file);
	}
	PG_END_TRY();
	for (const ConfigVariable *line = head; line != NULL; line = line->next)
		try_setting(line->name, line->value);
	return head;
}

/* ---- The record ---- */

/* Under AutoFileLock, so that the last record is that of the file. False without the lease. */
static bool
write_record(const char *text)
{
	HaGateView view;
	bool open = !RecoveryInProgress() && ha_gate_enter(HA_IN_FLIGHT_WRITING) && ha_gate_look(&view) == HA_GATE_OPEN;

	if (open)
	{
		ha_wal_format_begin(HA_LEDGER_RECORD_HEAD);
		XLogRegisterData(unconstify(char *, text), (int) strlen(text) + 1);
		XLogFlush(ha_wal_format_insert());
	}
	ha_gate_leave();
	return open;
}

static void
tell_change(const char *text)
{
	HaLedgerEntry entry;

	if (ha_ledger_next_entry(&text, &entry))
		(void) ha_shmem_say(HA_EVENT(HA_EV_ASK_SETTINGS, HA_ARG_INT(entry.version),
									 pnstrdup(entry.stamp.at, entry.stamp.length), MyProcPort->remote_host));
}

static void
store(const char *text)
{
	const char *sealed = close_text(text);

	LWLockAcquire(AutoFileLock, LW_EXCLUSIVE);
	if (ha_ledger_version(text) != ha_ledger_version(ha_ledger_read()) + 1)
		ereport(ERROR, (errmsg("the cluster's settings were changed concurrently by another command")));
	if (!write_record(sealed))
		ereport(ERROR, (errmsg("this server is not accepting writes at the moment")));
	write_files(sealed, ERROR);
	LWLockRelease(AutoFileLock);
	ereport(LOG, (errmsg("pg_haops: stored version %d of the cluster's settings", ha_ledger_version(text))));
	tell_change(text);
}

/* Settings may be secrets, so the statement that carries them is neither logged nor shown. */
void
ha_ledger_hide_statement(void)
{
	SetConfigOption("log_min_error_statement", "panic", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("log_min_duration_statement", "-1", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("log_min_duration_sample", "-1", PGC_SUSET, PGC_S_OVERRIDE);
	pgstat_report_activity(STATE_RUNNING, "a change of the cluster's settings");
}

void
ha_ledger_try(const char *text)
{
	ha_ledger_hide_statement();
	ha_renamed_lines_refuse_change(text);
	ha_trial_start(try_text(ha_renamed_lines_in_ledger(text)));
}

void
ha_ledger_store(const char *text)
{
	ha_ledger_hide_statement();
	(void) try_text(text);
	store(text);
}

/* A new member has got the sealed file with its copy. */
static void
open_once(void)
{
	static bool is_done = false;

	if (is_done || !LWLockConditionalAcquire(AutoFileLock, LW_EXCLUSIVE))
		return;
	write_files(read_file(HA_LEDGER_FILE), WARNING);
	LWLockRelease(AutoFileLock);
	is_done = true;
}

void
ha_ledger_repeat(void)
{
	static XLogRecPtr written_for = InvalidXLogRecPtr;
	static TimestampTz sealed_for = 0;
	TimestampTz key_changed = ha_guc_key_changed();
	XLogRecPtr checkpoint;
	const char *text;

	open_once();
	if (RecoveryInProgress())
		return;
	checkpoint = GetRedoRecPtr();
	if ((checkpoint == written_for && key_changed == sealed_for) ||
		!LWLockConditionalAcquire(AutoFileLock, LW_EXCLUSIVE))
		return;
	text = close_text(ha_ledger_read());
	if (text[0] == '\0' || write_record(text))
	{
		written_for = checkpoint;
		sealed_for = key_changed;
		write_files(text, WARNING);
	}
	LWLockRelease(AutoFileLock);
}

static void
replay(const char *text, size_t bytes)
{
	MemoryContext memory;
	MemoryContext recovery;

	if (bytes == 0 || text[bytes - 1] != '\0')
		return;

	/* The context of recovery is never reset. */
	memory = AllocSetContextCreate(CurrentMemoryContext, "pg_haops settings", ALLOCSET_SMALL_SIZES);
	recovery = MemoryContextSwitchTo(memory);
	LWLockAcquire(AutoFileLock, LW_EXCLUSIVE);
	write_files(ha_renamed_lines_in_ledger(text), WARNING);
	LWLockRelease(AutoFileLock);
	MemoryContextSwitchTo(recovery);
	MemoryContextDelete(memory);
}

const HaWalSubject ha_ledger_wal_subject = {HA_LEDGER_RECORD_HEAD, .needs_cluster = true, .replay = replay};

void
ha_ledger_define(void)
{
	static int version;

	DefineCustomIntVariable(HA_LEDGER_VERSION, "Shows which version of the cluster's settings is in force.", NULL,
							&version, -1, -1, INT_MAX, PGC_SIGHUP, GUC_NOT_IN_SAMPLE, NULL, NULL, NULL);
}
