/*
 * cmd_create.c: `pg_haops create`.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "common/files.h"
#include "common/process.h"
#include "etcd/store.h"
#include "manager/server.h"
#include "operate/unlogged.h"
#include "settings/quarantine.h"
#include "setup/create.h"
#include "setup/defaults.h"
#include "setup/price.h"

#define PRIORITY 100

static HaCreateGiven given = {.sync = HA_ORIGIN_SYNC_UNKNOWN};
static const char *sync_word;
static HaEtcd etcd;
static HaTakeover takeover = {.etcd = &etcd};

static const HaOption options[] =
	{{"data", HA_OPTION_TEXT, &given.places.data, "DIR", "data directory; default: this machine's server"},
	 {"name", HA_OPTION_TEXT, &given.name, "NAME",
	  "the member's name: up to 31 letters, digits, - or _;\ndefault: the host name"},
	 {"cluster", HA_OPTION_TEXT, &given.cluster, "NAME",
	  "the cluster's name; default: cluster_name, or " HA_CREATE_USUAL_CLUSTER, 0, 0},
	 {"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]",
	  "address of PostgreSQL for clients and members;\n"
	  "default: the address that the standbys use, or this\n"
	  "machine's only address, with the server's port"},
	 {"peer", HA_OPTION_TEXT, &given.peer, "HOST[:PORT]",
	  "address for messages between members;\n"
	  "default: --address, with its port plus 2000"},
	 {"web", HA_OPTION_TEXT, &given.web, "HOST:PORT", "address for health checks and metrics"},
	 {"initdb", HA_OPTION_FLAG, &given.initdb, NULL,
	  "create the data directory, with checksums, and\npreload pg_stat_statements if it is installed"},
	 {"initdb-option", HA_OPTION_LIST, &given.initdb_options, "OPTION", "an option for initdb; can be repeated"},
	 {"sync", HA_OPTION_TEXT, &sync_word, "K",
	  "commits wait for K standbys, once they have joined;\n"
	  "0 is asynchronous; default: auto (see pg_haops sync)"},
	 {"set", HA_OPTION_LIST, &given.settings, "NAME=VALUE", "a setting for postgresql.conf; can be repeated"},
	 {"network", HA_OPTION_TEXT, &given.network, "CIDR",
	  "comma-separated networks from which members can\n"
	  "log in; default: all"},
	 {"no-tls", HA_OPTION_FLAG, &given.no_tls, NULL,
	  "replicate without TLS; only for a network that is\n"
	  "already encrypted, such as WireGuard"},
	 {"key", HA_OPTION_TEXT, &given.places.key, "FILE", "use this cluster key instead of generating a key"},
	 {"lose-unlogged", HA_OPTION_FLAG, &given.lose_unlogged, NULL,
	  "proceed even if unlogged tables have rows:\nevery change of leader empties them"},
	 {"dry-run", HA_OPTION_FLAG, &given.dry_run, NULL,
	  "show the planned changes and any problems, but\n"
	  "change nothing; the server may be running"},
	 {"start", HA_OPTION_FLAG, &given.start, NULL, "start the server, and wait until it is the leader"},
	 {"restart", HA_OPTION_FLAG, &given.restart, NULL,
	  "stop the server if it is running, and start it as\n"
	  "a member"},
	 {"service", HA_OPTION_FLAG, &given.service, NULL,
	  "let systemd start the server now, at boot, and\n"
	  "after a crash; requires root"},
	 {"log", HA_OPTION_TEXT, &given.log, "FILE", "with --start: log file of the server"},
	 {"config", HA_OPTION_TEXT, &given.places.config, "DIR", "directory of postgresql.conf, if not the data directory"},
	 {"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs"},
	 {"from-patroni", HA_OPTION_TEXT, &takeover.scope, "SCOPE",
	  "take over this Patroni cluster; requires --etcd;\n"
	  "run on the primary, first with --dry-run"},
	 HA_ETCD_OPTIONS_AND_END(given.etcd)};

static const HaCommand command = {"create", "[OPTION]...",
								  "Creates a cluster. The first member is a new data directory (--initdb), or an\n"
								  "existing primary, whose standbys continue to replicate. Prints the commands to\n"
								  "run on the other machines. If a check fails, nothing is changed.",
								  options, false};

/* Patroni's keys are read as the server's user, who owns the files for etcd. */
static bool
read_etcd(HaCreate *plan, HaExit *code)
{
	HaFault fault = {.text = ""};

	given.with_etcd = ha_etcd_options_settle(&given.etcd);
	if ((given.with_etcd || takeover.scope != NULL) && given.etcd.value[HA_ETCD_ENDPOINTS] == NULL)
		*code = ha_command_misuse(&command, "--from-patroni and the other etcd options require --etcd");
	else if (takeover.scope == NULL)
		return true;
	else if (given.initdb)
		*code = ha_command_misuse(&command, "--from-patroni cannot be used with --initdb");
	else if (ha_reach_locate(&given.places, &command, code))
		*code = ha_create_become_owner(plan, &fault) && ha_create_read_patroni(plan, &fault) ?
			HA_EXIT_OK :
			ha_command_fail(&command, &fault);
	return *code == HA_EXIT_OK;
}

