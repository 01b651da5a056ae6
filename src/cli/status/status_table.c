/*
 * status_table.c: the head and the members of `pg_haops status`; see status_view.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/status/status_view.h"
#include "setup/price.h"
#include "status/pure/glossary.h"

#define CELL_SIZE 96

typedef enum Column
{
	MEMBER,
	ROLE,
	STATE,
	TIMELINE,
	LSN,
	LAG,
	REPLAY,
	SYNC,
	PRIORITY,
	TAGS,
	SEEN,
	ADDRESS,
	PEER,
	COLUMNS
} Column;

static const struct
{
	const char *title[HA_LANGUAGE_COUNT];
	bool right; /* aligned so */
	bool wide;	/* only with --wide */
} columns[COLUMNS] = {{{"member", "成员"}, false, false},	 {{"role", "角色"}, false, false},
					  {{"state", "状态"}, false, false},	 {{"timeline", "时间线"}, true, true},
					  {{"lsn", "LSN"}, false, true},		 {{"lag", "延迟"}, true, false},
					  {{"replay", "回放延迟"}, true, false}, {{"sync", "同步"}, false, false},
					  {{"priority", "优先级"}, true, true},	 {{"tags", "标签"}, false, true},
					  {{"seen", "上次应答"}, true, false},	 {{"address", "地址"}, false, false},
					  {{"peer", "peer 地址"}, false, true}};

const char *
ha_status_colour(HaStatusColour colour)
{
	static const char *const code[] = {"\033[0m", "\033[32m", "\033[1;31m"};
	const char *terminal = getenv("TERM");

	return isatty(STDOUT_FILENO) && getenv("NO_COLOR") == NULL && terminal != NULL && strcmp(terminal, "dumb") != 0 ?
		code[colour] :
		"";
}

void
ha_status_bytes_text(int64_t bytes, char text[32])
{
	if (bytes < 0)
		snprintf(text, 32, "-");
	else if (bytes < 10 * 1024)
		snprintf(text, 32, "%" PRId64 " B", bytes);
	else if (bytes < INT64_C(10) * 1024 * 1024)
		snprintf(text, 32, "%" PRId64 " kB", bytes / 1024);
	else
		snprintf(text, 32, "%" PRId64 " MB", bytes / (1024 * 1024));
}

static void
ms_text(int64_t ms, char text[32])
{
	if (ms < 0)
		snprintf(text, 32, "-");
	else if (ms < 10000)
		snprintf(text, 32, "%" PRId64 " ms", ms);
	else
		snprintf(text, 32, "%" PRId64 " s", ms / 1000);
}

static HaTranslated
leader_text(const HaStatusView *view)
{
	const HaConfig *config = &view->told.config;
	const char *leader = ha_members_name(&view->told, view->told.leader);
	char lease[32];

	ms_text(view->told.lease_left_us / HA_US_PER_MS, lease);
	if (!view->has_leader && view->versions.incompatible != 0)
		return ha_command_text("INCOMPATIBLE VERSIONS, the leader is unknown");
	if (view->diagnosis.summary.code == HA_PROBLEM_CUT_OFF)
		return ha_command_text("%s leads, but is NOT REACHABLE from here",
							   ha_members_name(&view->told, config->leader));
	if (!view->has_leader && config->paused)
		return ha_command_text("NO LEADER accepts writes; automatic failover is PAUSED, so only %s can be the leader",
							   ha_members_name(&view->told, config->leader));
	if (view->verdict == HA_VERDICT_NO_MAJORITY)
		return ha_command_text("NO LEADER and no majority is reachable from here, so writes may have stopped");
	if (!view->has_leader)
		return ha_command_text("NO LEADER accepts writes at the moment");
	if (config->paused)
		return ha_command_text("%s leads; automatic failover is PAUSED", leader);
	return ha_command_text("%s leads, lease %s", leader, lease);
}

static HaTranslated
sync_text(const HaStatusView *view)
{
	const HaSyncRule *rule = &view->told.config.rule;
	int standbys = ha_set_count(rule->sync_set & ~ha_set_of(view->told.config.leader));

	if (!rule->sync)
		return ha_command_text("asynchronous");
	if (rule->k == 0)
		return ha_command_text("no synchronous standby: commits do not wait for replication");
	return ha_command_text(standbys == 1 ? "commits wait for %u of %d standby" : "commits wait for %u of %d standbys",
						   rule->k, standbys);
}

