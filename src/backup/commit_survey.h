/*
 * commit_survey.h: sums up a long list of commits by author and table.
 *
 * A group is exactly what the options --table, --database, --role and --application select. So each group comes with
 * the options that would undo it.
 */
#ifndef HA_BACKUP_COMMIT_SURVEY_H
#define HA_BACKUP_COMMIT_SURVEY_H

#include "backup/commit_tally.h"

typedef struct HaCommitGroup HaCommitGroup;

/* A survey starts as zeros. */
typedef struct HaCommitSurvey
{
	void *tree;
	HaCommitGroup *newest;
} HaCommitSurvey;

/* Counts a commit for one of its tables. The names of the table must last until the survey is told. */
extern void ha_commit_survey_add(HaCommitSurvey *survey, const HaWalRecord *commit, const HaAuthor *author,
								 const HaTableTally *table);

/* Tells the groups with the most changed rows. `table` is the text of the option --table, or NULL. */
extern void ha_commit_survey_tell(HaCommitSurvey *survey, const char *table, HaTeller teller);

extern void ha_commit_survey_close(HaCommitSurvey *survey);

#endif
