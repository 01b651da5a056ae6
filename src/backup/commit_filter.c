/*
 * commit_filter.c: see commit_filter.h.
 */
#include "backup/commit_filter.h"
#include "backup/drop_search.h"

static bool
accepts(const char *wanted, const char *name)
{
	return wanted == NULL || strcmp(wanted, name) == 0;
}

static bool
find_table(HaCommitFilter *filter, const HaCommitTally *tally, const HaDropTracker *tracker)
{
	for (size_t i = 0; i < tracker->committed_count; i++)
	{
		const HaTableDrop *drop = ha_drop_tracker_committed(tracker, i);

		if (!ha_table_name_matches(&filter->name, &drop->name))
			continue;
		filter->found = drop->name;
		filter->found_in = drop->database;
		return true;
	}
	return ha_commit_tally_find(tally, &filter->name, &filter->found_in, &filter->found);
}

static HaCommitMatch
judge_place(HaCommitFilter *filter, const HaCommitTally *tally, const HaDropTracker *tracker)
{
	if (filter->table == NULL && filter->database == NULL)
		return HA_MATCH_YES;
	filter->found_in = ha_commit_tally_database(tally);
	if (filter->table != NULL && !find_table(filter, tally, tracker))
	{
		filter->found_in = NULL;
		ha_drop_search_note_similar(tracker, filter->table, &filter->similar);
		ha_commit_tally_note_similar(tally, filter->table, &filter->similar);
	}
	if (filter->found_in != NULL && accepts(filter->database, filter->found_in))
		return HA_MATCH_YES;
	if (ha_commit_tally_is_unnamed(tally))
		return HA_MATCH_UNKNOWN_TABLE;
	return HA_MATCH_NO;
}

HaCommitMatch
ha_commit_filter_judge(HaCommitFilter *filter, const HaCommitTally *tally, const HaDropTracker *tracker)
{
	const HaAuthor *author = &tally->author;
	HaCommitMatch place = judge_place(filter, tally, tracker);

	if (place == HA_MATCH_NO || (filter->role == NULL && filter->application == NULL))
		return place;
	if (author->role[0] == '\0' && (ha_commit_tally_has_rows(tally) || tracker->committed_count > 0))
		return HA_MATCH_UNKNOWN_AUTHOR;
	if (author->role[0] != '\0' && accepts(filter->role, author->role) &&
		accepts(filter->application, author->application))
		return place;
	return HA_MATCH_NO;
}

const char *
ha_commit_filter_doubt(HaCommitMatch match)
{
	if (match == HA_MATCH_UNKNOWN_AUTHOR)
		return "WAL written before pg_haops 1.4 names no role or application";
	return "WAL written before pg_haops 1.3, or with track_counts off, names no tables";
}
