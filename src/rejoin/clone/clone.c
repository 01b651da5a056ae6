/*
 * clone.c: see clone.h.
 */
#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "common/fault.h"
#include "member/archived.h"
#include "pgtools/member_query.h"
#include "rejoin/clone/clone.h"
#include "member/local.h"
#include "pgtools/waldump.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/private.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "common/path.h"

#define ASK_LIMIT_US (10 * 1000 * HA_US_PER_MS)
#define SLOW_LIMIT_US (300 * 1000 * HA_US_PER_MS) /* for what takes longer with many files or a slow link */
#define RUN_LIMIT_US ((HaUs) 30 * 24 * 3600 * 1000 * HA_US_PER_MS)
#define SPARE_BYTES ((uint64_t) 256 * 1024 * 1024) /* for WAL that comes meanwhile */
#define USERS_SLOTS "slot_name !~ '^(pg_haops|local)_'"
#define SILENT_MS 10000
#define ARGUMENTS_MAX (27 + 2 * HA_CLONE_TABLESPACES_MAX)

/* ---- Free space ---- */

#define HA_ROOM_PLACES_MAX 258
_Static_assert(HA_CLONE_TABLESPACES_MAX + 2 <= HA_ROOM_PLACES_MAX, "with the WAL and the logs");

/* What the copy takes of each file system; all zero at first. */
typedef struct HaRoom
{
	int count;
	dev_t device[HA_ROOM_PLACES_MAX];
	uint64_t bytes[HA_ROOM_PLACES_MAX];
} HaRoom;

static bool
ha_room_has(const char *path, uint64_t bytes)
{
	errno = 0;
	return ha_files_space(path) >= bytes || errno != 0;
}

/* Adds `bytes` at `place`, which need not exist yet. False, with a fault, when its file system can't hold the sum. */
static bool
ha_room_take(HaRoom *room, const char *place, uint64_t bytes, HaFault *fault)
{
	char path[PATH_MAX];
	struct stat about;
	int i = 0;

	snprintf(path, sizeof(path), "%s", place);
	while (stat(path, &about) != 0)
	{
		char *slash = strrchr(path, '/');

		if (slash == NULL || strcmp(path, "/") == 0)
			return true;
		slash[slash == path] = '\0';
	}
	while (i < room->count && room->device[i] != about.st_dev)
		i++;
	room->count += i == room->count;
	room->device[i] = about.st_dev;
	room->bytes[i] += bytes;
	return ha_room_has(path, room->bytes[i]) ||
		ha_fault(fault,
				 "free disk space; if there is no room for a second copy of a member's data, remove the member "
				 "with pg_haops leave, then run pg_haops join with empty directories",
				 "not enough disk space: the copy needs %llu MB, but only %llu MB are free for \"%s\"",
				 (unsigned long long) (room->bytes[i] >> 20), (unsigned long long) (ha_files_space(path) >> 20), place);
}

/* ---- The copy ---- */

void
ha_clone_slot_name(const char *member, char slot[HA_NAME_SIZE + 16])
{
	snprintf(slot, HA_NAME_SIZE + 16, "pg_haops_%s", member);
	for (char *c = slot; *c != '\0'; c++)
		*c = *c == '-' ? '_' : (char) tolower((unsigned char) *c);
}

/* ---- Questions to the leader ---- */

static void
explain(const HaMember *leader, HaFault *fault)
{
	if (!ha_process_interrupted())
		ha_login_hint(fault, leader->sql_port);
	ha_fault_prefix(fault, "PostgreSQL on %s at %s: ", leader->name, leader->sql_host);
}

static HaPgTarget
leader_target(const HaClone *clone, HaUs limit_us)
{
	HaPgTarget target = ha_member_target(clone->key, clone->leader);

	target.limit_us = limit_us;
	target.explain = explain;
	return target;
}

static bool
check_version(const HaClone *clone, HaFault *fault)
{
	char text[64];
	long version;

	if (!ha_pgconn_value(leader_target(clone, ASK_LIMIT_US), HA_SQL("SHOW server_version_num"), text, sizeof(text),
						 fault))
		return false;
	version = strtol(text, NULL, 10) / 10000;
	return version == clone->major ||
		ha_fault(fault, "specify the directory of the matching PostgreSQL programs with --programs",
				 "the leader runs PostgreSQL %ld, but the local programs are version %d", version, clone->major);
}

