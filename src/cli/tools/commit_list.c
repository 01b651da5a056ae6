/*
 * commit_list.c: see commit_list.h.
 */
#include <inttypes.h>
#include <stdio.h>

#include "backup/commit_survey.h"
#include "backup/drop_search.h"
#include "backup/other_history.h"
#include "cli/command.h"
#include "cli/tools/commit_list.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/typed_time.h"
#include "status/pure/event_catalog.h"

#define COMMIT_FORMAT "%-31s %10s  %-*s %10s  %-*s  "
#define AUTHOR_COLUMNS 20
#define CHANGES_COLUMNS 48
#define DROPS_NAMED 10
#define SEGMENTS_AFTER_UNTIL 2
#define SURVEY_FROM_LINES 20

typedef struct Listing
{
	HaCommitList *list;
	const HaTableName *wanted; /* This is NULL for all tables. */
	uint32_t segment_bytes;
	int64_t from_us;
	int64_t until_us;
	HaLsn until;
	HaLsn late_end; /* Unless this is 0, reading ends here if no commit before until_us comes first. */
	HaDropTracker tracker;
	HaCommitTally tally;
	HaCommitSurvey survey;
	int64_t printed;
	HaCommitMatch doubt;   /* A commit was listed for this reason, although it may not be meant. */
	bool has_unnamed_drop; /* A commit has removed files, and names no table. */
} Listing;

/*
 * Commits are not strictly in the order of their times, and a clock can be set back. So the segment after the first
 * late commit is read, too.
 */
static bool
wants_more(Listing *listing, const HaWalRecord *record)
{
	HaLsn size = listing->segment_bytes;

	if (record->kind == HA_WAL_COMMIT && record->wall_us <= listing->until_us)
		listing->late_end = 0;
	else if (record->kind == HA_WAL_COMMIT && listing->late_end == 0)
		listing->late_end = record->start - record->start % size + SEGMENTS_AFTER_UNTIL * size;
	return record->end < listing->until && (listing->late_end == 0 || record->end < listing->late_end);
}

static HaPath
describe_changes(const Listing *listing, const HaWalRecord *record, const HaCommitTables *tables, HaPath drops)
{
	HaPath rows = ha_commit_tally_describe(&listing->tally, tables, drops.text[0] == '\0');

	if (listing->tally.database_drop != 0)
		return ha_path("DROP DATABASE");
	if (drops.text[0] == '\0' && record->removes_files)
		drops = ha_path("removed files");
	if (drops.text[0] != '\0' && rows.text[0] != '\0')
		return ha_path("%s; %s", drops.text, rows.text);
	return ha_path("%s%s", drops.text, rows.text);
}

static bool
print_line(const Listing *listing, const HaWalRecord *record, const char *changes)
{
	const HaCommitTally *tally = &listing->tally;
	HaLsn position = record->start;
	HaPath author;
	HaText text = ha_text(author.text, sizeof(author.text));

	ha_commit_tally_add_author(&text, &tally->author);
	if (tally->database_drop != 0)
		position = tally->database_drop;
	return printf(COMMIT_FORMAT HA_LSN_FORMAT "\n", ha_moment_exact(record->wall_us).text,
				  HA_ARG_INT(record->ended_xid), ha_command_field_width(author.text, AUTHOR_COLUMNS), author.text,
				  ha_moment_size(tally->bytes).text, ha_command_field_width(changes, CHANGES_COLUMNS), changes,
				  HA_LSN_ARGS(position)) > 0;
}

static bool
list_commit(Listing *listing, const HaWalRecord *record)
{
	HaCommitMatch match = ha_commit_filter_judge(&listing->list->filter, &listing->tally, &listing->tracker);
	HaCommitTables tables;
	HaPath drops;

	listing->has_unnamed_drop |= record->removes_files && listing->tracker.committed_count == 0;
	if (match == HA_MATCH_NO)
		return true;
	drops = ha_drop_tracker_describe(&listing->tracker, listing->wanted, DROPS_NAMED);
	if (listing->list->since[0] == '\0' && drops.text[0] == '\0')
		return true;
	if (match != HA_MATCH_YES)
		listing->doubt = match;
	tables = ha_commit_tally_take_tables(&listing->tally, listing->wanted);

	/* The table that was asked for comes first, and the survey is then about that one alone. */
	for (int i = 0; i < tables.count && drops.text[0] == '\0' && (i == 0 || listing->wanted == NULL); i++)
		ha_commit_survey_add(&listing->survey, record, &listing->tally.author, &tables.table[i]);
	listing->printed++;
	return print_line(listing, record, describe_changes(listing, record, &tables, drops).text);
}

static bool
visit(void *self, const HaWalRecord *record)
{
	Listing *listing = self;

	if (!ha_drop_tracker_read(&listing->tracker, record) || !ha_commit_tally_read(&listing->tally, record))
		return false;
	if (record->kind == HA_WAL_COMMIT && record->wall_us >= listing->from_us && record->wall_us <= listing->until_us &&
		!list_commit(listing, record))
		return false;
	return wants_more(listing, record);
}

static void
tell_other_histories(const HaCatalog *catalog, const Listing *listing)
{
	json_t *rows = ha_other_histories(catalog);
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
	{
		if (ha_json_time(row, "from_time") <= listing->until_us && ha_json_time(row, "to_time") >= listing->from_us)
			ha_command_say("not listed, because a recovery or a failover has abandoned them: %s",
						   ha_other_history_describe(row).text);
	}
	json_decref(rows);
}

