/*
 * undo.c: see undo.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "backup/drop_search.h"
#include "backup/undo.h"
#include "common/files.h"
#include "common/moment.h"
#include "rows/export.h"
#include "status/command_output.h"

#define NEEDS_BYTES_MAX ((size_t) 64 << 20)
#define SEE_COMMITS "take the position from the last column of pg_haops backups --commits TIME"

/* One reading of the WAL, from the start of a backup to the end of the range. */
typedef struct Search
{
	HaUndo *undo;
	HaDropTracker tracker;
	HaCommitTally tally;
	bool has_next_xid;
	uint32_t next_xid; /* The reading has all of each transaction from this xid on. */
	bool is_whole;
	bool has_first;
	bool has_last;
	bool has_rows;
	bool has_updates;
	uint64_t change_count;
	HaPath table;	 /* This has the options that select exactly the table of the first commit. */
	HaFault refusal; /* This counts only if the reading is whole. */
} Search;

typedef struct Reading
{
	HaUndo *undo;
	const HaCatalog *catalog;
} Reading;

bool
ha_undo_parse_range(HaUndo *undo, const char *text)
{
	const char *dots = strstr(text, "..");

	if (dots == NULL)
		return ha_pgdata_lsn(text, &undo->first) && ha_pgdata_lsn(text, &undo->last);
	return ha_pgdata_lsn(ha_path("%.*s", (int) (dots - text), text).text, &undo->first) &&
		ha_pgdata_lsn(dots + strlen(".."), &undo->last);
}

/* Tables of one name in several schemas or databases are rarely all meant. */
static bool
check_one_table(Search *search)
{
	const HaCommitFilter *filter = &search->undo->filter;
	HaPath table = {""};

	if (filter->table == NULL)
		return true;
	ha_drop_search_add_candidate(&table, filter->found_in, &filter->found);
	if (search->table.text[0] == '\0')
		search->table = table;
	return strcmp(search->table.text, table.text) == 0 ||
		ha_fault(&search->refusal, ha_path("specify %s, or %s", search->table.text, table.text).text,
				 "these commits have changed more than one table of this name");
}

static bool
check_commit(Search *search, const HaWalRecord *record, HaCommitMatch match)
{
	HaPath drops = ha_drop_tracker_describe(&search->tracker, NULL, SIZE_MAX);

	if (match != HA_MATCH_YES)
		return ha_fault(&search->refusal, "undo a range that has only wrong commits, and select none of them",
						"cannot tell whether the commit at " HA_LSN_FORMAT " is meant: %s", HA_LSN_ARGS(record->start),
						ha_commit_filter_doubt(match));
	if (drops.text[0] != '\0')
		return ha_fault(
			&search->refusal,
			ha_path("to get a dropped or truncated table back, use restore --table TABLE --before-drop; "
					"for anything else, also the chunks of a hypertable, get the whole server as it was with "
					"--to " HA_LSN_FORMAT " --data DIR",
					HA_LSN_ARGS(record->start))
				.text,
			"--undo cannot reverse %.800s, in the commit at " HA_LSN_FORMAT, drops.text, HA_LSN_ARGS(record->start));
	return check_one_table(search);
}

static void
want_file(void *subset, uint32_t number)
{
	ha_subset_want(subset, number);
}

/* The part of a transaction that lies before the reading may have changed the table that is asked for. */
static bool
take_commit(Search *search, const HaWalRecord *record)
{
	HaUndo *undo = search->undo;
	const HaCommitTally *tally = &search->tally;
	HaCommitMatch match = ha_commit_filter_judge(&undo->filter, tally, &search->tracker);

	search->has_first |= record->start == undo->first;
	search->has_last |= record->start == undo->last;
	if (match != HA_MATCH_NO || undo->filter.table != NULL || undo->filter.database != NULL)
		search->is_whole = search->has_next_xid && ha_changes_began_after(record->ended_xid, search->next_xid);
	if (!search->is_whole)
		return false;
	if (match == HA_MATCH_NO)
		return true;
	if (!check_commit(search, record, match))
		return false;
	if (tally->change_count == 0)
		return true;
	ha_changes_add_commit(&undo->changes, record);
	ha_commit_tally_list_files(tally, want_file, undo->subset);
	if (undo->first_change == 0 || tally->first_lsn < undo->first_change)
		undo->first_change = tally->first_lsn;
	search->change_count += tally->change_count;
	search->has_rows |= ha_commit_tally_has_rows(tally);
	search->has_updates |= ha_commit_tally_has_updates(tally);
	return ha_changes_check_size(&undo->changes, search->change_count, &search->refusal);
}

