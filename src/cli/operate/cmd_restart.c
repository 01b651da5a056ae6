/*
 * cmd_restart.c: `pg_haops restart` and `reinit`: members restart, or are cloned, one at a time, from any machine.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "operate/restart.h"
#include "status/pure/members.h"
#include "operate/unlogged.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true};
static HaRestart restart = {.reach = &reach};
static const char *only;
static bool rolling;
static long wait_s = 600;

#define WAIT_OPTION(usual) \
	{"wait", HA_OPTION_NUMBER, &wait_s, "SECONDS", "how long a member may take to come back (" usual ")", 1, 864000}

static const HaOption restart_options[] =
	{HA_REACH_OPTIONS(reach),
	 {"rolling", HA_OPTION_FLAG, &rolling, NULL, "restart all members, one at a time"},
	 {"member", HA_OPTION_TEXT, &only, "NAME", "restart only this standby"},
	 {"pending", HA_OPTION_FLAG, &restart.only_pending, NULL, "only members with a setting pending restart"},
	 {"skip-archive", HA_OPTION_FLAG, &reach.skips_archive, NULL, "proceed even if the archive lacks WAL files"},
	 HA_UNLOGGED_OPTION(reach),
	 WAIT_OPTION("600"),
	 {0}};

static const HaOption reinit_options[] = {HA_REACH_OPTIONS(reach), WAIT_OPTION("86400"), {0}};

static const HaCommand restart_command = {"restart",
										  "--rolling | --member NAME [OPTION]...",
										  "Restarts the standbys one at a time, then the leader by a switchover.\n"
										  "Refuses if writes would stop while a member is down.",
										  restart_options,
										  false,
										  0};

static const HaCommand reinit_command =
	{"reinit",
	 "MEMBER [OPTION]...",
	 "Replaces the data of a running standby with a new copy of the member tagged\n"
	 "clone-from, or of the leader if no member has that tag. The member's setting\n"
	 "pg_haops.clone_from can name a backup or another standby.",
	 reinit_options,
	 false,
	 1};

static bool
begin(const HaCommand *command, HaExit *code)
{
	if (!ha_reach_open(&reach, command, code))
		return false;
	setvbuf(stdout, NULL, _IOLBF, 0);
	restart.wait_us = wait_s * HA_SECOND_US;
	return true;
}

int
ha_cmd_restart(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	bool ok;

	if (!ha_command_read(&restart_command, argc, argv, NULL, &code))
		return code;
	if (rolling == (only != NULL))
		return ha_command_misuse(&restart_command, "specify either --rolling or --member NAME");
	if (!begin(&restart_command, &code))
		return code;
	if (rolling)
		ok = ha_restart_rolling(&restart, &fault);
	else
		ok = ha_restart_standby(&restart, only, &fault);
	if (ok && restart.count == 0)
		puts("no setting is pending a restart");
	else if (ok && rolling)
		printf("done; %s leads\n", ha_members_name(&restart.leader, restart.leader.id));
	return ha_reach_end(&reach, &restart_command, ok, &fault);
}

int
ha_cmd_reinit(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;

	wait_s = 86400;
	if (!ha_command_read(&reinit_command, argc, argv, &operand, &code) || !begin(&reinit_command, &code))
		return code;
	return ha_reach_end(&reach, &reinit_command, ha_restart_clone(&restart, argv[operand], &fault), &fault);
}
