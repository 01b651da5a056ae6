/*
 * cmd_failover_drill.c: `pg_haops drill --fault`: breaks the leader on purpose, and measures what clients would see.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "operate/failover_drill.h"
#include "operate/unlogged.h"

static struct
{
	HaReach reach;
	HaFailoverDrill drill;
	long wait_s;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true}, .wait_s = 600};

static const HaOption options[] = {
	{"fault", HA_OPTION_TEXT, &given.drill.fault_name, "WHAT", "switchover, kill, freeze or partition"},
	{"at", HA_OPTION_TEXT, &given.drill.at, "TIME", "start at this time: '2026-12-24 02:00'"},
	{"accept-loss", HA_OPTION_FLAG, &given.drill.accepts_loss, NULL, "run even if commits are asynchronous"},
	HA_UNLOGGED_OPTION(given.reach),
	{"stay", HA_OPTION_FLAG, &given.drill.stays, NULL, "do not switch back to the old leader"},
	{"wait", HA_OPTION_NUMBER, &given.wait_s, "SECONDS", "how long the old leader may take to rejoin (600)", 1, 864000},
	HA_REACH_OPTIONS(given.reach),
	{0}};

static const HaCommand command = {"drill", "--fault WHAT [OPTION]...",
								  "Makes the leader fail, measures the outage, and restores normal operation.\n"
								  "Clients lose their connections. Exit code 0: passed, 1: not tried, 3: failed.",
								  options, false};

int
ha_cmd_failover_drill(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaFailoverDrillResult result;
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code))
		return code;
	if (given.drill.fault_name == NULL || !ha_failover_drill_knows(given.drill.fault_name))
		return ha_command_misuse(&command, "--fault must be switchover, kill, freeze or partition");
	if (!ha_reach_open(&given.reach, &command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	given.drill.wait_us = given.wait_s * HA_SECOND_US;
	result = ha_failover_drill(&given.reach, &given.drill, &fault);
	ha_reach_close(&given.reach);
	if (result == HA_FAILOVER_DRILL_NOT_TRIED)
		return ha_command_fail(&command, &fault);
	if (result == HA_FAILOVER_DRILL_PASSED)
	{
		puts("the drill passed");
		return HA_EXIT_OK;
	}
	puts("the drill FAILED");
	(void) ha_command_fail(&command, &fault);
	return HA_EXIT_UNHEALTHY;
}
