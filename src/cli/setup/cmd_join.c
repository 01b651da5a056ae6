/*
 * cmd_join.c: `pg_haops join` and `replace`: another data node, by a copy of the leader or an adopted standby.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "common/signals.h"
#include "setup/join.h"
#include "manager/launch.h"
#include "manager/server.h"
#include "setup/defaults.h"
#include "setup/leave.h"
#include "setup/price.h"
#include "setup/advertised.h"

#define START_US (300 * 1000 * HA_US_PER_MS)

static HaJoinGiven given = {.priority = -1};

static const HaOption options[] = {
	{"data", HA_OPTION_TEXT, &given.places.data, "DIR",
	 "data directory: new, empty, or that of a standby;\n"
	 "default: this machine's server"},
	{"name", HA_OPTION_TEXT, &given.name, "NAME",
	 "the member's name: up to 31 letters, digits, - or _;\ndefault: the host name"},
	{"key", HA_OPTION_TEXT, &given.places.key, "FILE",
	 "the cluster's key file, or - for standard input;\ncopied into the state directory"},
	{"through", HA_OPTION_TEXT, &given.through, "HOST[:PORT]", "peer address of any member; default port: 7432"},
	{"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]",
	 "address of PostgreSQL for clients and members;\n"
	 "default: the local address that reaches the leader,\n"
	 "with the existing server's port, or the leader's"},
	{"peer", HA_OPTION_TEXT, &given.peer, "HOST[:PORT]",
	 "address for messages between members;\n"
	 "default: --address, with its port plus 2000"},
	{"web", HA_OPTION_TEXT, &given.web, "HOST:PORT",
	 "address for health checks and metrics;\ndefault: as on the leader, at this member's address"},
	{"adopt", HA_OPTION_FLAG, &given.adopt, NULL,
	 "use the existing standby's data, and never copy the\n"
	 "leader; the default if DIR contains a standby"},
	{"replace", HA_OPTION_FLAG, &given.replace, NULL,
	 "move an existing data directory to DIR.before-join;\nstops its server if pg_lsclusters lists it"},
	{"priority", HA_OPTION_NUMBER, &given.priority, "N",
	 "preference in elections: higher wins, 0 never\n"
	 "becomes leader; default: 100",
	 0, 1000},
	{"no-vote", HA_OPTION_FLAG, &given.no_vote, NULL,
	 "join without a vote: the member does not count\n"
	 "toward the majority, and is never elected"},
	{"set", HA_OPTION_LIST, &given.settings, "NAME=VALUE", "a setting for postgresql.conf; can be repeated"},
	{"tablespace-mapping", HA_OPTION_LIST, &given.mappings, "OLD=NEW", "new location of a tablespace; can be repeated"},
	{"wal-directory", HA_OPTION_TEXT, &given.wal, "DIR", "directory for pg_wal: new or empty"},
	{"network", HA_OPTION_TEXT, &given.network, "CIDR",
	 "network of the members, as in pg_hba.conf;\ndefault: the leader's"},
	{"start", HA_OPTION_FLAG, &given.start, NULL,
	 "start the server, and wait until it replicates from\n"
	 "the leader and has a vote"},
	{"restart", HA_OPTION_FLAG, &given.restart, NULL,
	 "stop the standby if it is running, and start it as\n"
	 "a member"},
	{"service", HA_OPTION_FLAG, &given.service, NULL,
	 "let systemd start the server now, at boot, and\n"
	 "after a crash; requires root"},
	{"log", HA_OPTION_TEXT, &given.log, "FILE", "with --start: log file of the server"},
	{"config", HA_OPTION_TEXT, &given.places.config, "DIR", "directory of postgresql.conf, if not the data directory"},
	{"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs"},
	{0}};

static HaCommand command = {"join", "--through HOST[:PORT] --key FILE [OPTION]...",
							"Adds a data node to a cluster: adopts an existing standby with its data, or\n"
							"copies the leader, or what --set pg_haops.clone_from=SOURCE names. If this\n"
							"fails, all changes are undone.",
							options, false};

static const HaCommand replace_command =
	{"replace",
	 "MEMBER --through HOST[:PORT] --key FILE [OPTION]...",
	 "Replaces a permanently lost member. Run this on the new machine: it joins and\n"
	 "starts a node, removes the lost member, and rotates the cluster's key. Name and\n"
	 "priority default to those of the lost member.",
	 options,
	 false,
	 1};

/* ---- What was given ---- */

static const char *
misuse(void)
{
	if (given.places.key == NULL || given.through == NULL)
		return "--through and --key are required";
	if (given.adopt && (given.replace || given.wal != NULL))
		return "--adopt cannot be used with --replace or --wal-directory";
	for (int i = 0; i < given.mappings.count; i++)
	{
		if (given.mappings.item[i][0] != '/' || strstr(given.mappings.item[i], "=/") == NULL)
			return "--tablespace-mapping requires two absolute paths: OLD=NEW";
		if (strstr(strstr(given.mappings.item[i], "=/"), "\\=") != NULL)
			return "the new location of a tablespace cannot contain an equals sign";
	}
	return given.wal != NULL && given.wal[0] != '/' ? "--wal-directory requires an absolute path" : NULL;
}

