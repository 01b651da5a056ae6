/*
 * archive_progress.c: see archive_progress.h.
 */
#include "runtime/server/compat.h"

#include "replication/server/archive_progress.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/files.h"
#include "fence/server/gate.h"
#include "funcapi.h"
#include "runtime/server/guc.h"
#include "runtime/server/row.h"
#include "storage/fd.h"
#include "utils/timestamp.h"
#include "common/clock.h"
#include "postmaster/interrupt.h"
#include "member/local.h"
#include "runtime/server/sql_function.h"

#define RECORD_HEAD "pg_haops archive 1"
#define STATE_FILE "archive_progress"
#define KEPT_FOLDER "unarchived"
#define STATUS_FOLDER XLOGDIR "/archive_status"
#define SEGMENT ((HaLsn) wal_segment_size)
#define UNREPORTED_SEGMENTS 4 /* WAL of release 1.0 has no progress records; a leader left fewer than these behind */
#define SPARE_SEGMENTS 16
#define SLOW_COMMAND_US (500 * HA_US_PER_MS)

HA_SQL_FUNCTION(ha_api_archive_progress);

static HaArchiveProgress *
lock(void)
{
	SpinLockAcquire(&ha_replication_shmem->archive_lock);
	return &ha_replication_shmem->archive;
}

static void
unlock(void)
{
	SpinLockRelease(&ha_replication_shmem->archive_lock);
}

static void
publish(const void *progress)
{
	memcpy(lock(), progress, sizeof(HaArchiveProgress));
	unlock();
}

HaArchiveProgress
ha_archive_progress(void)
{
	HaArchiveProgress copy = *lock();

	unlock();
	return copy;
}

/* ---- Files ---- */

static HaLsn
segment_start(const char *file)
{
	TimeLineID tli;
	XLogSegNo number;

	XLogFromFileName(file, &tli, &number, wal_segment_size);
	return number * SEGMENT;
}

/* The file that a recovery along this history asks for. Returns its timeline. */
static HaTli
segment_name(List *history, HaLsn start, char file[MAXFNAMELEN])
{
	HaTli tli = tliOfPointInHistory(start + SEGMENT - 1, history);

	XLogFileName(file, tli, start / SEGMENT, wal_segment_size);
	return tli;
}

static List *
waiting_segments(void)
{
	DIR *directory = AllocateDir(STATUS_FOLDER);
	const struct dirent *entry;
	List *files = NIL;

	while ((entry = ReadDirExtended(directory, STATUS_FOLDER, LOG)) != NULL)
	{
		if (strspn(entry->d_name, "0123456789ABCDEF") == XLOG_FNAME_LEN &&
			strcmp(entry->d_name + XLOG_FNAME_LEN, ".ready") == 0)
			files = lappend(files, pnstrdup(entry->d_name, XLOG_FNAME_LEN));
	}
	FreeDir(directory);
	return files;
}

/* False if the file is gone. The marks that this member made as the leader are true. */
static bool
mark_ready(const char *file, bool own)
{
	const char *done = psprintf(STATUS_FOLDER "/%s.done", file);

	if (!ha_files_exists(psprintf(XLOGDIR "/%s", file)))
		return false;
	if (!own)
		ha_files_discard(done);
	if (!ha_files_exists(done))
		XLogArchiveNotify(file);
	return true;
}

/* For the operator, who alone can repair the archive. `move`: recovery no longer needs the file. */
static bool
keep_copy(const char *directory, const char *file, bool move)
{
	char folder[MAXPGPATH];
	char from[MAXPGPATH];
	char to[PATH_MAX];

	ha_guc_state_path(KEPT_FOLDER, folder);
	snprintf(from, sizeof(from), "%s/%s", directory, file);
	return ha_files_make_directory(folder, 0700, HA_FAULT_IGNORED) && ha_files_remove(folder, file, HA_FAULT_IGNORED) &&
		ha_files_path(to, folder, file) &&
		((move && rename(from, to) == 0) ||
		 (ha_files_space(folder) > SPARE_SEGMENTS * SEGMENT && ha_files_copy(from, to, HA_FAULT_IGNORED)));
}

/* ---- The leader ---- */

static void
add_hole(HaArchiveProgress *progress, HaLsn start, bool refused, TimestampTz now)
{
	if (progress->hole_at == 0 || progress->hole_until != start)
	{
		progress->hole_from = start;
		progress->hole_refused = refused;
	}
	progress->hole_until = start + SEGMENT;
	progress->hole_at = now;
}

