/*
 * lost_rows.c: see lost_rows.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/files.h"
#include "rejoin/lost_rows.h"
#include "rows/export.h"
#include "status/pure/event_catalog.h"

/* Row versions that were pruned are rebuilt from the WAL, which may have to be read back to a checkpoint. */
#define LIMIT_US (30 * HA_SECOND_US)
#define RECORDS_PER_LOOK 4096

typedef struct Saving
{
	const HaLost *lost;
	HaChanges changes;
	HaExport export;
	HaLsn from;
	uint64_t records;
} Saving;

static bool
is_in_time(const Saving *saving, HaFault *fault)
{
	return ha_clock_now().mono_us < saving->export.deadline_us || ha_fault(fault, NULL, HA_EXPORT_TOO_LONG);
}

static bool
visit(void *self, const HaWalRecord *record)
{
	Saving *saving = self;

	return (++saving->records % RECORDS_PER_LOOK != 0 || is_in_time(saving, HA_FAULT_IGNORED)) &&
		ha_changes_visit(&saving->changes, record);
}

/* Returns the start of a segment before which the transactions wrote nothing, or else that of the oldest segment. */
static HaLsn
find_beginning(Saving *saving)
{
	const HaLost *lost = saving->lost;
	HaLsn oldest = ha_lost_oldest(lost, saving->export.data);
	HaLsn from = lost->fork - lost->fork % lost->segment_bytes;

	for (HaLsn step = lost->segment_bytes;; step *= 2)
	{
		ha_changes_begin_probe(&saving->changes);
		ha_lost_read(lost, saving->export.data, from, visit, saving);
		if (saving->changes.is_whole || from <= oldest || !is_in_time(saving, HA_FAULT_IGNORED))
			return from;
		from = from - oldest > step ? from - step : oldest;
	}
}

static bool
read_changes(void *self, HaFault *fault)
{
	Saving *saving = self;

	ha_lost_read(saving->lost, saving->export.data, saving->from, visit, saving);
	return is_in_time(saving, fault);
}

static bool
write_changes(Saving *saving, HaFault *fault)
{
	ha_lost_add_commits(saving->lost, saving->export.data, &saving->changes);
	saving->changes.sequences_from = saving->lost->fork;
	saving->from = find_beginning(saving);
	return ha_changes_write(&saving->changes, saving->export.work.text, read_changes, saving, fault);
}

static bool
write_script(HaExport *export, const char *folder, const char *path, HaFault *fault)
{
	HaPath draft = ha_path("%s/" HA_LOST_ROWS_FILE, export->work.text);
	int fd = open(draft.text, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *out;
	bool ok;

	if (fd < 0)
		return ha_file_fault(fault, HA_FILE_WRITE, draft.text);
	out = fdopen(fd, "w");
	if (out == NULL)
		close(fd);
	ok = out != NULL && ha_export_print(export, out, (HaTeller){0}, HA_FAULT_IGNORED) && fsync(fileno(out)) == 0;
	ok = (out == NULL || fclose(out) == 0) && ok;
	if (!ok)
		return ha_file_fault(fault, HA_FILE_WRITE, draft.text);
	if (!ha_files_rename(draft.text, path, fault) || !ha_files_sync_directory(folder, fault))
		return false;
	return export->failure.text[0] == '\0' || ha_fault(fault, NULL, "%s", export->failure.text);
}

/* The work directory stays after a crash of the server, so that a rejoin does not meet the same crash for ever. */
static bool
save(Saving *saving, const char *folder, const char *path, HaFault *fault)
{
	HaExport *export = &saving->export;
	HaControl control;
	bool has_run = false;
	bool ok;

	if (mkdir(export->work.text, 0700) != 0)
		ok = ha_fault(fault, NULL, "%s", errno == EEXIST ? "an earlier export did not finish" : strerror(errno));
	else
	{
		has_run = write_changes(saving, fault);
		ok = has_run && ha_export_run(export, fault) && write_script(export, folder, path, fault);
	}
	(void) ha_files_empty(export->work.text, HA_FILE_WARN);
	if (!has_run ||
		(ha_pgdata_control(export->programs, export->data, &control, HA_FAULT_IGNORED) &&
		 control.state != HA_CONTROL_FOLLOWING && control.state != HA_CONTROL_OTHER))
		(void) rmdir(export->work.text);
	return ok;
}

/* The list keeps the tables that fit into the event, and ends with the number of the others. */
static HaEventRecord
saved_event(const char *path, HaExport *export)
{
	HaEventRecord event = HA_EVENT(HA_EV_LOST_ROWS_SAVED, path, export->brief);
	char *end;

	while (strlen(event.text) >= HA_EVENT_TEXT_SIZE - 4 && (end = strrchr(export->brief, ';')) != NULL)
	{
		unsigned named = 1;

		*end = '\0';
		for (const char *c = export->brief; *c != '\0'; c++)
			named += *c == ';';
		event = HA_EVENT(HA_EV_LOST_ROWS_SAVED, path,
						 ha_path("%s; ... (+%d)", export->brief, (int) (export->table_count - named)).text);
	}
	return event;
}

HaEventRecord
ha_lost_rows_save(const HaLost *lost, const HaLocal *local)
{
	char state[PATH_MAX] = "";
	char data[PATH_MAX] = "";
	bool has_state = realpath(lost->state, state) != NULL && realpath(local->data, data) != NULL;
	HaPath folder = ha_path("%s/lost/%s", state, lost->name);
	HaPath path = ha_path("%s/" HA_LOST_ROWS_FILE, folder.text);
	HaPath name = ha_path("lost commits %s", lost->name);
	HaPath title =
		ha_path("This file of pg_haops repeats what a failover has discarded: the commits after " HA_LSN_FORMAT
				" on timeline %u.",
				HA_LSN_ARGS(lost->fork), (unsigned) lost->tli);
	Saving saving = {lost,
					 .export = {.programs = local->programs,
								.major = local->major,
								.data = local->data,
								.work = ha_path("%s/export", state),
								.wal = ha_path("%s/pg_wal", data),
								.replayed = lost->end,
								.deadline_us = ha_clock_now().mono_us + LIMIT_US,
								.direction = HA_ROWS_REDO,
								.changes = &saving.changes,
								.name = name.text,
								.title = title.text}};
	HaFault fault;
	bool ok = has_state ? save(&saving, folder.text, path.text, &fault) : ha_fault(&fault, NULL, "%s", strerror(errno));

	ha_changes_free(&saving.changes);
	if (!ok)
		return HA_EVENT(HA_EV_LOST_ROWS_NOT_SAVED, fault.text);
	return saving.export.table_count > 0 ? saved_event(path.text, &saving.export) :
										   HA_EVENT(HA_EV_LOST_NO_ROWS, path.text);
}