/* Where the tablespace would be put: by the mapping, or where it is on the leader. */
static const char *
place_of(const HaClone *clone, const char *location)
{
	for (int i = 0; i < clone->mapping_count; i++)
	{
		const char *old = clone->mapping[i];
		const char *rest = location;

		/* As for pg_basebackup, a backslash protects an equals sign in the old path. */
		while (*rest != '\0' && (*rest == '=' ? strncmp(old, "\\=", 2) == 0 : *old == *rest))
			old += *rest++ == '=' ? 2 : 1;
		old += strspn(old, "/");
		if (*rest == '\0' && *old == '=')
			return old + 1;
	}
	return location;
}

static PGresult *
query_tablespaces(const HaClone *clone, bool sizes, HaFault *fault)
{
	static const char sql[] = "SELECT oid, CASE WHEN $1 THEN pg_tablespace_size(oid) END, pg_tablespace_location(oid)"
							  " FROM pg_tablespace";

	return ha_pgconn_query(leader_target(clone, SLOW_LIMIT_US), HA_SQL(sql, sizes ? "true" : "false"), fault);
}

/* The sizes are for an estimate only: with a million files on a slow disk the copy goes without. */
bool
ha_clone_list_tablespaces(HaClone *clone, HaFault *fault)
{
	static PGresult *result = NULL;
	HaUs late_us = ha_clock_now().mono_us + SLOW_LIMIT_US;

	PQclear(result);
	clone->tablespace_count = 0;
	result = query_tablespaces(clone, true, fault);
	if (result == NULL && ha_clock_now().mono_us >= late_us &&
		(result = query_tablespaces(clone, false, HA_FAULT_IGNORED)) != NULL)
		memset(fault, 0, sizeof(*fault));
	if (PQntuples(result) > HA_CLONE_TABLESPACES_MAX)
		return ha_fault(fault, NULL, "cannot copy more than %d tablespaces", HA_CLONE_TABLESPACES_MAX);
	for (int row = 0; row < PQntuples(result); row++)
	{
		HaCloneTablespace *tablespace = &clone->tablespace[clone->tablespace_count++];
		const char *location = ha_pgconn_text(result, row, 2);

		tablespace->oid = (uint32_t) strtoul(ha_pgconn_text(result, row, 0), NULL, 10);
		tablespace->bytes = strtoull(ha_pgconn_text(result, row, 1), NULL, 10);
		tablespace->location = location[0] == '/' ? location : NULL;
	}
	return result != NULL;
}

static bool
check_tablespace(const HaClone *clone, const HaCloneTablespace *tablespace, HaRoom *room, HaFault *fault)
{
	const char *place = tablespace->location != NULL ? place_of(clone, tablespace->location) : NULL;

	if (place != NULL && !ha_private_may_claim(place, fault))
		return false;
	if (place != NULL && !ha_files_is_empty(place))
		return ha_fault(fault, "choose another location with --tablespace-mapping OLD=NEW",
						"cannot copy a tablespace of the leader to \"%s\": the directory is not empty", place);
	return ha_room_take(room, place != NULL ? place : clone->target, tablespace->bytes, fault);
}

/* For an estimate: 0 when the leader does not say. */
static uint64_t
ask_bytes(const HaClone *clone, const char *sql)
{
	char text[32];

	return ha_pgconn_value(leader_target(clone, ASK_LIMIT_US), HA_SQL(sql), text, sizeof(text), HA_FAULT_IGNORED) ?
		strtoull(text, NULL, 10) :
		0;
}

bool
ha_clone_check(const HaClone *clone, HaFault *fault)
{
	static const char backlog[] = "SELECT greatest(pg_current_wal_lsn() - min(restart_lsn), 0)"
								  " FROM pg_replication_slots WHERE NOT temporary AND " USERS_SLOTS;
	static const char logs[] = "SELECT sum(size) FROM pg_ls_logdir()";
	static const char logs_inside[] = "SELECT (current_setting('logging_collector')::bool"
									  " AND current_setting('log_directory') !~ '^[/.]')::int";
	const char *wal = clone->wal != NULL ? clone->wal : clone->target;
	HaRoom room = {.count = 0};
	bool ok = check_version(clone, fault) && ha_room_take(&room, wal, SPARE_BYTES + ask_bytes(clone, backlog), fault) &&
		(ask_bytes(clone, logs_inside) == 0 || ha_room_take(&room, clone->target, ask_bytes(clone, logs), fault));

	if (ok && clone->wal != NULL && !ha_files_is_empty(wal))
		return ha_fault(fault, "specify an empty directory or a new subdirectory", "WAL directory \"%s\" is not empty",
						wal);
	for (int i = 0; ok && i < clone->tablespace_count; i++)
		ok = check_tablespace(clone, &clone->tablespace[i], &room, fault);
	return ok;
}

