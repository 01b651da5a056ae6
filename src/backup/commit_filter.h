/*
 * commit_filter.h: selects commits by table, database, role and application.
 *
 * The list of commits and the undo share this, so that the same options select the same commits in both. Older WAL
 * does not tell everything, and the answer is then neither yes nor no.
 */
#ifndef HA_BACKUP_COMMIT_FILTER_H
#define HA_BACKUP_COMMIT_FILTER_H

#include "backup/commit_tally.h"
#include "backup/drop_tracker.h"

#define HA_COMMIT_FILTER_NO_ANCESTRY \
	"WAL written by pg_haops 1.3 does not tell which tables inherit from this one, or are its chunks"

typedef struct HaCommitFilter
{
	/* The command line gives these, and NULL selects all. */
	const char *table;
	const char *database;
	const char *role;
	const char *application;

	HaTableName name;	  /* The caller parses the table into this. */
	HaTableName found;	  /* This is the table of the last commit that has matched. */
	const char *found_in; /* This is its database. */
	HaPath similar;		  /* This lists the tables that nearly have the name; see ha_drop_search_add_candidate(). */
} HaCommitFilter;

typedef enum HaCommitMatch
{
	HA_MATCH_NO,
	HA_MATCH_YES,
	HA_MATCH_UNKNOWN_TABLE,
	HA_MATCH_UNKNOWN_AUTHOR
} HaCommitMatch;

/* Judges the commit that the tally and the tracker have read last. */
extern HaCommitMatch
ha_commit_filter_judge(HaCommitFilter *filter, const HaCommitTally *tally, const HaDropTracker *tracker);

/* Says why the WAL gives no answer. */
extern const char *ha_commit_filter_doubt(HaCommitMatch match);

#endif
