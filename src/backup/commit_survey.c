/*
 * commit_survey.c: see commit_survey.h.
 */
#include <inttypes.h>
#include <search.h>
#include <stdlib.h>

#include "backup/commit_survey.h"
#include "common/moment.h"

#define GROUPS_TOLD 8

/* An undo refuses the tables of an extension, so ours are not suggested. */
#define OWN_SCHEMA "haops_internal"

struct HaCommitGroup
{
	HaAuthor author;
	HaTableTally table;
	int64_t commit_count;
	HaLsn first;
	HaLsn last;
	int64_t first_us;
	int64_t last_us;
	bool is_told;
	HaCommitGroup *older;
};

static int
compare_groups(const void *one, const void *other)
{
	const HaCommitGroup *left = one;
	const HaCommitGroup *right = other;
	const char *const pairs[][2] = {{left->table.name->table, right->table.name->table},
									{left->table.name->schema, right->table.name->schema},
									{left->table.database, right->table.database},
									{left->author.role, right->author.role},
									{left->author.application, right->author.application}};
	int order = 0;

	for (size_t i = 0; order == 0 && i < sizeof(pairs) / sizeof(pairs[0]); i++)
		order = strcmp(pairs[i][0], pairs[i][1]);
	return order;
}

/* Returns NULL if there is no memory. The survey is only an aid, so it then lacks this group. */
static HaCommitGroup *
enter(HaCommitSurvey *survey, const HaCommitGroup *key)
{
	HaCommitGroup **found = tfind(key, &survey->tree, compare_groups);
	HaCommitGroup *group;

	if (found != NULL)
		return *found;
	group = malloc(sizeof(*group));
	if (group == NULL)
		return NULL;
	*group = *key;
	if (tsearch(group, &survey->tree, compare_groups) == NULL)
	{
		free(group);
		return NULL;
	}
	group->table.rows = (HaRowTally){0};
	group->older = survey->newest;
	survey->newest = group;
	return group;
}

void
ha_commit_survey_add(HaCommitSurvey *survey, const HaWalRecord *commit, const HaAuthor *author,
					 const HaTableTally *table)
{
	HaCommitGroup key = {*author, *table, .first = commit->start, .first_us = commit->wall_us};
	HaCommitGroup *group;

	if (table->name == NULL || strcmp(table->name->schema, OWN_SCHEMA) == 0 || (group = enter(survey, &key)) == NULL)
		return;
	group->commit_count++;
	group->last = commit->start;
	group->last_us = commit->wall_us;
	group->table.rows.inserted += table->rows.inserted;
	group->table.rows.updated += table->rows.updated;
	group->table.rows.deleted += table->rows.deleted;
}

static int64_t
size_of(const HaCommitGroup *group)
{
	return group->table.rows.inserted + group->table.rows.updated + group->table.rows.deleted;
}

static HaCommitGroup *
find_largest(const HaCommitSurvey *survey)
{
	HaCommitGroup *largest = NULL;

	for (HaCommitGroup *group = survey->newest; group != NULL; group = group->older)
	{
		if (!group->is_told && (largest == NULL || size_of(group) >= size_of(largest)))
			largest = group;
	}
	return largest;
}

static HaPath
describe(const HaCommitGroup *group)
{
	HaPath line;
	HaText text = ha_text(line.text, sizeof(line.text));

	ha_commit_tally_add_table(&text, &group->table);
	ha_text_add(&text, " by ");
	ha_commit_tally_add_author(&text, &group->author);
	if (group->commit_count == 1)
		ha_text_format(&text, " in one commit at %s", ha_moment_text(group->first_us).text);
	else
		ha_text_format(&text, " in %" PRId64 " commits from %s to %s", group->commit_count,
					   ha_moment_text(group->first_us).text, ha_moment_text(group->last_us).text);
	return line;
}

static HaPath
options_of(const HaCommitGroup *group, const char *table)
{
	HaPath name;
	HaText text = ha_text(name.text, sizeof(name.text));
	HaPath options;

	if (group->commit_count == 1)
		return ha_path("    --undo " HA_LSN_FORMAT, HA_LSN_ARGS(group->first));
	ha_table_name_add(&text, group->table.name);
	if (table == NULL)
		table = name.text;
	options = ha_path("    --undo " HA_LSN_FORMAT ".." HA_LSN_FORMAT " --database %s --table %s",
					  HA_LSN_ARGS(group->first), HA_LSN_ARGS(group->last), ha_path_quoted(group->table.database).text,
					  ha_path_quoted(table).text);
	if (group->author.role[0] == '\0')
		return options;
	return ha_path("%s --role %s --application %s", options.text, ha_path_quoted(group->author.role).text,
				   ha_path_quoted(group->author.application).text);
}

void
ha_commit_survey_tell(HaCommitSurvey *survey, const char *table, HaTeller teller)
{
	HaCommitGroup *group;

	if (survey->newest != NULL)
		teller.tell(teller.self, "most rows were changed by these; pg_haops restore takes the options below each:");
	for (int i = 0; i < GROUPS_TOLD && (group = find_largest(survey)) != NULL; i++)
	{
		group->is_told = true;
		teller.tell(teller.self, describe(group).text);
		teller.tell(teller.self, options_of(group, table).text);
	}
}

void
ha_commit_survey_close(HaCommitSurvey *survey)
{
	tdestroy(survey->tree, free);
	*survey = (HaCommitSurvey){0};
}