bool
ha_clone_cluster_name(const HaClone *clone, char name[HA_NAME_SIZE], HaFault *fault)
{
	char text[256];

	if (!ha_pgconn_value(leader_target(clone, ASK_LIMIT_US), HA_SQL("SHOW cluster_name"), text, sizeof(text), fault))
		return false;
	snprintf(name, HA_NAME_SIZE, "%.*s", HA_NAME_SIZE - 1, ha_name_valid(text) ? text : "");
	return true;
}

bool
ha_clone_await_slot(const HaClone *clone, HaUs limit_us, HaFault *fault)
{
	HaUs until_us = ha_clock_now().mono_us + limit_us;
	char slot[HA_NAME_SIZE + 16];
	HaSql sql = HA_SQL("SELECT 1 FROM pg_replication_slots WHERE slot_name = $1", slot);
	char text[32];

	ha_clone_slot_name(clone->member, slot);
	do
	{
		if (!ha_pgconn_value(leader_target(clone, ASK_LIMIT_US), sql, text, sizeof(text), fault))
			return false;
		if (strcmp(text, "1") == 0)
			return true;
	} while (ha_clock_now().mono_us < until_us && ha_process_pause(100 * HA_US_PER_MS));
	return ha_fault(fault,
					"run pg_haops status, and check that max_replication_slots on the leader leaves a free "
					"slot",
					"the leader %s has not created replication slot %s", clone->leader->name, slot);
}

static bool
write_decoded(HaPath path, const char *base64, HaFault *fault)
{
	int length = (int) strlen(base64);
	int padding = length - (int) strcspn(base64, "=");
	unsigned char *bytes = malloc((size_t) length + 1);
	int count = bytes != NULL ? EVP_DecodeBlock(bytes, (const unsigned char *) base64, length) - padding : -1;
	HaPath folder = path;
	bool ok;

	*strrchr(folder.text, '/') = '\0';
	if (bytes == NULL)
		ok = ha_fault(fault, NULL, "out of memory");
	else if (count < 0)
		ok = ha_fault(fault, NULL, "\"%s\" is missing or damaged", path.text);
	else
		ok = ha_files_make_directory(folder.text, 0700, fault) &&
			ha_files_edit(path.text, bytes, (size_t) count, fault);
	free(bytes);
	return ok;
}

bool
ha_clone_take_file(const HaClone *clone, const char *name, HaFault *fault)
{
	HaSql sql = HA_SQL("SELECT replace(encode(pg_read_binary_file($1), 'base64'), chr(10), '')", name);
	PGresult *file = ha_pgconn_query(ha_member_target(clone->key, clone->leader), sql, fault);
	bool ok;

	if (file == NULL)
		return ha_fault_prefix(fault, "\"%s\": ", name);
	ok = write_decoded(ha_path("%s/%s", clone->target, name), ha_pgconn_text(file, 0, 0), fault);
	PQclear(file);
	return ok;
}

/* ---- The WAL from before the copy that slots still need ---- */

#define TLI_DIGITS 8
#define BACKLOG_SPARE_BYTES ((uint64_t) 1024 * 1024 * 1024)

/*
 * A file that is gone meanwhile is needed no more. A ".partial" one gets its plain name, as on a standby: the WAL
 * summarizer (from 17 on) reads each timeline to its end.
 */
static bool
fetch_file(const HaClone *clone, const char *name, uint32_t size, HaFault *fault)
{
	const HaMemberLogin login = {clone->key, clone->leader, "pg_haops", .limit_us = SLOW_LIMIT_US};
	HaPath path = ha_path("%s/pg_wal/%.24s", clone->target, name);

	return ha_files_exists(path.text) ||
		ha_member_copy_file(&login, ha_path("pg_wal/%.32s", name).text, size, path.text, fault) ||
		ha_fault_prefix(fault, "could not copy WAL from %s: ", clone->leader->name);
}