static void
inherit(HaArchiveProgress *progress, List *history, bool own)
{
	const TimeLineHistoryEntry *newest = linitial(history);
	char file[MAXFNAMELEN];
	int count = 0;

	/* Also the placeholders: recovery stops looking for the latest timeline at the first missing number. */
	for (HaTli tli = progress->history_tli + 1; tli < newest->tli; tli++)
	{
		TLHistoryFileName(file, tli);
		(void) mark_ready(file, own && tli <= progress->tli);
	}
	for (HaLsn start = progress->archived_lsn; start + SEGMENT <= newest->begin; start += SEGMENT)
	{
		HaTli tli = segment_name(history, start, file);

		if (mark_ready(file, own && tli <= progress->tli))
			count += XLogArchiveIsReady(file);
		else if (progress->tli != 0)
			add_hole(progress, start, false, GetCurrentTimestamp());
	}
	(void) ha_files_sync_directory(STATUS_FOLDER, HA_FILE_WARN);
	if (count > 0)
		ereport(LOG, errmsg("pg_haops: WAL segments of earlier timelines to be archived: %d", count));
}

static void
take_over(HaArchiveProgress progress, List *history, const HaStatus *status)
{
	const TimeLineHistoryEntry *newest = linitial(history);
	HaLsn fork = newest->begin - newest->begin % SEGMENT;
	bool reported;

	/* pg_upgrade skips some segments, and the WAL from before it is not this server's to archive. */
	if (progress.tli != 0 && progress.tli < ha_history_generation(&status->history))
		progress = (HaArchiveProgress){.tli = progress.tli};
	reported = progress.archived_lsn != 0;
	if (!reported)
	{
		bool after_old_release = progress.tli == 0 && !ha_config_is_single(&status->config);

		progress.archived_lsn = fork - (after_old_release ? Min(fork - SEGMENT, UNREPORTED_SEGMENTS * SEGMENT) : 0);
		progress.history_tli = newest->tli - 1;
	}
	progress.archived_lsn = Min(progress.archived_lsn, fork);
	if (XLogArchiveMode == ARCHIVE_MODE_ON)
		inherit(&progress, history, progress.leader == status->id);
	for (List *files = reported ? NIL : waiting_segments(); files != NIL; files = list_delete_last(files))
		progress.archived_lsn = Min(progress.archived_lsn, segment_start(llast(files)));
	if (reported && progress.handed_over == HA_ARCHIVE_STOP_NONE)
		progress.crash_lsn = fork;
	else if (progress.handed_over == HA_ARCHIVE_STOP_SLOW)
		progress.crash_lsn = Max(progress.crash_lsn, progress.archived_lsn + SEGMENT);
	progress.refused_from = progress.refused_until = 0;
	progress.handed_over = HA_ARCHIVE_STOP_NONE;
	progress.leader = status->id;
	progress.tli = newest->tli;
	publish(&progress);
}

static void
advance(List *history, HaLsn flushed)
{
	HaArchiveProgress progress = ha_archive_progress();
	HaArchiveProgress *shared;
	char file[MAXFNAMELEN];

	for (; progress.history_tli < progress.tli; progress.history_tli++)
	{
		TLHistoryFileName(file, progress.history_tli + 1);
		if (XLogArchiveIsReady(file))
			break;
	}
	for (; progress.archived_lsn + SEGMENT <= flushed; progress.archived_lsn += SEGMENT)
	{
		(void) segment_name(history, progress.archived_lsn, file);
		if (XLogArchiveIsBusy(file))
			break;
	}
	shared = lock();
	shared->history_tli = progress.history_tli;
	shared->archived_lsn = progress.archived_lsn;
	unlock();
}

static void
update_primary(void)
{
	static HaStatus status;
	HaArchiveProgress progress = ha_archive_progress();
	TimeLineID tli;
	HaLsn flushed = GetFlushRecPtr(&tli);

	if (!XLogArchivingActive())
		publish(&(HaArchiveProgress){.tli = progress.tli != 0 ? tli : 0});
	else if (progress.tli != tli && ha_shmem_status(&status))
		take_over(progress, readTimeLineHistory(tli), &status);
	else if (progress.tli == tli && (progress.archived_lsn + SEGMENT <= flushed || progress.history_tli < tli))
		advance(readTimeLineHistory(tli), flushed);
}