static void
show_head(const HaStatusView *view)
{
	const uint8_t *id = view->told.cluster.byte;
	HaPath name = ha_name_valid(view->told.cluster_name) ? ha_path("%s", view->told.cluster_name) :
														   ha_path("%02x%02x%02x%02x", id[0], id[1], id[2], id[3]);

	ha_command_print(4,
					 ha_command_language == HA_LANGUAGE_ZH ? "集群 %s，任期 %" PRIu64 "：%s；%s\n" :
															 "cluster %s, term %" PRIu64 ": %s; %s\n",
					 name.text, view->told.term, leader_text(view).text, sync_text(view).text);
	if (view->has_leader && view->told.config.rule.k > 0 && ha_status_is_relaxed(&view->told))
		ha_command_print(4, "%s\n", ha_command_text(HA_PRICE_EXCEPTION).text);
}

static void
fill_row(const HaStatusView *view, const HaMember *member, char cell[COLUMNS][CELL_SIZE])
{
	static const char *const tags[] = {"-", "never-synchronous", "clone-from", "never-synchronous,clone-from"};
	static const char *const no_vote[] = {", no vote", "，无投票权"};
	static const char *const never[] = {"never", "从不同步"};
	HaMemberRow row = ha_members_row(&view->told, member);

	snprintf(cell[MEMBER], CELL_SIZE, "%s", member->name);
	snprintf(cell[ROLE], CELL_SIZE, "%s%s", ha_glossary_translate(row.role, ha_command_language),
			 row.no_vote ? no_vote[ha_command_language] : "");
	snprintf(cell[STATE], CELL_SIZE, "%s", ha_state_name(row.state, ha_command_language));
	snprintf(cell[TIMELINE], CELL_SIZE, row.tli != 0 ? "%u" : "-", row.tli);
	ha_status_lsn_text(row.lsn, cell[LSN]);
	ha_status_bytes_text(member->id == view->told.leader ? -1 : row.lag_bytes, cell[LAG]);
	ha_status_bytes_text(member->id == view->told.leader ? -1 : row.replay_lag_bytes, cell[REPLAY]);
	snprintf(cell[SYNC], CELL_SIZE, "%s",
			 row.sync == NULL ? "-" :
				 (member->flags & HA_MEMBER_NEVER_SYNC) && !row.quorum ?
								never[ha_command_language] :
								ha_glossary_translate(row.sync, ha_command_language));
	snprintf(cell[PRIORITY], CELL_SIZE, member->flags & HA_MEMBER_DATA ? "%u" : "-", member->priority);
	snprintf(cell[TAGS], CELL_SIZE, "%s", tags[(member->flags & HA_MEMBER_TAGS) / HA_MEMBER_NEVER_SYNC]);
	ms_text(member->id == view->told.id ? -1 : row.seen_ms, cell[SEEN]);
	ha_status_address_text(member->sql_host, member->sql_port, cell[ADDRESS]);
	ha_status_address_text(member->peer_host, member->peer_port, cell[PEER]);
}

void
ha_status_show_members(const HaStatusView *view, bool wide)
{
	static char cell[HA_MEMBERS_MAX + 1][COLUMNS][CELL_SIZE];
	const HaConfig *config = &view->told.config;
	int width[COLUMNS] = {0};

	show_head(view);
	for (int c = 0; c < COLUMNS; c++)
		snprintf(cell[0][c], CELL_SIZE, "%s", columns[c].title[ha_command_language]);
	for (uint32_t r = 0; r <= config->member_count; r++)
	{
		if (r > 0)
			fill_row(view, &config->member[r - 1], cell[r]);
		for (int c = 0; c < (wide ? PEER : ADDRESS); c++)
		{
			int needed = ha_command_columns(cell[r][c], strlen(cell[r][c]));

			width[c] = needed > width[c] ? needed : width[c];
		}
	}
	for (uint32_t r = 0; r <= config->member_count; r++)
	{
		HaStatusColour state = r == 0								 ? HA_STATUS_PLAIN :
			ha_members_row(&view->told, &config->member[r - 1]).well ? HA_STATUS_GOOD :
																	   HA_STATUS_BAD;

		for (int c = 0; c < COLUMNS; c++)
		{
			int field = width[c] == 0 ? 0 : ha_command_field_width(cell[r][c], width[c]);

			if (wide || !columns[c].wide)
				printf("  %s%*s%s", c == STATE ? ha_status_colour(state) : "", columns[c].right ? field : -field,
					   cell[r][c], c == STATE ? ha_status_colour(HA_STATUS_PLAIN) : "");
		}
		putchar('\n');
	}
}
