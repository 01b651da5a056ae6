/*
 * summary.c: see summary.h.
 */
#include "runtime/server/compat.h"

#include "rows/server/summary.h"

#include "commands/dbcommands.h"
#include "mb/pg_wchar.h"
#include "runtime/server/encoding.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define NAME_SIZE 1100
#define OBSTACLES_NOTED 3

static HaRowsSummary summary;
static HaText lines = {summary.tables, sizeof(summary.tables)};
static HaText notes = {summary.notes, sizeof(summary.notes)};
static HaText brief = {summary.brief, sizeof(summary.brief)};

void
ha_summary_add_name(HaText *text, const char *name)
{
	char utf8[HA_CONVERTED_NAME_SIZE];
	int bytes = ha_encoding_copy_name(name, utf8);

	ha_text_add_foreign(text, utf8, bytes - 1);
}

char *
ha_summary_name_of(Oid table)
{
	HaText text = ha_text(palloc(NAME_SIZE), NAME_SIZE);

	ha_summary_add_name(&text, quote_identifier(get_namespace_name(get_rel_namespace(table))));
	ha_text_add(&text, ".");
	ha_summary_add_name(&text, quote_identifier(get_rel_name(table)));
	return text.bytes;
}

void
ha_summary_note(const char *subject, const char *what)
{
	char *line = psprintf("%s%s\n", subject, what);

	if (strstr(summary.notes, line) == NULL)
		ha_text_add(&notes, line);
	pfree(line);
}

uint32
ha_summary_next_section(void)
{
	return summary.table_count + 1;
}

void
ha_summary_add_rows(Oid table, HaRowCounts counts)
{
	static const char *const words[][2] = {{"inserted", "INSERT"}, {"updated", "UPDATE"}, {"deleted", "DELETE"}};
	const uint32 count[] = {counts.inserted, counts.updated, counts.deleted};
	const char *name = ha_summary_name_of(table);
	const char *separator = ": ";

	if (summary.table_count++ > 0)
		ha_text_add(&brief, "; ");
	ha_text_add(&brief, name);
	ha_text_add(&lines, name);
	for (size_t i = 0; i < lengthof(count); i++)
	{
		if (count[i] == 0)
			continue;
		ha_text_format(&lines, "%s%u %s", separator, count[i], words[i][0]);
		ha_text_format(&brief, "%s%s %u", separator, words[i][1], count[i]);
		separator = ", ";
	}
	ha_text_add(&lines, "\n");
}

void
ha_summary_add_columns(Oid table, const char *columns, uint64 row_count)
{
	summary.table_count++;
	ha_text_add(&lines,
				psprintf("%s: dropped %s; rows with values: " UINT64_FORMAT "\n", ha_summary_name_of(table), columns,
						 row_count));
}

static void
add_obstacles(const HaWork *work)
{
	uint32 count = 0;

	for (uint32 commit = 1; commit <= work->commit_count; commit++)
	{
		const HaCommitState *state = ha_work_state(work, commit);

		if (state->obstacle == HA_OBSTACLE_NONE)
			continue;
		if (count++ == 0)
		{
			HaText reason = ha_text(summary.reason, sizeof(summary.reason));

			summary.hindered_commit = commit;
			summary.obstacle = state->obstacle;
			ha_text_add(&reason, state->reason);
		}
		if (count <= OBSTACLES_NOTED)
			ha_summary_note(psprintf("transaction %u is only listed: ", work->commit[commit - 1].xid), state->reason);
	}
	if (count > OBSTACLES_NOTED)
		ha_summary_note(psprintf("%u transactions in all are only listed", count), " for such reasons");
}

const HaRowsSummary *
ha_summary_finish(const HaWork *work)
{
	strlcpy(summary.database, get_database_name(MyDatabaseId), sizeof(summary.database));
	strlcpy(summary.encoding, GetDatabaseEncodingName(), sizeof(summary.encoding));
	if (lines.cut)
		ha_summary_note(psprintf("the list is cut short; %u tables have changed rows", summary.table_count), "");
	add_obstacles(work);
	return &summary;
}