static bool
check_names(HaExit *code)
{
	*code = HA_EXIT_USAGE;
	given.name = given.name != NULL ? given.name : ha_defaults_name();
	given.start = given.start || given.restart || given.service;
	if (given.with_etcd && given.cluster == NULL)
		ha_command_misuse(&command, "--etcd requires --cluster, because several clusters can share one etcd");
	else if (given.dry_run && given.initdb)
		ha_command_misuse(&command, "--dry-run checks an existing server, and cannot be used with --initdb");
	else if (!ha_name_valid(given.name) || (given.cluster != NULL && !ha_name_valid(given.cluster)))
		ha_command_misuse(&command,
						  "\"%.40s\" is not a valid name: use 1 to 31 letters, digits, - or _, and do not begin with -",
						  ha_name_valid(given.name) ? given.cluster : given.name);
	else if (given.with_etcd && strcmp(given.name, HA_ETCD_MEMBER) == 0)
		ha_command_misuse(&command, "the member name \"" HA_ETCD_MEMBER "\" is reserved for the etcd arbiter");
	else
		return takeover.scope != NULL || ha_reach_locate(&given.places, &command, code);
	return false;
}

static bool
read_given(HaCreate *plan, HaExit *code)
{
	HaFault fault = {.text = ""};
	HaMember *member = &plan->member;
	char host[HA_HOST_SIZE];
	uint16_t port;

	*plan = (HaCreate){&given, &takeover};
	given.names_data = given.places.data != NULL;
	if (!read_etcd(plan, code) || !check_names(code))
		return false;
	if (sync_word != NULL && !ha_command_sync_mode(&command, "--sync", sync_word, &given.sync))
		return false;
	member->sql_port = HA_DEFAULTS_NO_PORT;
	if ((given.peer != NULL &&
		 !ha_reach_address(&command, "peer", given.peer, HA_DEFAULTS_NO_PORT, member->peer_host, &member->peer_port)) ||
		(given.address != NULL &&
		 !ha_reach_address(&command, "address", given.address, HA_DEFAULTS_NO_PORT, member->sql_host,
						   &member->sql_port)))
		return false;
	if (given.web != NULL && !ha_reach_address(&command, "web", given.web, 0, host, &port))
		return false;
	plan->wishes.web = given.web != NULL ? given.web : "";
	for (int i = 0; i < given.settings.count; i++)
	{
		if (!ha_settings_valid(given.settings.item[i], &fault))
		{
			ha_command_misuse(&command, "--set: %s; %s", fault.text, fault.hint);
			return false;
		}
		plan->wishes.setting[plan->wishes.setting_count++] = given.settings.item[i];
	}
	member->id = 1;
	member->flags = HA_MEMBER_DATA;
	member->priority = PRIORITY;
	snprintf(member->name, sizeof(member->name), "%s", given.name);
	plan->running.log = given.log;
	plan->wishes.network = given.network;
	plan->wishes.no_tls = given.no_tls;
	return true;
}

/* ---- After ---- */

/* The first start takes a new timeline, and only restore_command can tell which numbers the archive has. */
static void
tell_unchecked_archive(const HaCreate *plan)
{
	const HaLocal *local = &plan->local;
	char mode[HA_PGDATA_VALUE_SIZE];
	char restore[HA_PGDATA_VALUE_SIZE];

	if (ha_pgdata_setting(local->programs, local->config, "archive_mode", mode, HA_FAULT_IGNORED) &&
		strcmp(mode, "off") != 0 &&
		ha_pgdata_setting(local->programs, local->config, "restore_command", restore, HA_FAULT_IGNORED) &&
		restore[0] == '\0')
		ha_command_say(
			"this server will switch to a new timeline, and could not check the archive for it, because "
			"restore_command is not set; if the archive already contains %08X.history, for example from a restore "
			"test, move the files of that timeline out of the archive, or archiving will stop",
			(unsigned) ha_pgdata_tli_max(local->data, ha_pgdata_control_tli(&plan->control)) + 1);
}

