/*
 * fetch.c: see fetch.h.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "member/archived.h"
#include "rejoin/rewind/fetch.h"
#include "rejoin/gap.h"
#include "pgtools/waldump.h"
#include "common/files.h"
#include "common/path.h"
#include "pgtools/login.h"
#include "common/mac.h"
#include "pgtools/member_query.h"
#include "common/process.h"

/* In pg_wal, which may lie on a file system of its own. */
#define ARRIVALS "pg_wal/arrivals"

#define ASK_LIMIT_US (10 * 1000 * HA_US_PER_MS)
#define RUN_LIMIT_US ((HaUs) 300 * 1000 * HA_US_PER_MS) /* then it goes on by a new connection */

/*
 * pg_receivewal goes on after the last whole segment that it finds, and knows one by its size. So it finds an empty one
 * before the segment of `from`.
 */
static bool
lay_out(const char *arrivals, const HaControl *control, HaLsn from, char first[HA_WALDUMP_NAME_SIZE], HaFault *fault)
{
	HaPath path;

	ha_waldump_name(control->min_recovery_tli, from - control->segment_bytes, control->segment_bytes, first);
	path = ha_path("%s/%s", arrivals, first);
	return ha_files_remove_tree(arrivals, fault) && ha_files_make_directory(arrivals, 0700, fault) &&
		ha_files_write(path.text, "", 0, 0600, fault) &&
		(truncate(path.text, control->segment_bytes) == 0 || ha_file_fault(fault, HA_FILE_WRITE, path.text));
}

/*
 * An idle server leaves its last records unflushed for a while, and sends only what is flushed. A transaction of our
 * own, which changes nothing and is rolled back, makes its WAL writer flush them.
 */
static void
make_flush(const HaRewind *rewind)
{
	const HaMemberLogin login = {rewind->key, rewind->leader, "pg_haops rejoin", .limit_us = ASK_LIMIT_US};

	(void) ha_pgconn_value(ha_member_login(&login), HA_SQL("BEGIN; SELECT pg_current_xact_id(); ROLLBACK"), NULL, 0,
						   HA_FAULT_IGNORED);
}

static bool
receive(const HaRewind *rewind, const char *arrivals, HaLsn until, HaFault *fault)
{
	char program[PATH_MAX];
	char conninfo[HA_LOGIN_CONNINFO_SIZE];
	char password[HA_LOGIN_ENVIRONMENT_SIZE] = "";
	char end[32];
	const char *const environment[] = {password, NULL};
	const char *const argv[] = {program, "-D", arrivals, "-d", conninfo, "--endpos", end, "--no-loop", "-w", NULL};
	const HaProcessJob job = {.argv = argv,
							  .environment = environment,
							  .limit_us = RUN_LIMIT_US,
							  .go_on = rewind->go_on,
							  .self = rewind->self};
	HaProcessEnd ended = {.exit_code = -1};
	bool ok = ha_login_environment(rewind->key, password) &&
		ha_login_conninfo(rewind->key, rewind->leader, "pg_haops rejoin", conninfo);

	if (ok)
		make_flush(rewind);
	/* It ends when it has more than the position that it is told. */
	snprintf(end, sizeof(end), HA_LSN_FORMAT, HA_LSN_ARGS(until - 1));
	ok = ok && ha_login_add_receiver(&rewind->receiver, conninfo) &&
		ha_files_path(program, rewind->local->programs, "pg_receivewal") && ha_process_run(&job, &ended);
	ha_mac_wipe(password, sizeof(password));
	if (ok)
		return true;
	return ha_fault(fault, NULL, "could not fetch the latest WAL from %s: pg_receivewal %s", rewind->leader->name,
					ha_process_end_text(&ended).text);
}

/* The new segments take the place of those that pg_rewind copied when they were not full yet. */
static bool
move_in(const char *wal, const char *arrivals, const char *first, HaFault *fault)
{
	DIR *dir = opendir(arrivals);
	const struct dirent *entry;
	bool ok = dir != NULL || ha_file_fault(fault, HA_FILE_OPEN_DIRECTORY, arrivals);

	while (ok && (entry = readdir(dir)) != NULL)
	{
		char name[NAME_MAX + 1];

		if (entry->d_name[0] == '.' || strcmp(entry->d_name, first) == 0 || strstr(entry->d_name, ".history") != NULL)
			continue;
		snprintf(name, sizeof(name), "%.*s", (int) strcspn(entry->d_name, "."), entry->d_name); /* without .partial */
		ok = ha_files_rename(ha_path("%s/%s", arrivals, entry->d_name).text, ha_path("%s/%s", wal, name).text, fault);
	}
	if (dir != NULL)
		closedir(dir);
	return (ok && ha_files_sync_directory(wal, fault) && ha_files_remove_tree(arrivals, fault)) ||
		ha_fault_prefix(fault, "could not move the fetched WAL into \"%s\": ", wal);
}

/* Takes the whole segments of a try that has failed. Whether the source still has the next one decides the fault. */
static void
keep_whole(const HaRewind *rewind, const HaControl *control, const char *wal, const char *arrivals, HaLsn *from,
		   HaFault *fault)
{
	HaFault gone = {.text = ""};

	for (;;)
	{
		HaLsn next = *from - *from % control->segment_bytes + control->segment_bytes;
		char name[HA_WALDUMP_NAME_SIZE];
		char whole[PATH_MAX];
		char to[PATH_MAX];

		ha_waldump_name(control->min_recovery_tli, *from, control->segment_bytes, name);
		if (next >= control->min_recovery || !ha_files_path(whole, arrivals, name) || !ha_files_path(to, wal, name) ||
			rename(whole, to) != 0)
			break;
		*from = next;
	}
	if (*from < control->min_recovery &&
		!ha_gap_check(rewind->local, control, *from, rewind->leader, rewind->key, &gone) && gone.lasting)
		*fault = gone;
}

bool
ha_fetch_wal(const HaRewind *rewind, const char *directory, HaLsn *from, HaFault *fault)
{
	char wal[PATH_MAX];
	char arrivals[PATH_MAX];
	char first[HA_WALDUMP_NAME_SIZE];
	char present[HA_WALDUMP_NAME_SIZE];
	HaControl control;

	if (!ha_files_path(wal, directory, "pg_wal") || !ha_files_path(arrivals, directory, ARRIVALS))
		return ha_fault(fault, NULL, "the path \"%s\" is too long", directory);
	if (!ha_pgdata_control(rewind->local->programs, directory, &control, fault) ||
		!lay_out(arrivals, &control, *from, first, fault))
		return false;
	ha_waldump_name(control.min_recovery_tli, control.min_recovery, control.segment_bytes, present);
	if (receive(rewind, arrivals, control.min_recovery, fault))
		return move_in(wal, arrivals, first, fault) && ha_archived_mark(directory, present, fault);
	keep_whole(rewind, &control, wal, arrivals, from, fault);
	return false;
}