static bool
visit(void *self, const HaWalRecord *record)
{
	Search *search = self;
	const HaUndo *undo = search->undo;

	if (record->start > undo->last || !ha_drop_tracker_read(&search->tracker, record) ||
		!ha_commit_tally_read(&search->tally, record))
		return false;
	if (record->kind == HA_WAL_RUNNING && !search->has_next_xid)
	{
		search->has_next_xid = true;
		search->next_xid = record->next_xid;
	}
	if (record->kind == HA_WAL_COMMIT && record->start >= undo->first && !take_commit(search, record))
		return false;
	return record->start < undo->last;
}

static bool
search_from(Search *search, HaUndo *undo, const HaCatalog *catalog, HaFault *fault)
{
	HaScan scan = {.visit = visit, .self = search, .until_lsn = undo->last + 1};
	bool ok;

	*search = (Search){.undo = undo, .is_whole = true};
	ha_changes_free(&undo->changes);
	undo->first_change = 0;
	ok = ha_plan_read(catalog, undo->backup, scan, undo->backup->start_lsn, fault);
	if (ok && search->is_whole && undo->filter.table != NULL && search->tally.lacks_ancestry)
		ha_command_say("warning: " HA_COMMIT_FILTER_NO_ANCESTRY);
	ok = ha_drop_tracker_close(&search->tracker, fault) && ok;
	return ha_commit_tally_close(&search->tally, fault) && ok;
}

/* A transaction may have begun before the backup that its commit follows, so older ones are tried in turn. */
static bool
search_backups(Search *search, HaUndo *undo, const HaCatalog *catalog, HaFault *fault)
{
	for (int i = catalog->count; i-- > 0;)
	{
		if (!ha_backup_is_usable(&catalog->backup[i]) || catalog->backup[i].end_lsn > undo->first)
			continue;
		undo->backup = &catalog->backup[i];
		if (!search_from(search, undo, catalog, fault))
			return false;
		if (search->is_whole)
			return true;
	}
	if (undo->backup == NULL)
		return ha_fault(fault, "run pg_haops backups to see what can be restored",
						"no usable backup ended before " HA_LSN_FORMAT, HA_LSN_ARGS(undo->first));
	return ha_fault(fault, "use restore --table TABLE --to POSITION to get the earlier rows of each table",
					"a transaction began before the oldest backup, so some of its changes may be unknown");
}

static bool
check_found(const Search *search, HaFault *fault)
{
	const HaUndo *undo = search->undo;
	const HaCommitFilter *filter = &undo->filter;
	bool selects = filter->table != NULL || filter->database != NULL || filter->role != NULL ||
		filter->application != NULL;

	if (search->refusal.text[0] != '\0')
		return ha_fault(fault, search->refusal.hint, "%s", search->refusal.text);
	if (!search->has_first)
		return ha_fault(fault, SEE_COMMITS, "the repository has no commit at " HA_LSN_FORMAT, HA_LSN_ARGS(undo->first));
	if (!search->has_last)
		return ha_fault(fault, SEE_COMMITS, "the repository has no commit at " HA_LSN_FORMAT, HA_LSN_ARGS(undo->last));
	if (undo->changes.commit_count == 0 && filter->similar.text[0] != '\0')
		return ha_drop_search_refuse_similar(filter->similar.text, fault);
	if (undo->changes.commit_count == 0 && selects)
		return ha_fault(fault, "pg_haops backups --commits TIME shows the tables, role and application of each commit",
						"the options select none of these commits");
	if (!search->has_rows && !search->has_updates)
		return ha_fault(fault, NULL, "no rows were changed there; --undo does not reverse DDL or large objects");
	return true;
}

static HaPath
describe_commits(const HaChanges *changes)
{
	const HaCommit *first = &changes->commit[0];
	const HaCommit *last = &changes->commit[changes->commit_count - 1];

	if (first == last)
		return ha_path("transaction %u, committed at %s", (unsigned) first->xid, ha_moment_exact(first->wall_us).text);
	return ha_path("%u transactions, committed from %s to %s", (unsigned) changes->commit_count,
				   ha_moment_exact(first->wall_us).text, ha_moment_exact(last->wall_us).text);
}

