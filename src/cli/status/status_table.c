/*
 * status_table.c: the head and the members of `pg_haops status`; see status_view.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/status/status_view.h"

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
	const char *title;
	bool right; /* aligned so */
	bool wide;	/* only with --wide */
} columns[COLUMNS] = {{"member", false, false}, {"role", false, false}, {"state", false, false},
					  {"timeline", true, true}, {"lsn", false, true},	{"lag", true, false},
					  {"replay", true, false},	{"sync", false, false}, {"priority", true, true},
					  {"tags", false, true},	{"seen", true, false},	{"address", false, false},
					  {"peer", false, true}};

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

static void
show_head(const HaStatusView *view)
{
	const HaConfig *config = &view->told.config;
	const char *leader = ha_members_name(&view->told, view->told.leader);
	char lease[32];

	printf("cluster ");
	for (int i = 0; i < 4 && !ha_name_valid(view->told.cluster_name); i++)
		printf("%02x", view->told.cluster.byte[i]);
	printf("%s", ha_name_valid(view->told.cluster_name) ? view->told.cluster_name : "");
	ms_text(view->told.lease_left_us / HA_US_PER_MS, lease);
	if (!view->has_leader && view->versions.incompatible != 0)
		printf(", term %" PRIu64 ": INCOMPATIBLE VERSIONS, the leader is unknown", view->told.term);
	else if (!view->has_leader && config->paused)
		printf(", term %" PRIu64 ": NO LEADER takes writes; automatic failover is PAUSED, only %s may lead",
			   view->told.term, ha_members_name(&view->told, config->leader));
	else if (!view->has_leader)
		printf(", term %" PRIu64 ": NO LEADER takes writes at the moment", view->told.term);
	else if (config->paused)
		printf(", term %" PRIu64 ": %s leads; automatic failover is PAUSED", view->told.term, leader);
	else
		printf(", term %" PRIu64 ": %s leads, lease %s", view->told.term, leader, lease);
	if (config->rule.sync)
		printf("; commits wait for %u of %d\n", config->rule.k,
			   ha_set_count(config->rule.sync_set & ~ha_set_of(view->told.leader)));
	else
		printf("; asynchronous\n");
}

static void
fill_row(const HaStatusView *view, const HaMember *member, char cell[COLUMNS][CELL_SIZE])
{
	static const char *const tags[] = {"-", "never-synchronous", "clone-from", "never-synchronous,clone-from"};
	HaMemberRow row = ha_members_row(&view->told, member);

	snprintf(cell[MEMBER], CELL_SIZE, "%s", member->name);
	snprintf(cell[ROLE], CELL_SIZE, "%s%s", row.role, row.no_vote ? ", no vote" : "");
	snprintf(cell[STATE], CELL_SIZE, "%s", ha_state_name(row.state, HA_LANGUAGE_EN));
	snprintf(cell[TIMELINE], CELL_SIZE, row.tli != 0 ? "%u" : "-", row.tli);
	ha_status_lsn_text(row.lsn, cell[LSN]);
	ha_status_bytes_text(member->id == view->told.leader ? -1 : row.lag_bytes, cell[LAG]);
	ha_status_bytes_text(member->id == view->told.leader ? -1 : row.replay_lag_bytes, cell[REPLAY]);
	snprintf(cell[SYNC], CELL_SIZE, "%s",
			 row.sync == NULL										   ? "-" :
				 (member->flags & HA_MEMBER_NEVER_SYNC) && !row.quorum ? "never" :
																		 row.sync);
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
		snprintf(cell[0][c], CELL_SIZE, "%s", columns[c].title);
	for (uint32_t r = 0; r <= config->member_count; r++)
	{
		if (r > 0)
			fill_row(view, &config->member[r - 1], cell[r]);
		for (int c = 0; c < (wide ? PEER : ADDRESS); c++)
			width[c] = (int) strlen(cell[r][c]) > width[c] ? (int) strlen(cell[r][c]) : width[c];
	}
	for (uint32_t r = 0; r <= config->member_count; r++)
	{
		HaStatusColour state = r == 0								 ? HA_STATUS_PLAIN :
			ha_members_row(&view->told, &config->member[r - 1]).well ? HA_STATUS_GOOD :
																	   HA_STATUS_BAD;

		for (int c = 0; c < COLUMNS; c++)
		{
			if (wide || !columns[c].wide)
				printf("  %s%*s%s", c == STATE ? ha_status_colour(state) : "", columns[c].right ? width[c] : -width[c],
					   cell[r][c], c == STATE ? ha_status_colour(HA_STATUS_PLAIN) : "");
		}
		putchar('\n');
	}
}