static bool
read_given(HaJoin *join, HaExit *code)
{
	HaFault fault = {.text = ""};
	HaMember *member = &join->member;
	char host[HA_HOST_SIZE];
	uint16_t port;

	*code = HA_EXIT_USAGE;
	if (misuse() != NULL)
	{
		ha_command_misuse(&command, "%s", misuse());
		return false;
	}
	given.name = given.name != NULL ? given.name : ha_defaults_name();
	given.start = given.start || given.restart || given.service;
	if (!ha_name_valid(given.name))
	{
		ha_command_misuse(&command,
						  "\"%.40s\" is not a valid name: use 1 to 31 letters, digits, - or _, and do not begin with -",
						  given.name);
		return false;
	}
	member->sql_port = HA_DEFAULTS_NO_PORT;
	if (!ha_reach_address(&command, "through", given.through, HA_DEFAULTS_PEER_PORT, host, &port) ||
		(given.peer != NULL &&
		 !ha_reach_address(&command, "peer", given.peer, HA_DEFAULTS_NO_PORT, member->peer_host, &member->peer_port)) ||
		(given.address != NULL &&
		 !ha_reach_address(&command, "address", given.address, HA_DEFAULTS_NO_PORT, member->sql_host,
						   &member->sql_port)))
		return false;
	ha_contact_add(&join->contact, host, port);
	if (given.web != NULL && !ha_reach_address(&command, "web", given.web, 0, host, &port))
		return false;
	join->wishes.web = given.web != NULL ? given.web : "";
	for (int i = 0; i < given.settings.count; i++)
	{
		if (!ha_settings_valid(given.settings.item[i], &fault))
		{
			ha_command_misuse(&command, "--set: %s; %s", fault.text, fault.hint);
			return false;
		}
		join->wishes.setting[join->wishes.setting_count++] = given.settings.item[i];
	}
	member->flags = HA_MEMBER_DATA | (given.no_vote ? HA_MEMBER_NO_VOTE : 0);
	snprintf(member->name, sizeof(member->name), "%s", given.name);
	join->wishes.network = given.network;
	return ha_reach_locate(&given.places, &command, code);
}

/* ---- The commands ---- */

static bool
start(HaJoin *join, bool votes, HaFault *fault)
{
	if (!ha_launch_member(&join->local, join->running.log, given.service, fault))
		return false;
	if (ha_join_waits_for_delay(join))
		ha_command_say("\"%s\" has joined as a delayed standby; it will replicate from the leader%s once it has "
					   "replayed the WAL that it already has",
					   join->member.name, votes ? " and get a vote" : "");
	else if (ha_launch_await(&join->local, &join->contact, join->member.id, false, START_US, fault))
		ha_command_say(votes ? "\"%s\" is replicating from the leader and has a vote" :
							   "\"%s\" is replicating from the leader, without a vote",
					   join->member.name);
	else
		return false;
	ha_advertised_confirm(&join->contact, &join->member);
	ha_join_drop_old_slot(join);
	if (!given.service)
		ha_server_tell_unmanaged(&join->local);
	return true;
}

static HaExit
complete_replacement(const HaJoin *join)
{
	static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S};
	HaFault fault = {.text = ""};
	HaExit code;

	reach.places = join->places;
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	return ha_reach_end(&reach, &command, ha_leave_replaced(&reach, &join->dead, !join->dead_dropped, &fault), &fault);
}

static int
run(void)
{
	static HaJoin join = {.given = &given};
	HaFault fault = {.text = ""};
	HaExit code;
	bool made;
	bool votes;

	if (!read_given(&join, &code))
		return code;
	ha_process_catch_signals();
	made = ha_join_make(&join, &fault);
	votes = (join.member.flags & HA_MEMBER_NO_VOTE) == 0;
	if (!made)
		code = ha_command_fail(&command, &fault);
	else if (!given.start)
	{
		ha_command_say("\"%s\" is now a member; start the server as usual: it will replicate from the leader, %s",
					   join.member.name, votes ? "and will vote once it has caught up" : "without a vote");
		code = HA_EXIT_OK;
	}
	else
		code = start(&join, votes, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	if (made && given.dead == NULL)
		ha_price_tell_join(&join.contact, &join.leader, &join.member);
	if (made && ha_config_manual(&join.leader.config))
		ha_command_say("failover is manual, because only the leader votes");
	else if (made && given.dead == NULL && join.leader.config.member_count == 2)
		ha_command_say("next, add a witness or a third node; until then, writes stop if either member fails");
	ha_contact_end(&join.contact);
	if (given.dead != NULL && code == HA_EXIT_OK)
		return complete_replacement(&join);
	if (made && given.dead != NULL)
		ha_command_say("to complete the replacement, run pg_haops %s%s when this member's server is running",
					   join.dead_dropped ? "rotate-key" : "leave --member ", join.dead_dropped ? "" : given.dead);
	else if (join.dead_dropped)
		ha_command_say("%s has already been removed from the cluster; to continue, run pg_haops join --priority "
					   "%u%s, then %s%spg_haops rotate-key",
					   given.dead, join.member.priority, votes ? "" : " --no-vote",
					   join.dead.flags & HA_MEMBER_NEVER_SYNC ? "pg_haops tag NAME never-synchronous, " : "",
					   join.dead.flags & HA_MEMBER_CLONE_FROM ? "pg_haops tag NAME clone-from, " : "");
	return code;
}

int
ha_cmd_join(int argc, char **argv)
{
	HaExit code;

	return ha_command_read(&command, argc, argv, NULL, &code) ? run() : (int) code;
}

int
ha_cmd_replace(int argc, char **argv)
{
	HaExit code;
	int operand;

	command = replace_command;
	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	given.dead = argv[operand];
	given.name = given.name != NULL ? given.name : given.dead;
	given.start = true;
	return run();
}
