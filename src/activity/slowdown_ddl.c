/*
 * slowdown_ddl.c: finds the DDL that came before a change, and has touched one of its tables; see slowdown.h.
 *
 * Tables are matched by their OIDs, and the text of the DDL is only shown.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "activity/slowdown_parts.h"

#define TABLE_DDL_MS HA_HOUR_MS		  /* A plan can be recorded so long after the DDL that has changed it. */
#define SETTING_MS (9 * HA_MINUTE_MS) /* A setting takes effect only as sessions connect again. */
#define RECENT_MS (3 * HA_MINUTE_MS)
#define RECORDING_MS HA_MINUTE_MS

/* A higher rank is likelier to be the cause. A migration often ends with ANALYZE. */
typedef enum Rank
{
	RANK_NONE,
	RANK_SETTING,
	RANK_OLD_ANALYZE,
	RANK_OLD_INDEX,
	RANK_OLD_DEFINITION,
	RANK_RECENT_ANALYZE,
	RANK_RECENT_INDEX,
	RANK_RECENT_DEFINITION
} Rank;

static bool
share_a_table(const char *oids, const char *others)
{
	char *rest;

	for (unsigned long oid; (oid = strtoul(oids, &rest, 10)) != 0; oids = rest)
	{
		if (ha_activity_has_oid(others, oid))
			return true;
	}
	return false;
}

static Rank
rank_of(const HaActivityRow *ddl, int64_t age_ms, const char *database, const char *tables)
{
	bool is_analyze = strcmp(ddl->label[HA_DDL_SCOPE], HA_DDL_OF_STATISTICS) == 0;
	bool is_index = strcmp(ddl->label[HA_DDL_SCOPE], HA_DDL_OF_NEW_INDEX) == 0;
	bool is_of_all = is_analyze && ddl->label[HA_DDL_TABLE_OIDS][0] == '\0';

	if (strcmp(ddl->label[HA_DDL_SCOPE], HA_DDL_OF_SETTINGS) == 0 && age_ms < SETTING_MS)
		return RANK_SETTING;
	if (strcmp(ddl->label[HA_LABEL_DATABASE], database) != 0 ||
		!(is_of_all || share_a_table(ddl->label[HA_DDL_TABLE_OIDS], tables)))
		return RANK_NONE;
	if (age_ms < RECENT_MS && is_analyze)
		return RANK_RECENT_ANALYZE;
	if (age_ms < RECENT_MS && is_index)
		return RANK_RECENT_INDEX;
	if (age_ms < RECENT_MS)
		return RANK_RECENT_DEFINITION;
	if (is_analyze)
		return RANK_OLD_ANALYZE;
	if (is_index)
		return RANK_OLD_INDEX;
	return RANK_OLD_DEFINITION;
}

static bool
works_through_plans(Rank rank)
{
	return rank != RANK_OLD_DEFINITION && rank != RANK_RECENT_DEFINITION;
}

HaDdl
ha_choose_ddl(HaSearch *search, int64_t from_ms, int64_t to_ms, const char *database, const char *tables,
			  bool of_planning)
{
	HaActivityQuery query = {.kind = HA_ACTIVITY_DDL,
							 .from_ms = MAX(from_ms, to_ms - TABLE_DDL_MS),
							 .to_ms = to_ms + RECORDING_MS};
	HaRows rows = ha_search_read(search, query,
								 HA_KEEP(HA_LABEL_DATABASE) | HA_KEEP(HA_DDL_SCOPE) | HA_KEEP(HA_DDL_TABLE_OIDS),
								 HA_ERROR_LAST_MS);
	Rank best = RANK_NONE;
	HaDdl ddl = {0};

	for (uint32_t i = 0; i < rows.count; i++)
	{
		HaActivityRow row = ha_activity_table_row(rows.table, i);
		int64_t ran_ms = row.value[HA_ERROR_LAST_MS];
		Rank rank;

		if (ran_ms > to_ms)
			ran_ms = row.value[HA_ERROR_FIRST_MS];
		if (row.id == 0 || ran_ms <= query.from_ms || ran_ms > to_ms)
			continue;
		rank = rank_of(&row, to_ms - ran_ms, database, tables);
		if (rank == RANK_NONE || (works_through_plans(rank) && !of_planning))
			continue;
		if (rank > best || (rank == best && ran_ms > ddl.at_ms))
		{
			ddl = (HaDdl){row.id, ran_ms, rank != RANK_SETTING};
			best = rank;
		}
	}
	return ddl;
}

bool
ha_likeliest_ddl(const HaActivityQuery *period, const char *database, const char *tables, HaDdl *ddl, HaFault *fault)
{
	HaSearch search = {*period, .fault = fault};
	HaActivityQuery of_text = {period->directory, .ids = &ddl->id, .id_count = 1};
	HaActivityTable *texts;
	const char *text;
	HaText copy;

	*ddl = ha_choose_ddl(&search, period->from_ms, period->to_ms, database, tables, true);
	if (!ha_search_end(&search) || ddl->id == 0)
		return !search.failed;
	of_text.from_ms = ddl->at_ms - RECORDING_MS;
	of_text.to_ms = ddl->at_ms + RECORDING_MS;
	texts = ha_activity_texts(&of_text, fault);
	if (texts == NULL)
		return false;
	text = ha_activity_text(texts, ddl->id);
	copy = ha_text(ddl->text, sizeof(ddl->text));
	if (text != NULL)
		ha_text_add(&copy, text);
	else
		ddl->id = 0;
	ha_activity_table_free(texts);
	return true;
}