[[nodiscard]] static bool
read_period(const HaCommitList *list, int64_t *from_us, int64_t *until_us, HaFault *fault)
{
	int64_t now_us = ha_clock_wall_us();

	if (list->since[0] != '\0' && !ha_typed_time_past(list->since, now_us, from_us, fault))
		return false;
	if (list->until == NULL)
		return true;
	if (list->since[0] == '\0')
		return ha_typed_time_past(list->until, now_us, until_us, fault) &&
			ha_typed_time_include_day(list->until, until_us, fault);
	return ha_typed_time_end(list->until, now_us, *from_us, until_us, fault) &&
		ha_typed_time_include_day(list->until, until_us, fault);
}

static void
tell_period(const HaCatalog *catalog, const Listing *listing, const HaBackup *from)
{
	bool has_time = listing->list->since[0] != '\0';

	if (ha_repository_has_stanza(catalog->repository))
		ha_command_say("only archived commits are listed; run pg_switch_wal() to archive the newest commits");
	if (has_time && listing->from_us < from->ended_us)
		ha_command_say("nothing before %s can be restored, and earlier commits may be missing from this list",
					   ha_moment_text(from->ended_us).text);
	if (listing->from_us > ha_clock_wall_us())
		ha_command_say("%s is in the future", ha_moment_text(listing->from_us).text);
	else if (has_time)
		ha_command_say("listing the commits since %s", ha_moment_text(listing->from_us).text);
	tell_other_histories(catalog, listing);
}

static void
tell_nothing_found(const Listing *listing)
{
	const HaCommitList *list = listing->list;
	const char *nothing = "no commit has changed this table in that time";

	if (list->filter.database != NULL || list->filter.role != NULL || list->filter.application != NULL)
		nothing = "the options select no commit in that time";
	else if (list->filter.table == NULL)
		return;
	else if (list->since[0] == '\0')
		nothing = "no DROP or TRUNCATE of this table was found; specify a time to list changes of its rows, too";
	else if (listing->tally.lacks_ancestry)
		nothing = "no commit names this table in that time";
	if (listing->has_unnamed_drop && list->filter.table != NULL)
		ha_command_say("%s; " HA_DROP_SEARCH_UNNAMED, nothing);
	else
		ha_command_say("%s", nothing);
}

[[nodiscard]] static bool
conclude(Listing *listing, bool is_name, HaFault *fault)
{
	HaCommitFilter *filter = &listing->list->filter;

	(void) fflush(stdout); /* The remarks follow the list on a terminal and in a pipe. */
	if (listing->printed == 0 && filter->similar.text[0] != '\0')
		return ha_drop_search_refuse_similar(filter->similar.text, fault);
	if (!is_name)
		return ha_drop_search_parse_name(filter->table, &filter->name, fault);
	if (listing->printed == 0)
		tell_nothing_found(listing);
	if (listing->printed >= SURVEY_FROM_LINES)
		ha_commit_survey_tell(&listing->survey, filter->table, ha_command_teller());
	if (listing->doubt != HA_MATCH_YES)
		ha_command_say("some listed commits may not be meant: %s", ha_commit_filter_doubt(listing->doubt));
	if (filter->table != NULL && listing->list->since[0] != '\0' && listing->tally.lacks_ancestry)
		ha_command_say(HA_COMMIT_FILTER_NO_ANCESTRY "; if it has any, list the commits without --table");
	return true;
}

bool
ha_commit_list_print(HaCommitList *list, const HaCatalog *catalog, HaFault *fault)
{
	HaLsn size = catalog->repository->segment_bytes;
	Listing listing = {.list = list, .segment_bytes = size, .until_us = INT64_MAX, .doubt = HA_MATCH_YES};
	HaScan scan = {.visit = visit, .self = &listing};
	const HaBackup *from = NULL;
	bool is_name = true;
	bool ok;

	if (list->filter.table != NULL)
	{
		is_name = ha_drop_search_parse_name(list->filter.table, &list->filter.name, HA_FAULT_IGNORED);
		listing.wanted = &list->filter.name;
	}
	if (!read_period(list, &listing.from_us, &listing.until_us, fault))
		return false;
	for (int i = 0; i < catalog->count; i++)
	{
		if (ha_backup_is_usable(&catalog->backup[i]) &&
			(from == NULL || catalog->backup[i].ended_us <= listing.from_us))
			from = &catalog->backup[i];
	}
	if (from == NULL)
		return ha_fault(fault, NULL, "there is no usable backup");
	if (listing.until_us < listing.from_us)
		return ha_fault(fault, NULL, "--until is before --commits");
	tell_period(catalog, &listing, from);
	listing.until = ha_plan_horizon(catalog, from->end_lsn, listing.until_us);
	scan.until_lsn = listing.until;
	scan.until_us = listing.until_us;
	printf(COMMIT_FORMAT "%s\n", "committed", "xid", AUTHOR_COLUMNS, "role/application", "WAL", CHANGES_COLUMNS,
		   "changes", "position");
	ok = ha_plan_read(catalog, from, scan, from->start_lsn - from->start_lsn % size, fault) &&
		conclude(&listing, is_name, fault);
	ha_commit_survey_close(&listing.survey);
	ok = ha_drop_tracker_close(&listing.tracker, fault) && ok;
	return ha_commit_tally_close(&listing.tally, fault) && ok;
}
