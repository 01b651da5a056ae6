/*
 * backlog.c: see backlog.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/backlog.h"

#include <glob.h>
#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/fault.h"
#include "member/store.h"
#include "status/pure/cluster_event.h"
#include "postmaster/pgarch.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "storage/proc.h"
#include "utils/wait_event.h"

#define COMMAND_US (10 * 1000 * HA_US_PER_MS)
#define UNSEEN_US (100 * HA_US_PER_MS) /* between two files, or in another library */
#define LIMIT_MS (600 * 1000)
#define SCRIPT "/bin/sh -c \"$0\" && cd " XLOGDIR "/archive_status && { mv \"$1.ready\" \"$1.done\" || :; }"
#define AGAIN_US (10 * 1000 * HA_US_PER_MS)

static HaChild child;
static char file[MAXFNAMELEN]; /* the last one that was tried; empty = the next round begins */

static const char *
find_command(void)
{
	return XLogArchiveLibrary[0] == '\0'			? XLogArchiveCommand :
		strcmp(XLogArchiveLibrary, "pg_haops") == 0 ? ha_guc_archive_command :
													  "";
}

/* The timeline that this member has led last, if the cluster's history goes on after it. */
static const HaHistoryEntry *
find_led(const HaHistory *history)
{
	static HaHard hard;
	static bool known = false; /* it does not lead again before it restarts */
	char state[MAXPGPATH];

	ha_guc_state_path(NULL, state);
	known = known || ha_store_peek(state, &hard) == HA_STORE_OK;
	for (uint32 i = 0; known && hard.led_term != 0 && i + 1 < history->count; i++)
	{
		if (history->entry[i].term == hard.led_term)
			return &history->entry[i];
	}
	return NULL;
}

static bool
is_due(const char *name, const HaHistoryEntry *led)
{
	TimeLineID tli;
	XLogSegNo number;

	if (!IsXLogFileName(name))
		return IsTLHistoryFileName(name);
	XLogFromFileName(name, &tli, &number, wal_segment_size);
	return (number + 1) * (uint64) wal_segment_size <= led[1].start;
}

/* Advances `file`; false at the end of a round. */
static bool
find_next(const HaHistoryEntry *led)
{
	glob_t found = {0};
	bool any = false;

	(void) glob(psprintf(XLOGDIR "/archive_status/%08X*.ready", led->tli), 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && !any; i++)
	{
		const char *base = last_dir_separator(found.gl_pathv[i]) + 1;
		const char *name = pnstrdup(base, strlen(base) - strlen(".ready"));

		any = strcmp(name, file) > 0 && is_due(name, led) && access(psprintf(XLOGDIR "/%s", name), R_OK) == 0;
		if (any)
			strlcpy(file, name, sizeof(file));
	}
	globfree(&found);
	return any;
}

/* It is never cut off, for the stump would stay. So it may outlive this server, and notes its success itself. */
static void
begin(const char *command)
{
	StringInfoData line;

	initStringInfo(&line);
	for (const char *c = command; *c != '\0'; c++)
	{
		if (c[0] == '%' && (c[1] == 'p' || c[1] == 'f'))
			appendStringInfo(&line, "%s%s", *++c == 'p' ? XLOGDIR "/" : "", file);
		else
			appendStringInfoChar(&line, c[0] == '%' && c[1] == '%' ? *++c : *c);
	}
	(void) ha_child_start(&child, (char *[]){"/bin/sh", "-c", SCRIPT, line.data, file, NULL}, environ, LIMIT_MS,
						  ha_clock_now());
}

static void
end(void)
{
	static char refused[MAXFNAMELEN]; /* the file of which an event has told; empty = none */

	child.output[Min(child.output_bytes, sizeof(child.output) - 1)] = '\0';
	ha_fault_clean(child.output);
	if (child.exit_code == 0)
	{
		XLogArchiveForceDone(file);
		ereport(LOG, errmsg("pg_haops: \"%s\" was left from its time as the leader, and is archived now", file));
		if (strcmp(file, refused) == 0 && ha_shmem_say(HA_EVENT(HA_EV_ARCHIVED)))
			refused[0] = '\0';
	}
	else if (refused[0] == '\0')
	{
		/* The event goes to the channels, and the output may have a secret. */
		ereport(WARNING, errmsg("pg_haops: the archive command has failed for \"%s\": %s", file, child.output));
		if (ha_shmem_say(HA_EVENT(HA_EV_ARCHIVE_GAP, file, HA_ARG_INT(child.exit_code))))
			strlcpy(refused, file, sizeof(refused));
	}
}

void
ha_backlog_look(void)
{
	static HaStatus status;
	static HaUs again_us = 0;
	const HaHistoryEntry *led;

	if (ha_child_runs(&child) && ha_child_serve(&child, ha_clock_now()))
		end();
	if (XLogArchiveMode != ARCHIVE_MODE_ON || !RecoveryInProgress() || ha_child_runs(&child) ||
		ha_clock_boot_us() < again_us || find_command()[0] == '\0' || !ha_shmem_status(&status) ||
		status.role != HA_ROLE_FOLLOWER || status.leader == 0 || status.joined_term != status.term)
		return;
	led = find_led(&status.config.history);
	if (led != NULL && find_next(led))
		begin(find_command());
	else
	{
		file[0] = '\0';
		again_us = ha_clock_boot_us() + AGAIN_US;
	}
}

/*
 * The archiver is known by what it waits for. At SIGTERM it ends the file that it has begun, and begins no other
 * (pgarch_ArchiverCopyLoop(), 15 to 19; story 621).
 */
bool
ha_backlog_archiver_rests(HaUs now_us)
{
	static HaUs since_us = 0;
	bool works = false;

	if (!XLogArchivingActive() || RecoveryInProgress())
		return true;
	since_us = since_us != 0 ? since_us : now_us;
	for (int i = MaxBackends; i < MaxBackends + NUM_AUXILIARY_PROCS; i++)
	{
		volatile PGPROC *proc = &ProcGlobal->allProcs[i];
		pid_t pid = proc->pid;

		if (pid != 0 && proc->wait_event_info == WAIT_EVENT_ARCHIVER_MAIN)
			return true;
		if (pid != 0 && proc->wait_event_info == WAIT_EVENT_ARCHIVE_COMMAND)
			works = kill(pid, SIGTERM) == 0;
	}
	return now_us - since_us >= (works ? COMMAND_US : UNSEEN_US);
}