/*
 * This function lists the leader's files from the oldest one that the users' slots need. With `for_members` it begins
 * at the oldest one that the other members' slots or the archive need.
 */
static PGresult *
list_backlog(const HaClone *clone, const HaControl *control, bool for_members, HaFault *fault)
{
	static const char sql[] =
		"SELECT name FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}([.]partial)?$'"
		" AND substr(name, 9, 16) COLLATE \"C\" BETWEEN least((SELECT right(pg_walfile_name(min(restart_lsn)), 16)"
		" FROM pg_replication_slots WHERE NOT temporary"
		" AND CASE WHEN $1 THEN slot_name ~ '^pg_haops_' AND slot_name <> $2 ELSE " USERS_SLOTS " END),"
		" (SELECT min(substr(name, 9, 16) COLLATE \"C\") FROM pg_ls_archive_statusdir()"
		" WHERE name ~ '^.{24}[.]ready$' AND $1)) AND $3"
		" ORDER BY substr(name, 9, 16) COLLATE \"C\" DESC, length(name)";
	char last[HA_WALDUMP_NAME_SIZE];
	char slot[HA_NAME_SIZE + 16];

	ha_waldump_name(0, control->checkpoint, control->segment_bytes, last);
	ha_clone_slot_name(clone->member, slot);
	return ha_pgconn_query(leader_target(clone, ASK_LIMIT_US),
						   HA_SQL(sql, for_members ? "true" : "false", slot, last + TLI_DIGITS), fault);
}

static bool
fetch_files(const HaClone *clone, const PGresult *names, uint32_t size, HaFault *fault)
{
	bool ok = names != NULL;

	for (int row = 0; ok && row < PQntuples(names); row++)
		ok = fetch_file(clone, ha_pgconn_text(names, row, 0), size, fault);
	return ok;
}

/*
 * Without it this member, as the leader, would serve no consumer that lags (replication/server/slot_record.h) and no
 * member that is away (replication/server/slots.h). The files are read by SQL, as pg_rewind does, so that timelines do
 * not matter. An absent member's WAL is not worth a failed copy or a full disk: it may never come back.
 */
static bool
fetch_backlog(const HaClone *clone, HaFault *fault)
{
	char wal[PATH_MAX];
	HaControl control;
	PGresult *names;
	bool ok;

	if (!ha_pgdata_control(clone->programs, clone->target, &control, fault))
		return false;
	names = list_backlog(clone, &control, false, fault);
	ok = fetch_files(clone, names, control.segment_bytes, fault);
	PQclear(names);
	if (!ok)
		return false;
	names = list_backlog(clone, &control, true, HA_FAULT_IGNORED);
	if (ha_files_path(wal, clone->target, "pg_wal") &&
		ha_room_has(wal, 2 * (uint64_t) PQntuples(names) * control.segment_bytes + BACKLOG_SPARE_BYTES))
		(void) fetch_files(clone, names, control.segment_bytes, HA_FAULT_IGNORED);
	PQclear(names);
	return true;
}

/* ---- The copy ---- */

/* A source that hangs would keep the copy for days. That no leader answers for a moment is no reason to give up. */
static bool
go_on(void *self)
{
	const HaClone *clone = ((HaCloneProgress *) self)->owner;
	const HaSummary *source;
	HaStatus now;

	if (clone->contact == NULL || !ha_contact_leader(clone->contact, &now, NULL, HA_CONTACT_ONE_US, HA_FAULT_IGNORED))
		return true;
	source = ha_status_summary(&now, clone->standby != NULL ? clone->standby->id : 0);
	return now.term <= clone->receiver.joined_term && (source == NULL || source->seen_ms < SILENT_MS);
}