static void
tell_settings(const HaCreate *plan)
{
	const HaLocal *local = &plan->local;
	HaPath off = given.origin.is_recovered ? (HaPath){""} : ha_quarantine_describe(local->data);

	ha_settings_tell_overridden(local, &plan->wishes, ha_command_teller());
	if (!given.initdb && !given.origin.is_recovered)
		tell_unchecked_archive(plan);
	if (plan->slots_unlimited)
		ha_command_say("unless you set max_slot_wal_keep_size, it now follows the room on the WAL disk: a replication "
					   "slot that would fill the disk is invalidated");
	if (off.text[0] != '\0')
		ha_command_say("postgresql.auto.conf turns these off, as in every copy of a member: %s; " HA_QUARANTINE_ADVICE,
					   off.text);
	if (given.sync == HA_SYNC_AUTO)
		ha_price_tell_create(&plan->standbys, plan->member.sql_port);
	if (given.sync > 0 && (plan->standbys.count > 0 || given.origin.is_restored))
		ha_command_say("commits are not synchronous until the first standby has joined");
	if (ha_pgdata_count_unlogged(local->data, false) > 0)
		ha_command_say(HA_UNLOGGED_WARNING);
}

static void
tell_commands(const HaCreate *plan)
{
	if (takeover.scope != NULL)
		ha_takeover_tell_standbys(&takeover, &plan->local, given.peer, given.service);
	else
		ha_standbys_tell_commands(&plan->standbys, &plan->local, &plan->member, !given.with_etcd,
								  given.service || (given.dry_run && ha_files_is_directory("/run/systemd/system")));
}

static HaExit
tell_plan(const HaCreate *plan)
{
	ha_settings_foretell(&plan->local, &plan->control, &plan->wishes, ha_command_teller());
	if (given.sync == HA_SYNC_AUTO || given.sync == HA_ORIGIN_SYNC_UNKNOWN)
		ha_price_tell_create(&plan->standbys, plan->member.sql_port);
	if (takeover.scope != NULL)
		ha_takeover_tell_first_steps(&takeover, given.name, given.address, given.peer);
	else
	{
		if (!plan->wishes.moves_command_line)
			ha_settings_tell_last_start(&plan->local, ha_command_teller());
		tell_unchecked_archive(plan);
		for (int i = 0; i < plan->standbys.count; i++)
			printf("the standby at %s will continue to replicate, and can join without a new copy\n",
				   plan->standbys.host[i]);
		printf(plan->running.port != 0 ?
				   "no problems found; to create the cluster, run this command with --restart and without --dry-run\n" :
				   "no problems found; to create the cluster, run this command without --dry-run\n");
	}
	if (takeover.scope != NULL || plan->standbys.count > 0)
		tell_commands(plan);
	return HA_EXIT_OK;
}

int
ha_cmd_create(int argc, char **argv)
{
	static HaCreate plan;
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) || !read_given(&plan, &code))
		return code;
	ha_process_catch_signals();
	if ((takeover.scope == NULL && !ha_create_become_owner(&plan, &fault)) || !ha_create_make(&plan, &fault))
	{
		ha_key_wipe(&plan.key);
		return ha_command_fail(&command, &fault);
	}
	if (given.dry_run)
		return tell_plan(&plan);
	ha_origin_remove(plan.local.data);
	ha_command_say("\"%s\" is the first member of cluster %s; the cluster key is in \"%s\"", plan.member.name,
				   given.cluster, plan.local.key_file);
	tell_settings(&plan);
	code = !given.start || ha_create_start(&plan, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	ha_key_wipe(&plan.key);
	if (code != HA_EXIT_OK)
		return code;
	if (given.start)
		ha_command_say("this member is the leader and accepts writes");
	else
		ha_command_say("start the server as usual; it will accept writes as soon as it becomes the leader");
	if (given.start && !given.service)
		ha_server_tell_unmanaged(&plan.local);
	if (!given.origin.is_restored && !plan.has_extension)
		ha_command_say("for views and alerts, run CREATE EXTENSION IF NOT EXISTS pg_haops");
	tell_commands(&plan);
	return HA_EXIT_OK;
}

int
ha_cmd_create_as_owner(int argc, char **argv)
{
	given.is_prepared = true;
	return ha_cmd_create(argc, argv);
}