static HaArchiveStop
kind_of_stop(void)
{
	HaUs began_us = (HaUs) pg_atomic_read_u64(&ha_replication_shmem->archive_began_us);

	if (pg_atomic_read_u32(&ha_replication_shmem->archive_failing) != 0)
		return HA_ARCHIVE_STOP_NONE;
	return ShutdownRequestPending && began_us != 0 && ha_clock_boot_us() - began_us > SLOW_COMMAND_US ?
		HA_ARCHIVE_STOP_SLOW :
		HA_ARCHIVE_STOP_CLEAN;
}

void
ha_archive_progress_log(bool last, bool (*may_write)(void))
{
	static HaArchiveProgress logged;
	static XLogRecPtr logged_redo;
	XLogRecPtr redo = GetRedoRecPtr();
	HaArchiveStop handed_over = last ? kind_of_stop() : HA_ARCHIVE_STOP_NONE;
	bool wants_segment = pg_atomic_exchange_u32(&ha_replication_shmem->archive_wants_segment, 0) != 0;
	HaArchiveProgress progress;

	if (ha_archive_progress().tli != GetWALInsertionTimeLine())
		return;
	lock()->handed_over = handed_over;
	unlock();
	progress = ha_archive_progress();

	/* After each checkpoint, too: a cloned or rewound member begins there. */
	if (memcmp(&progress, &logged, sizeof(logged)) == 0 && redo == logged_redo && !wants_segment)
		return;
	if (may_write())
	{
		ha_wal_format_begin(RECORD_HEAD);
		XLogRegisterData((char *) &progress, sizeof(progress));
		XLogFlush(ha_wal_format_insert());
		if (wants_segment && !last)
			(void) RequestXLogSwitch(true);
		logged = progress;
		logged_redo = redo;
	}
	ha_gate_leave();
}

bool
ha_archive_progress_give_up(const char *file)
{
	static int count = 0;
	HaLsn start = segment_start(file);
	bool after_crash = start < ha_archive_progress().crash_lsn;
	TimestampTz now = GetCurrentTimestamp();
	HaArchiveProgress *shared;

	if (after_crash && !keep_copy(XLOGDIR, file, false))
		return false;
	count += after_crash;
	shared = lock();
	shared->refused_from = shared->refused_until == 0 ? start : shared->refused_from;
	shared->refused_until = start + SEGMENT;
	if (after_crash)
		add_hole(shared, start, true, now);
	else if (count == 1 && shared->hole_refused && shared->hole_until == start)
		shared->hole_at = 0; /* the slow command has ended, because the next one ran */
	unlock();
	return true;
}

/* ---- Standbys ---- */

static void
replay(const char *data, size_t bytes)
{
	if (bytes == sizeof(HaArchiveProgress))
		publish(data);
}

const HaWalSubject ha_archive_progress_wal_subject = {RECORD_HEAD, .needs_cluster = true, .replay = replay};

/* Only the former leader knows of a command that its own stop has cut off. Returns whether it has filled a hole. */
static bool
keep_if_needed(const HaArchiveProgress *progress, const char *directory, const char *file, bool move)
{
	HaLsn start = segment_start(file);

	if (start >= Max(progress->refused_from, progress->crash_lsn) && start < progress->refused_until)
	{
		(void) keep_copy(directory, file, false);
		(void) ha_shmem_say(HA_EVENT(HA_EV_ARCHIVE_INTERRUPTED, file));
		return false;
	}
	return !progress->hole_refused && start >= progress->hole_from && start < progress->hole_until &&
		keep_copy(directory, file, move);
}

/* A second name in pg_wal may have been recycled, which overwrites the first page first. */
static bool
holds_segment(const char *path, HaLsn start)
{
	XLogPageHeaderData header;
	FILE *file = AllocateFile(path, PG_BINARY_R);
	bool holds = file != NULL && fread(&header, sizeof(header), 1, file) == 1 && header.xlp_pageaddr == start;

	if (file != NULL)
		FreeFile(file);
	return holds;
}