static bool
run_basebackup(const HaClone *clone, const char *conninfo, const char *const *environment, HaFault *fault)
{
	char program[PATH_MAX];
	char slot[HA_NAME_SIZE + 16];
	HaPath compression = ha_path("--compress=server-%s", clone->compression);
	HaPath max_rate = ha_path("--max-rate=%.*s", (int) strcspn(clone->max_rate, "B"), clone->max_rate);
	HaPath why;
	const char *argv[ARGUMENTS_MAX + 1] = {program, "-D",	clone->target, "-d", conninfo, "-X", "stream",
										   "-c",	"fast", "-s1",		   "-P", "-w",	   "-l", HA_LOCAL_CLONE_LABEL};
	HaCloneProgress progress = ha_clone_progress(clone->teller, clone);
	HaProcessJob job = {.argv = argv,
						.environment = environment,
						.limit_us = RUN_LIMIT_US,
						.line = ha_clone_hear,
						.go_on = go_on,
						.self = &progress};
	HaProcessEnd end = {.exit_code = -1};
	size_t count = 0;

	ha_clone_slot_name(clone->member, slot);
	while (argv[count] != NULL)
		count++;
	if (clone->standby == NULL) /* a standby moves the member's slot by the leader's word */
	{
		argv[count++] = "-S";
		argv[count++] = slot;
	}
	for (int i = 0; i < clone->mapping_count; i++)
	{
		argv[count++] = "-T";
		argv[count++] = clone->mapping[i];
	}
	if (clone->compression[0] != '\0' && strcmp(clone->compression, "none") != 0)
		argv[count++] = compression.text;
	if (strtod(clone->max_rate, NULL) > 0)
		argv[count++] = max_rate.text;
	if (clone->wal != NULL)
	{
		argv[count++] = "--waldir";
		argv[count++] = clone->wal;
	}
	if (ha_files_path(program, clone->programs, "pg_basebackup") && ha_process_run_group(job, &end))
		return true;
	if (end.given_up)
		return ha_fault(fault, "try again",
						clone->standby != NULL ?
							"the standby stopped responding, or the leader changed during the copy" :
							"the leader changed during the copy");
	why = ha_process_end_text(&end);
	return ha_fault(fault, NULL, "the copy failed: pg_basebackup %s",
					strstr(why.text, "error: ") != NULL ? strstr(why.text, "error: ") : why.text);
}

const char *
ha_clone_place(const HaClone *clone, int index)
{
	return clone->tablespace[index].location != NULL ? place_of(clone, clone->tablespace[index].location) : NULL;
}

/* The target, the WAL, the tablespaces. NULL = that one has no place of its own. */
static const char *
place_at(const HaClone *clone, int index)
{
	return index == 0 ? clone->target : index == 1 ? clone->wal : ha_clone_place(clone, index - 2);
}

static bool
claim_places(const HaClone *clone, HaFault *fault)
{
	bool ok = true;

	for (int i = 0; ok && i < 2 + clone->tablespace_count; i++)
		ok = place_at(clone, i) == NULL || ha_private_claim_if_there(place_at(clone, i), fault);
	return ok;
}

bool
ha_clone_run(const HaClone *clone, HaFault *fault)
{
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_ENVIRONMENT_SIZE];
	const char *const environment[] = {password, NULL};
	bool was_empty[2 + HA_CLONE_TABLESPACES_MAX] = {false};
	bool existed = ha_files_exists(clone->target);
	bool ok;

	for (int i = 0; i < 2 + clone->tablespace_count; i++)
		was_empty[i] = place_at(clone, i) != NULL && ha_files_is_empty(place_at(clone, i));
	if (!claim_places(clone, fault))
		return false;
	ok = ha_login_environment(clone->key, password) &&
		ha_login_conninfo(clone->key, clone->standby != NULL ? clone->standby : clone->leader, clone->member,
						  conninfo) &&
		ha_login_add_receiver(&clone->receiver, conninfo) &&
		(clone->restore != NULL ? clone->restore(clone, fault) : run_basebackup(clone, conninfo, environment, fault)) &&
		claim_places(clone, fault) /* those that were missing */ && fetch_backlog(clone, fault) &&
		ha_archived_mark(clone->target, NULL, fault) && (clone->finish == NULL || clone->finish(clone, fault));
	ha_mac_wipe(password, sizeof(password));
	for (int i = 0; !ok && i < 2 + clone->tablespace_count; i++)
	{
		if (was_empty[i])
			(void) ha_files_empty(place_at(clone, i), HA_FILE_WARN);
	}
	if (!ok && !existed)
		(void) ha_files_remove_tree(clone->target, HA_FILE_WARN);
	return ok;
}

void
ha_clone_remove(const HaClone *clone, bool existed)
{
	for (int i = 0; i < 2 + clone->tablespace_count; i++)
	{
		if (place_at(clone, i) != NULL)
			(void) ha_files_empty(place_at(clone, i), HA_FILE_WARN);
	}
	if (!existed)
		(void) ha_files_remove_tree(clone->target, HA_FILE_WARN);
}
