/*
 * undo.c: see undo.h.
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "backup/undo.h"
#include "common/files.h"
#include "common/moment.h"
#include "rows/export.h"
#include "status/command_output.h"

#define SEE_COMMITS "take the position from the last column of pg_haops backups --commits TIME"
#define SEE_BEFORE_DROP "to get a dropped or truncated table back, use restore --table TABLE --before-drop"

static bool
find_commit(void *self, const HaWalRecord *record)
{
	HaUndo *undo = self;

	if (record->start == undo->position && record->kind == HA_WAL_COMMIT)
	{
		undo->xid = record->ended_xid;
		undo->commit_us = record->wall_us;
		ha_changes_add_commit(&undo->changes, record);
	}
	return record->start < undo->position;
}

static bool
count_changes(void *self, const HaWalRecord *record)
{
	HaUndo *undo = self;
	uint64_t before = undo->changes.count;
	bool goes_on = ha_changes_visit(&undo->changes, record);

	undo->has_rows |= undo->changes.count > before && record->kind == HA_WAL_ROWS &&
		record->relation.file >= HA_WAL_FIRST_USER_FILE;
	return ha_drop_tracker_read(&undo->tracker, record) && goes_on;
}

/* The transaction may have begun before the backup that its commit follows, so older ones are tried in turn. */
static bool
find_beginning(HaUndo *undo, const HaCatalog *catalog, HaFault *fault)
{
	HaScan scan = {.visit = count_changes, .self = undo, .until_lsn = undo->changes.until};

	for (int i = catalog->count; i-- > 0;)
	{
		undo->backup = &catalog->backup[i];
		if (!ha_backup_is_usable(undo->backup) || undo->backup->start_lsn > undo->position)
			continue;
		ha_changes_begin(&undo->changes, NULL, true);
		if (!ha_drop_tracker_close(&undo->tracker, fault) ||
			!ha_plan_read(catalog, undo->backup, scan, undo->backup->start_lsn, fault))
			return false;
		if (undo->changes.is_whole || undo->changes.is_too_large)
			return ha_changes_check(&undo->changes, fault);
	}
	return ha_fault(fault, "use restore --table TABLE --to POSITION to get the earlier rows of each table",
					"this transaction began before the oldest backup, so some of its changes may be unknown");
}

bool
ha_undo_find(HaUndo *undo, const HaCatalog *catalog, HaFault *fault)
{
	HaScan scan = {.visit = find_commit, .self = undo, .until_lsn = undo->position + 1};
	const HaBackup *before = NULL;
	HaPath drops;

	for (int i = 0; i < catalog->count; i++)
	{
		if (ha_backup_is_usable(&catalog->backup[i]) && catalog->backup[i].end_lsn <= undo->position)
			before = &catalog->backup[i];
	}
	if (before == NULL)
		return ha_fault(fault, "run pg_haops backups to see what can be restored",
						"no usable backup ended before " HA_LSN_FORMAT, HA_LSN_ARGS(undo->position));
	if (!ha_plan_read(catalog, before, scan, undo->position - undo->position % catalog->repository->segment_bytes,
					  fault))
		return false;
	if (undo->commit_us == 0)
		return ha_fault(fault, SEE_COMMITS, "the repository has no commit at " HA_LSN_FORMAT,
						HA_LSN_ARGS(undo->position));
	ha_command_say("found transaction %u, committed at %s", (unsigned) undo->xid,
				   ha_moment_exact(undo->commit_us).text);
	if (!find_beginning(undo, catalog, fault))
		return false;
	drops = ha_drop_tracker_describe(&undo->tracker, NULL, SIZE_MAX);
	if (!undo->has_rows && drops.text[0] != '\0')
		return ha_fault(fault, SEE_BEFORE_DROP, "--undo cannot reverse %.900s", drops.text);
	return undo->has_rows ||
		ha_fault(fault, NULL, "this transaction changed no rows; --undo does not reverse DDL or large objects");
}

static bool
write_changes(HaUndo *undo, const HaCatalog *catalog, const char *work, HaFault *fault)
{
	HaScan scan = {.visit = ha_changes_visit, .self = &undo->changes, .until_lsn = undo->changes.until};
	HaLsn from = undo->changes.first_lsn;
	HaPath path = ha_path("%s/changes", work);
	FILE *file;
	bool ok;

	if (mkdir(work, 0700) != 0)
		return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, work);
	file = fopen(path.text, "we");
	ha_changes_begin(&undo->changes, file, false);
	ok = file == NULL ||
		(ha_plan_read(catalog, undo->backup, scan, from, fault) && ha_changes_check(&undo->changes, fault));
	if (file == NULL || ferror(file) + (fclose(file) != 0) > 0)
		return ha_file_fault(fault, HA_FILE_WRITE, path.text);
	return ok;
}

/* Prepared transactions would keep their locks; without their files they count as aborted. */
bool
ha_undo_print(HaUndo *undo, const HaRestore *restore, HaFault *fault)
{
	const HaCatalog *catalog = restore->plan->catalog;
	HaPath drops = ha_drop_tracker_describe(&undo->tracker, NULL, SIZE_MAX);
	HaPath name = ha_path("undo of " HA_LSN_FORMAT " at %" PRId64, HA_LSN_ARGS(undo->position), undo->commit_us);
	HaPath title = ha_path("This file of pg_haops restore --undo " HA_LSN_FORMAT " reverses transaction %u,\n"
						   "which was committed at %s.",
						   HA_LSN_ARGS(undo->position), (unsigned) undo->xid, ha_moment_exact(undo->commit_us).text);
	HaPath warning = ha_path("not reversed: %.3000s\n" SEE_BEFORE_DROP, drops.text);
	HaCell cell = ha_restore_cell(restore);
	HaExport export = {.programs = catalog->repository->programs,
					   .major = catalog->repository->major,
					   .data = restore->data.text,
					   .work = ha_path("%s/" HA_RESTORE_WORK "/export", restore->data.text),
					   .preload = restore->preload,
					   .cell = restore->confined ? &cell : NULL,
					   .direction = HA_ROWS_UNDO,
					   .changes = &undo->changes,
					   .name = name.text,
					   .title = title.text,
					   .warnings = drops.text[0] != '\0' ? warning.text : ""};
	bool ok;

	(void) ha_files_empty(ha_path("%s/pg_twophase", restore->data.text).text, HA_FILE_WARN);
	ok = write_changes(undo, catalog, export.work.text, fault) && ha_export_run(&export, fault) &&
		ha_export_print(&export, stdout, ha_command_teller(), fault);
	if (ok && export.failure.text[0] != '\0')
		ok = ha_fault(fault, NULL, "%s", export.failure.text);
	else if (ok && export.table_count == 0)
		ok = ha_fault(fault, NULL, "this transaction changed no rows that can be put back");
	else if (ok)
		ha_command_say("load the SQL with psql on the leader, as a superuser; it connects to the database itself");
	fault->lasting = false;
	return ok;
}