bool
ha_undo_find(HaUndo *undo, const HaCatalog *catalog, HaFault *fault)
{
	static Search search;

	if (undo->filter.table != NULL && !ha_drop_search_parse_name(undo->filter.table, &undo->filter.name, fault))
		return false;
	if (!search_backups(&search, undo, catalog, fault) || !check_found(&search, fault))
		return false;
	ha_command_say("found %s", describe_commits(&undo->changes).text);
	undo->target_lsn = undo->changes.commit[undo->changes.commit_count - 1].position;
	if (undo->changes.commit_count > 1)
		undo->replays_from = undo->backup->start_lsn;
	return true;
}

static bool
read_changes(void *self, HaFault *fault)
{
	const Reading *reading = self;
	HaUndo *undo = reading->undo;
	HaScan scan = {.visit = ha_changes_visit, .self = &undo->changes, .until_lsn = undo->changes.until};

	return ha_plan_read(reading->catalog, undo->backup, scan, undo->first_change, fault);
}

/* The name depends on the commits, and not on the options that have selected them. */
static HaPath
name_of(const HaChanges *changes)
{
	const HaCommit *first = &changes->commit[0];
	const HaCommit *last = &changes->commit[changes->commit_count - 1];

	if (first == last)
		return ha_path("undo of " HA_LSN_FORMAT " at %" PRId64, HA_LSN_ARGS(first->position), first->wall_us);
	return ha_path("undo of %u commits in " HA_LSN_FORMAT ".." HA_LSN_FORMAT " at %" PRId64,
				   (unsigned) changes->commit_count, HA_LSN_ARGS(first->position), HA_LSN_ARGS(last->position),
				   first->wall_us);
}

/* The holes are gone, so an export that has finished has read none of them. */
static void
judge_subset(HaSubset *subset, const HaExport *export)
{
	glob_t lists = {0};

	subset->is_enough = ha_export_is_finished(export);
	(void) ha_files_glob(export->work.text, "*.needs", 0, &lists);
	for (size_t i = 0; !subset->is_enough && i < lists.gl_pathc; i++)
	{
		char *numbers = ha_files_read(lists.gl_pathv[i], NEEDS_BYTES_MAX, NULL);

		if (numbers != NULL)
			ha_subset_want_lines(subset, numbers);
		free(numbers);
	}
	globfree(&lists);
}

static bool
export_and_print(HaUndo *undo, HaExport *export, const HaCatalog *catalog, HaFault *fault)
{
	if (mkdir(export->work.text, 0700) != 0)
		return ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, export->work.text);
	if (!ha_changes_write(&undo->changes, export->work.text, read_changes, &(Reading){undo, catalog}, fault) ||
		!ha_export_run(export, fault))
		return false;
	judge_subset(undo->subset, export);
	if (!ha_export_check_undo(export, fault) || !ha_export_print(export, stdout, ha_command_teller(), fault))
		return false;
	if (export->table_count == 0)
		return ha_fault(fault, NULL, "no rows were changed there that can be put back");
	ha_command_say("load the SQL with psql on the leader, as a superuser; to try it first, add -v dry_run=on");
	return true;
}

/* Prepared transactions would keep their locks; without their files they count as aborted. */
bool
ha_undo_print(HaUndo *undo, const HaRestore *restore, HaFault *fault)
{
	const HaCatalog *catalog = restore->plan->catalog;
	HaPath name = name_of(&undo->changes);
	HaPath title = ha_path("This file of pg_haops restore --undo reverses\n%s.", describe_commits(&undo->changes).text);
	HaCell cell = ha_restore_cell(restore);
	HaExport export = {.programs = catalog->repository->programs,
					   .major = catalog->repository->major,
					   .data = restore->data.text,
					   .work = ha_path("%s/" HA_RESTORE_WORK "/export", restore->data.text),
					   .wal = ha_path("%s/" HA_RESTORE_WORK, restore->data.text),
					   .replayed = restore->reached_lsn,
					   .preload = restore->preload,
					   .cell = restore->confined ? &cell : NULL,
					   .direction = HA_ROWS_UNDO,
					   .changes = &undo->changes,
					   .name = name.text,
					   .title = title.text};
	bool ok;

	(void) ha_files_empty(ha_path("%s/pg_twophase", restore->data.text).text, HA_FILE_WARN);
	ok = ha_restore_remove_holes(restore, fault) && export_and_print(undo, &export, catalog, fault);
	fault->lasting = false;
	return ok;
}