/* What a rejoin has set aside. Returns how many files were kept. */
static int
clear_pending(const HaArchiveProgress *progress)
{
	char folder[MAXPGPATH];
	const struct dirent *entry;
	DIR *directory;
	int kept = 0;

	ha_guc_state_path(HA_LOCAL_PENDING_WAL, folder);
	if ((directory = AllocateDir(folder)) == NULL)
		return 0;
	while ((entry = ReadDirExtended(directory, folder, LOG)) != NULL)
	{
		const char *file = entry->d_name;
		const char *path = psprintf("%s/%s", folder, file);
		struct stat about;

		if (!IsXLogFileName(file) || (progress->archived_lsn != 0 && segment_start(file) >= progress->archived_lsn))
			continue;
		if (holds_segment(path, segment_start(file)) && stat(path, &about) == 0)
			kept += keep_if_needed(progress, folder, file, about.st_nlink == 1);
		ha_files_discard(path);
	}
	FreeDir(directory);
	(void) rmdir(folder);
	return kept;
}

/* A former leader's marks are out of date. Returns how many files were kept. */
static int
clear_marks(const HaArchiveProgress *progress)
{
	int kept = 0;

	for (List *files = waiting_segments(); files != NIL; files = list_delete_last(files))
	{
		const char *file = llast(files);
		HaLsn start = segment_start(file);

		if (start >= progress->archived_lsn)
			continue;
		kept += keep_if_needed(progress, XLOGDIR, file, start + SEGMENT <= GetRedoRecPtr());
		XLogArchiveForceDone(file);
	}
	return kept;
}

/* By the members' slots, which are lost at max_slot_wal_keep_size: a quarter is left to spare. */
HaLsn
ha_archive_progress_keep_from(void)
{
	HaLsn from = ha_archive_progress().archived_lsn;
	HaLsn end = GetXLogReplayRecPtr(NULL);
	HaLsn limit = max_slot_wal_keep_size_mb < 0 ? end : (HaLsn) max_slot_wal_keep_size_mb * 1024 * 1024 / 4 * 3;

	if (from == 0 || XLogArchiveMode != ARCHIVE_MODE_ON)
		return 0;
	from = Max(from, end - Min(limit, end));
	return Max(from, (XLogGetLastRemovedSegno() + 1) * SEGMENT);
}

/* ---- Any member ---- */

void
ha_archive_progress_update(void)
{
	static HaArchiveProgress saved;
	HaArchiveProgress progress;
	char path[MAXPGPATH];
	int kept;

	if (!RecoveryInProgress())
		update_primary();
	progress = ha_archive_progress();
	if (memcmp(&progress, &saved, sizeof(saved)) == 0)
		return;
	kept = clear_pending(&progress);
	if (RecoveryInProgress() && XLogArchiveMode == ARCHIVE_MODE_ON)
		kept += clear_marks(&progress);
	if (kept > 0)
		(void) ha_shmem_say(HA_EVENT(HA_EV_ARCHIVE_KEPT, HA_ARG_INT(kept)));

	/* No record follows a shutdown checkpoint. */
	ha_guc_state_path(STATE_FILE, path);
	if (ha_files_write(path, &progress, sizeof(progress), 0600, HA_FAULT_IGNORED))
		saved = progress;
}

void
ha_archive_progress_restore(void)
{
	char path[MAXPGPATH];
	size_t count = 0;
	char *bytes;

	SpinLockInit(&ha_replication_shmem->archive_lock);
	ha_guc_state_path(STATE_FILE, path);
	bytes = ha_files_read(path, sizeof(HaArchiveProgress), &count);
	if (bytes != NULL && count == sizeof(HaArchiveProgress))
		publish(bytes);
	free(bytes);
}

/* haops_internal.archive_progress() */
Datum
ha_api_archive_progress(PG_FUNCTION_ARGS)
{
	HaArchiveProgress progress = ha_replication_shmem != NULL ? ha_archive_progress() : (HaArchiveProgress){0};
	HaRow row = {0};

	InitMaterializedSRF(fcinfo, 0);
	ha_row_add_lsn(&row, progress.archived_lsn);
	ha_row_add_int8(&row, progress.history_tli);
	ha_row_add_lsn(&row, progress.hole_from);
	ha_row_add_lsn(&row, progress.hole_until);
	if (progress.hole_at != 0)
		ha_row_add(&row, TimestampTzGetDatum(progress.hole_at));
	else
		ha_row_add_null(&row);
	ha_row_add_bool(&row, progress.hole_refused != 0);
	ha_row_put(fcinfo, &row);
	return (Datum) 0;
}
