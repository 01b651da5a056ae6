/*
 * cmd_create.c: `pg_haops create`: the first member of a new cluster, on a new or an existing data directory.
 *
 * Everything is looked at before anything is written, and what was written is taken back when a later step fails.
 */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/commands.h"
#include "cli/launch.h"
#include "cli/machine.h"
#include "cli/reach.h"
#include "cli/unlogged_warning.h"
#include "common/path.h"
#include "member/archived.h"
#include "settings/bring.h"
#include "settings/quarantine.h"
#include "settings/restored.h"
#include "settings/settings.h"
#include "settings/setup.h"
#include "settings/sockets.h"
#include "member/stamps.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/private.h"
#include "common/mac.h"
#include "common/process.h"
#include "pgtools/login.h"
#include "cli/setup/advertised.h"
#include "cli/setup/cmd_create.h"
#include "cli/etcd_options.h"
#include "cli/service/server.h"
#include "cli/setup/defaults.h"
#include "cli/setup/origin.h"
#include "cli/setup/running.h"
#include "cli/setup/standbys.h"
#include "cli/setup/takeover.h"
#include "etcd/store.h"
#include "common/clock.h"
#include "common/moment.h"

#define INITDB_LIMIT_US (600 * 1000 * HA_US_PER_MS)
#define START_US (60 * 1000 * HA_US_PER_MS)
#define PRIORITY 100
#define USUAL_CLUSTER "main"

static struct
{
	HaLocalPlaces places;
	const char *name;
	const char *cluster;
	const char *address;
	const char *peer;
	const char *web;
	const char *network;
	const char *log;
	long sync;
	bool initdb;
	bool no_tls;
	bool lose_unlogged;
	bool start;
	bool names_data; /* The directory is not a default. */
	bool restart;
	bool service;
	bool dry_run;
	HaOptionList settings;
	HaOptionList initdb_options;
	HaEtcdOptions etcd;
	bool with_etcd;
	bool is_prepared; /* The caller has become the server's owner. */
	HaOrigin origin;
} given = {.sync = -1};

static HaEtcd etcd;
static HaTakeover takeover = {.etcd = &etcd};

static const HaOption options[] =
	{{"data", HA_OPTION_TEXT, &given.places.data, "DIR", "data directory; default: this machine's server", 0, 0},
	 {"name", HA_OPTION_TEXT, &given.name, "NAME",
	  "the member's name: up to 31 letters, digits, - or _;\ndefault: the host name", 0, 0},
	 {"cluster", HA_OPTION_TEXT, &given.cluster, "NAME", "the cluster's name; default: cluster_name, or " USUAL_CLUSTER,
	  0, 0},
	 {"address", HA_OPTION_TEXT, &given.address, "HOST[:PORT]",
	  "address of PostgreSQL for clients and members;\n"
	  "default: the address that the standbys use, or this\n"
	  "machine's only address, with the server's port",
	  0, 0},
	 {"peer", HA_OPTION_TEXT, &given.peer, "HOST[:PORT]",
	  "address for messages between members;\n"
	  "default: --address, with its port plus 2000",
	  0, 0},
	 {"web", HA_OPTION_TEXT, &given.web, "HOST:PORT", "address for health checks and metrics", 0, 0},
	 {"initdb", HA_OPTION_FLAG, &given.initdb, NULL,
	  "create the data directory, with checksums, and\npreload pg_stat_statements if it is installed", 0, 0},
	 {"initdb-option", HA_OPTION_LIST, &given.initdb_options, "OPTION", "an option for initdb; can be repeated", 0, 0},
	 {"sync", HA_OPTION_NUMBER, &given.sync, "K",
	  "synchronous mode: commits wait for K standbys, once\n"
	  "standbys have joined; default: 0 (asynchronous)",
	  0, HA_MEMBERS_MAX - 1},
	 {"set", HA_OPTION_LIST, &given.settings, "NAME=VALUE", "a setting for postgresql.conf; can be repeated", 0, 0},
	 {"network", HA_OPTION_TEXT, &given.network, "CIDR",
	  "comma-separated networks from which members can\n"
	  "log in; default: all",
	  0, 0},
	 {"no-tls", HA_OPTION_FLAG, &given.no_tls, NULL,
	  "replicate without TLS; only for a network that is\n"
	  "already encrypted, such as WireGuard",
	  0, 0},
	 {"key", HA_OPTION_TEXT, &given.places.key, "FILE", "use this cluster key instead of generating a key", 0, 0},
	 {"lose-unlogged", HA_OPTION_FLAG, &given.lose_unlogged, NULL,
	  "proceed even if unlogged tables have rows:\nevery change of leader empties them", 0, 0},
	 {"dry-run", HA_OPTION_FLAG, &given.dry_run, NULL,
	  "show the planned changes and any problems, but\n"
	  "change nothing; the server may be running",
	  0, 0},
	 {"start", HA_OPTION_FLAG, &given.start, NULL, "start the server, and wait until it is the leader", 0, 0},
	 {"restart", HA_OPTION_FLAG, &given.restart, NULL,
	  "stop the server if it is running, and start it as\n"
	  "a member",
	  0, 0},
	 {"service", HA_OPTION_FLAG, &given.service, NULL,
	  "let systemd start the server now, at boot, and\n"
	  "after a crash; requires root",
	  0, 0},
	 {"log", HA_OPTION_TEXT, &given.log, "FILE", "with --start: log file of the server", 0, 0},
	 {"config", HA_OPTION_TEXT, &given.places.config, "DIR", "directory of postgresql.conf, if not the data directory",
	  0, 0},
	 {"programs", HA_OPTION_TEXT, &given.places.programs, "DIR", "directory of PostgreSQL's programs", 0, 0},
	 {"from-patroni", HA_OPTION_TEXT, &takeover.scope, "SCOPE",
	  "take over this Patroni cluster; requires --etcd;\n"
	  "run on the primary, first with --dry-run",
	  0, 0},
	 HA_ETCD_OPTIONS_AND_END(given.etcd)};

static const HaCommand command = {"create", "[OPTION]...",
								  "Creates a cluster. The first member is a new data directory (--initdb), or an\n"
								  "existing primary, whose standbys continue to replicate. Prints the commands to\n"
								  "run on the other machines. If a check fails, nothing is changed.",
								  options, false};

/* ---- What was given ---- */

typedef struct Plan
{
	HaLocal local;
	HaSettingsWishes wishes;
	HaMember member;
	HaControl control;
	HaKey key;
	char etcd_settings[HA_LEDGER_SIZE];
	bool slots_unlimited; /* until now */
	HaRunning running;
	HaStandbys standbys;
} Plan;

static const char *
or_default(const char *value, const HaPath *usual)
{
	return value != NULL || usual->text[0] == '\0' ? value : usual->text;
}

static bool
read_patroni(HaFault *fault)
{
	static HaPath cluster;
	static HaPath tags;

	cluster = ha_takeover_name(takeover.scope);
	given.cluster = or_default(given.cluster, &cluster);
	if (!ha_etcd_options_open(&etcd, &given.etcd, given.cluster, fault) || !ha_takeover_read(&takeover, fault))
		return false;
	given.name = or_default(given.name, &takeover.name);
	given.address = or_default(given.address, &takeover.address);
	given.peer = or_default(given.peer, &takeover.peer);
	if (given.sync < 0 && takeover.patroni.sync > 0)
		given.sync = takeover.patroni.sync < HA_MEMBERS_MAX ? takeover.patroni.sync : HA_MEMBERS_MAX - 1;
	if (takeover.primary != NULL && takeover.primary->web_tags[0] != '\0' && given.settings.count < HA_OPTION_LIST_MAX)
	{
		tags = ha_path("pg_haops.web_tags=%s", takeover.primary->web_tags);
		memmove(given.settings.item + 1, given.settings.item, given.settings.count++ * sizeof(given.settings.item[0]));
		given.settings.item[0] = tags.text;
	}
	given.start = given.restart = true;
	return (given.name != NULL && given.address != NULL && given.peer != NULL) ||
		ha_fault(fault, "specify --name, --address and --peer, as printed by --dry-run",
				 "could not find Patroni's leader in etcd");
}

static bool
become_owner(Plan *plan, HaFault *fault)
{
	return (given.is_prepared || ha_server_prepare(&given.places, given.service, fault)) &&
		ha_reach_become_with_key(&given.places, &plan->key, fault);
}

/* Patroni's keys are read as the server's user, who owns the files for etcd. */
static bool
read_etcd(Plan *plan, HaExit *code)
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
		*code = become_owner(plan, &fault) && read_patroni(&fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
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
read_given(Plan *plan, HaExit *code)
{
	HaFault fault = {.text = ""};
	HaMember *member = &plan->member;
	char host[HA_HOST_SIZE];
	uint16_t port;

	memset(plan, 0, sizeof(*plan));
	given.names_data = given.places.data != NULL;
	if (!read_etcd(plan, code) || !check_names(code))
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

/* ---- The data directory ---- */

static bool
run_initdb(const HaLocal *local, HaFault *fault)
{
	char program[PATH_MAX];
	char why[HA_PROCESS_TAIL_SIZE + 64];
	const char *argv[8 + HA_OPTION_LIST_MAX] =
		{program, "-D", local->data, "--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256"};
	/* It takes the server's locale from our environment; only what it says itself is not translated. */
	const char *const environment[] = {"LANGUAGE=C", NULL};
	const HaProcessJob job = {.argv = argv,
							  .environment = environment,
							  .keep_environment = true,
							  .limit_us = INITDB_LIMIT_US};
	HaProcessEnd end;

	for (int i = 0; i < given.initdb_options.count; i++)
		argv[6 + i] = given.initdb_options.item[i];
	if (ha_files_path(program, local->programs, "initdb") && ha_process_run(&job, &end))
		return true;
	ha_process_end_text(&end, why, sizeof(why));
	return ha_fault(fault, NULL, "could not create the data directory: initdb %s", why);
}

/* A table's init fork is empty; that of an index or a sequence is not. */
static int
count_unlogged(const char *data, bool with_rows)
{
	glob_t found = {0};
	int count = 0;

	glob(ha_path("%s/base/*/*_init", data).text, GLOB_NOSORT, NULL, &found);
	glob(ha_path("%s/pg_tblspc/*/*/*/*_init", data).text, GLOB_NOSORT | GLOB_APPEND, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *init = found.gl_pathv[i];
		struct stat about;

		count += !with_rows ||
			(stat(init, &about) == 0 && about.st_size == 0 &&
			 stat(ha_path("%.*s", (int) (strlen(init) - strlen("_init")), init).text, &about) == 0 &&
			 about.st_size > 0);
	}
	globfree(&found);
	return count;
}

/* What a plain server has and a member has not is given up only on request. */
static bool
check_losses(Plan *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	char value[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, "synchronous_standby_names", value, fault))
		return false;
	if (value[0] != '\0' && given.sync < 0)
		return ha_fault(fault,
						"specify --sync K to make commits wait for K standbys, or --sync 0 for asynchronous "
						"mode",
						"synchronous_standby_names is set, but pg_haops will manage this setting");
	if (!ha_pgdata_setting(local->programs, local->config, "archive_cleanup_command", value, fault))
		return false;
	if (value[0] != '\0')
		return ha_fault(
			fault, "remove archive_cleanup_command from the configuration",
			"archive_cleanup_command is set: a primary ignores it, but every standby would delete WAL from the "
			"archive");
	if (!given.lose_unlogged && count_unlogged(local->data, true) > 0)
		return ha_fault(fault,
						"set these tables (pg_class.relpersistence = 'u') to LOGGED or dump them, or "
						"specify --lose-unlogged",
						"the server has unlogged tables that contain rows; " HA_UNLOGGED_WARNING);
	if (!ha_pgdata_setting(local->programs, local->config, "max_slot_wal_keep_size", value, fault))
		return false;
	plan->slots_unlimited = !given.initdb && strcmp(value, "-1") == 0;
	return true;
}

static void
warn_of_manager(const char *manager, const char *sign)
{
	HaFault warning;

	ha_fault(&warning,
			 "stop and disable that failover manager on all nodes first, because two managers can "
			 "promote two primaries",
			 "%s seems to manage this server: %s", manager, sign);
	ha_command_warn(&warning);
}

/* Only a warning, because the signs stay when the manager was stopped. */
static void
look_for_managers(const HaLocal *local)
{
	char libraries[HA_PGDATA_VALUE_SIZE];
	glob_t slots = {0};

	if (ha_files_exists(ha_path("%s/patroni.dynamic.json", local->data).text))
		warn_of_manager("Patroni", "the data directory contains patroni.dynamic.json");
	else if (ha_files_exists(ha_path("%s/postgresql.base.conf", local->config).text))
		warn_of_manager("Patroni", "the configuration directory contains postgresql.base.conf");
	if (glob(ha_path("%s/pg_replslot/repmgr_slot_*", local->data).text, GLOB_NOSORT, NULL, &slots) == 0)
		warn_of_manager("repmgr", "a replication slot named repmgr_slot_* exists");
	else if (ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", libraries, &(HaFault){0}) &&
			 strstr(libraries, "repmgr") != NULL)
		warn_of_manager("repmgr", "shared_preload_libraries contains repmgr");
	globfree(&slots);
}

static bool
settle_host(Plan *plan, HaFault *fault)
{
	HaMember *member = &plan->member;

	if (member->sql_host[0] != '\0')
		return true;
	if (member->peer_host[0] != '\0')
		return memcpy(member->sql_host, member->peer_host, sizeof(member->sql_host)) != NULL;
	return plan->standbys.count > 0 ? ha_defaults_host_toward(plan->standbys.host[0], member->sql_host, fault) :
									  ha_defaults_only_host(member->sql_host, fault);
}

/* Without a port in --address it is the running server's, or the configuration's. */
static bool
settle_defaults(Plan *plan, HaFault *fault)
{
	static char cluster_name[HA_PGDATA_VALUE_SIZE];
	const HaLocal *local = &plan->local;
	HaMember *member = &plan->member;
	long port = plan->running.port;

	if (!settle_host(plan, fault) ||
		(port == 0 && !ha_pgdata_setting_number(local->programs, local->config, "port", &port, fault)) ||
		(given.cluster == NULL &&
		 !ha_pgdata_setting(local->programs, local->config, "cluster_name", cluster_name, fault)))
		return false;
	if (given.cluster == NULL)
		given.cluster = ha_name_valid(cluster_name) ? cluster_name : USUAL_CLUSTER;
	plan->wishes.cluster = given.cluster;
	member->sql_port = member->sql_port == HA_DEFAULTS_NO_PORT ? (uint16_t) port : member->sql_port;
	ha_defaults_complete_peer(member);
	if (given.address == NULL || given.peer == NULL)
		ha_command_say("member %s of cluster %s: data directory \"%s\", address %s port %u, peer port %u", member->name,
					   given.cluster, local->data, member->sql_host, member->sql_port, member->peer_port);
	return ha_advertised_check(member, &plan->wishes, given.start, fault) &&
		(!given.start || ha_advertised_check_port(&plan->wishes, plan->running.port, given.service, fault));
}

/* A dry run does not move the settings of the command line, as the real one will. */
static bool
uses_files_alone(const Plan *plan)
{
	return given.start && !ha_server_keeps_command_line() && !(given.dry_run && plan->running.port != 0);
}

static bool
check_no_member(const HaLocal *local, HaFault *fault)
{
	if (ha_local_is_member(local) && !ha_files_exists(local->state) &&
		ha_files_exists(ha_path("%s/backup_label", local->data).text))
		return ha_fault(fault, "start the backup as a standalone server, then stop it with pg_ctl stop -m fast",
						"\"%s\" is a base backup of a member, and has never been started", local->data);
	if (ha_local_is_member(local))
		return ha_fault(fault,
						"after the member has left its cluster, or if the cluster is gone, run pg_haops uninstall",
						"\"%s\" is already a member of a cluster", local->data);
	return true;
}

/* It must be stopped cleanly or be about to be, and be able to lead. */
static bool
check_state(Plan *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	bool may_run = given.dry_run || (given.restart && plan->running.port != 0);
	pid_t pid;

	if (!given.initdb && takeover.scope == NULL)
		look_for_managers(local);
	if (!may_run && ha_pgdata_in_use(local->data, &pid))
		return ha_fault(fault, "add --restart, or stop the server first", "a server (process %d) is running in \"%s\"",
						(int) pid, local->data);
	if (!ha_pgdata_control(local->programs, local->data, &plan->control, fault))
		return false;
	if (plan->control.state == HA_CONTROL_SHUT_DOWN_STANDBY || plan->control.state == HA_CONTROL_FOLLOWING)
		return ha_fault(fault,
						"run pg_haops create on the primary, then pg_haops join on each standby; if the "
						"primary is lost, promote this standby first",
						"\"%s\" is a standby", local->data);
	if (plan->control.state != HA_CONTROL_SHUT_DOWN && !may_run)
		return ha_fault(fault, "start the server, then stop it with pg_ctl stop -m fast",
						"\"%s\" was not shut down cleanly: its state is \"%s\"", local->data, plan->control.state_text);
	return true;
}

static bool
check_settings(Plan *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;

	return settle_defaults(plan, fault) &&
		(strcmp(local->config, local->data) == 0 ||
		 ha_bring_check(&(HaLocalPlaces){.data = local->data, .config = local->config, .programs = local->programs},
						fault)) &&
		ha_settings_check_last_start(local, &plan->wishes, uses_files_alone(plan), fault) &&
		ha_settings_check(local, true, fault) && (given.no_tls || ha_settings_check_tls(local, fault)) &&
		check_losses(plan, fault) && (given.origin.is_restored || ha_quarantine_check(local, &plan->wishes, fault)) &&
		(given.initdb || ha_settings_check_address(local, &plan->wishes, ha_command_teller(), fault));
}

/* ---- Writing ---- */

static bool
make_key(Plan *plan, HaFault *fault)
{
	if (given.places.key != NULL)
		return true;
	if (!ha_mac_random(plan->key.byte, sizeof(plan->key.byte)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	plan->key.byte[0] &= 0xFE; /* the first key belongs to the first role (pgtools/login.h) */
	if (given.no_tls)
		ha_login_mark_no_tls(&plan->key);
	return true;
}

/* Version {0, 1}: this member alone, as it is. It has confirmed no heartbeat. */
static bool
make_hard(Plan *plan, HaHard *hard, HaFault *fault)
{
	HaTli tli = ha_pgdata_control_tli(&plan->control);
	HaConfig *config = &hard->config;

	memset(hard, 0, sizeof(*hard));
	if (!ha_mac_random(&hard->cluster, sizeof(hard->cluster)) ||
		!ha_mac_random(&plan->member.incarnation, sizeof(plan->member.incarnation)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	memcpy(hard->cluster.byte, given.origin.lineage, given.origin.lineage_bytes);
	hard->system_id = plan->control.system_id;
	hard->id = plan->member.id;
	hard->incarnation = plan->member.incarnation;
	ha_history_append(&hard->history, (HaHistoryEntry){0, tli, 0});
	config->version = (HaVersion){0, 1};
	config->leader = plan->member.id;
	config->member_count = 1;
	config->member[0] = plan->member;
	config->voters = ha_set_of(plan->member.id);
	config->rule.sync = given.sync > 0;
	config->rule.sync_set = given.sync > 0 ? ha_set_of(plan->member.id) : 0;
	config->k_wanted = given.sync > 0 ? (uint32_t) given.sync : 0;
	config->history = hard->history;
	config->tli_max = ha_archived_tli_max(&plan->local, ha_pgdata_tli_max(plan->local.data, tli));
	if (!given.with_etcd)
		return true;
	if (!ha_etcd_new_member(&config->member[config->member_count++], fault))
		return false;
	config->member[1].id = plan->member.id + 1; /* a learner at first: a sole voter leads without a wait */
	return true;
}

/* As settings of the cluster, so that every later member gets them. */
static bool
write_etcd(const Plan *plan, const HaHard *hard, HaFault *fault)
{
	static HaStatus status;
	static char next[HA_LEDGER_SIZE];
	HaPath path = ha_path("%s/" HA_LEDGER_FILE, plan->local.data);
	char *ledger = ha_files_read(path.text, HA_LEDGER_SIZE - 1, NULL);
	int count = ha_ledger_change(ledger != NULL ? ledger : "", plan->etcd_settings,
								 ha_path("%s, pg_haops create", ha_moment_text(ha_clock_wall_us()).text).text, next);

	free(ledger);
	status =
		(HaStatus){.cluster = hard->cluster, .system_id = hard->system_id, .config = hard->config, .has_config = true};
	snprintf(status.cluster_name, sizeof(status.cluster_name), "%s", given.cluster);
	return ha_etcd_store_create(&etcd, &status, fault) &&
		((count >= 0 && ha_files_write(path.text, next, strlen(next), 0600)) ||
		 ha_fault(fault, NULL, "could not write \"%s\": %s", path.text, strerror(errno)));
}

/* An existing server's service may create its socket directory, or name one. A server that ran has a usable one. */
static bool
choose_sockets(Plan *plan, HaFault *fault)
{
	bool is_new = given.initdb || given.origin.is_restored;

	return !(is_new || (given.start && plan->running.port == 0 && !ha_server_keeps_command_line())) ||
		ha_sockets_choose(&plan->local, is_new ? HA_SOCKETS_COPIED : HA_SOCKETS_OWN, &plan->wishes, ha_command_teller(),
						  fault);
}

static bool
write_all(Plan *plan, HaFault *fault)
{
	HaSetup setup;
	HaHard hard;
	bool ok;

	if (!make_key(plan, fault) || !make_hard(plan, &hard, fault) || !ha_setup_begin(&setup, &plan->local, fault))
		return false;
	if (ha_conffile_includes(ha_path("%s/postgresql.conf", plan->local.config).text, HA_LEDGER_FILE))
		ha_archived_offer_histories(plan->local.data);
	ok = ha_setup_role(&plan->local, &plan->key, fault) &&
		ha_pgdata_control(plan->local.programs, plan->local.data, &plan->control, fault) &&
		ha_setup_secrets(&plan->local, &plan->key, fault) && ha_settings_hba(&plan->local, &plan->wishes, fault) &&
		choose_sockets(plan, fault) && ha_settings_write(&plan->local, &plan->control, &plan->wishes, fault) &&
		ha_quarantine_found(&plan->local, &plan->wishes, given.with_etcd, fault) &&
		ha_settings_try_start(&plan->local,
							  given.no_tls ? "the server would not start with the settings of a member" :
											 "the server would not start with the settings of a member, which "
											 "include ssl = on",
							  "fix that setting, and try again", fault) &&
		ha_stamps_keep(plan->local.data, plan->local.major, HA_STAMPS_TAKE, fault) &&
		(!given.with_etcd || write_etcd(plan, &hard, fault)) && ha_setup_state(&plan->local, &hard, fault);
	if (ok)
		ha_setup_keep(&setup);
	else
		ha_setup_undo(&setup);
	if (!ok && given.with_etcd)
		(void) ha_etcd_store_remove(&etcd, &hard.config.member[1].incarnation, &(HaFault){0});
	return ok;
}

static bool
stop_server(Plan *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;

	return plan->running.port == 0 ||
		(ha_running_stop(&plan->running, fault) &&
		 ha_pgdata_control(local->programs, local->data, &plan->control, fault) &&
		 (plan->control.state == HA_CONTROL_SHUT_DOWN ||
		  ha_fault(fault, "try again when the server has finished crash recovery",
				   "the server was not shut down cleanly")));
}

/* The settings of another machine may keep the server from starting here, so --set counts from the first step on. */
static bool
apply_wishes_first(const Plan *plan, HaFault *fault)
{
	for (int i = 0; given.origin.is_restored && !given.dry_run && i < plan->wishes.setting_count; i++)
	{
		const char *setting = plan->wishes.setting[i];
		HaSpan name = {setting, (int) strcspn(setting, "=")};

		if (!ha_conf_is_include(name) &&
			!ha_restored_set(&plan->local, ha_path("%.*s", name.length, setting).text, setting + name.length + 1,
							 fault))
			return false;
	}
	return true;
}

/* The settings are gathered first, so that the checks see what the member will have. */
static bool
convert(Plan *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	bool by_patroni = takeover.scope != NULL; /* It writes the settings of its command line into the file, too. */
	HaSetup before;
	bool ok;

	given.origin = ha_origin_read(local->data, given.name);
	if (given.sync < 0 && given.origin.sync < HA_MEMBERS_MAX)
		given.sync = given.origin.sync;
	plan->member.flags |= given.origin.former.flags & HA_MEMBER_TAGS;
	if (given.origin.former.priority > 0)
		plan->member.priority = given.origin.former.priority;
	ha_running_look(&plan->running, local, given.log);
	if (given.restart && plan->running.port == 0 && !given.names_data && !by_patroni && !ha_local_is_member(local))
		return ha_fault(fault,
						"specify the running server's data directory with -D; to use this directory, "
						"replace --restart with --start",
						"no server is running in \"%s\"", local->data);
	if (!check_no_member(local, fault) || !check_state(plan, fault) || !ha_setup_begin(&before, local, fault))
		return false;
	if (plan->running.port != 0 && !by_patroni && (given.restart || given.dry_run))
		ha_standbys_find(&plan->standbys, local);
	plan->wishes.moves_command_line = given.restart && plan->running.port != 0 && !by_patroni &&
		!ha_server_is_managed();
	ok = apply_wishes_first(plan, fault) &&
		ha_settings_gather(local, plan->wishes.moves_command_line, given.dry_run, ha_command_teller(), fault) &&
		check_settings(plan, fault) &&
		(!by_patroni || ha_takeover_check(&takeover, local, &plan->control, plan->etcd_settings, fault)) &&
		(given.dry_run ||
		 ((!by_patroni || ha_takeover_await_expiry(&takeover, fault)) && stop_server(plan, fault) &&
		  write_all(plan, fault)));
	if (ok)
		ha_setup_keep(&before);
	else
		ha_setup_undo(&before);
	if (!ok)
		ha_running_restore(&plan->running);
	return ok;
}

/* Takes back an initdb that was for nothing. */
static void
take_back(const Plan *plan, bool existed)
{
	if (existed)
		ha_files_empty(plan->local.data);
	else
		ha_files_remove_tree(plan->local.data);
}

static bool
make_member(Plan *plan, HaFault *fault)
{
	HaLocalPlaces places = given.places;
	bool existed = ha_files_exists(given.places.data);
	bool ok;

	if (given.places.key != NULL && ha_login_uses_tls(&plan->key) == given.no_tls)
		return ha_fault(fault, "omit --key to generate a new key",
						"the key belongs to a cluster that was created %s --no-tls", given.no_tls ? "without" : "with");
	if (!ha_settings_try_wishes(places.programs, &(HaSettingsWishes){.no_tls = given.no_tls}, fault))
		return false;
	if (given.with_etcd &&
		!(ha_etcd_options_open(&etcd, &given.etcd, given.cluster, fault) &&
		  ha_etcd_options_changes(&given.etcd, plan->etcd_settings, fault) &&
		  ha_etcd_store_check(&etcd, &(HaUuid){{0}}, fault)))
		return false;
	places.key = NULL; /* where the server will look for it, not where it comes from */
	if (!given.initdb)
		return ha_local_open_plain(&plan->local, &places, fault) && convert(plan, fault);
	if (!ha_local_open_new(&plan->local, &places, fault) || !ha_private_claim(plan->local.data, fault))
		return false;
	ok = run_initdb(&plan->local, fault) && ha_local_settle(&plan->local, &places, fault) && check_state(plan, fault) &&
		check_settings(plan, fault);
	plan->wishes.statements = ok && ha_settings_can_preload(&plan->local, "pg_stat_statements");
	ok = ok && write_all(plan, fault);
	if (!ok)
		take_back(plan, existed);
	return ok;
}

/* ---- After ---- */

/* The first start takes a new timeline, and only restore_command can tell which numbers the archive has. */
static void
tell_unchecked_archive(const Plan *plan)
{
	const HaLocal *local = &plan->local;
	char mode[HA_PGDATA_VALUE_SIZE];
	char restore[HA_PGDATA_VALUE_SIZE];
	HaFault ignored;

	if (ha_pgdata_setting(local->programs, local->config, "archive_mode", mode, &ignored) && strcmp(mode, "off") != 0 &&
		ha_pgdata_setting(local->programs, local->config, "restore_command", restore, &ignored) && restore[0] == '\0')
		ha_command_say(
			"this server will switch to a new timeline, and could not check the archive for it, because "
			"restore_command is not set; if the archive already contains %08X.history, for example from a restore "
			"test, move the files of that timeline out of the archive, or archiving will stop",
			(unsigned) ha_pgdata_tli_max(local->data, ha_pgdata_control_tli(&plan->control)) + 1);
}

static void
tell_settings(const Plan *plan)
{
	const HaLocal *local = &plan->local;
	HaPath off = given.origin.is_recovered ? (HaPath){""} : ha_quarantine_describe(local->data);
	long limit_mb;
	HaFault ignored;

	ha_settings_tell_overridden(local, &plan->wishes, ha_command_teller());
	if (!given.initdb && !given.origin.is_recovered)
		tell_unchecked_archive(plan);
	if (plan->slots_unlimited &&
		ha_pgdata_setting_number(local->programs, local->config, "max_slot_wal_keep_size", &limit_mb, &ignored) &&
		limit_mb >= 0)
		ha_command_say("max_slot_wal_keep_size is now %ld MB: any replication slot that falls further behind is "
					   "invalidated, including your own slots",
					   limit_mb);
	if (off.text[0] != '\0')
		ha_command_say("postgresql.auto.conf turns these off, as in every copy of a member: %s; " HA_QUARANTINE_ADVICE,
					   off.text);
	if (given.sync > 0 && (plan->standbys.count > 0 || given.origin.is_restored))
		ha_command_say("commits are not synchronous until the first standby has joined");
	if (count_unlogged(local->data, false) > 0)
		ha_command_say(HA_UNLOGGED_WARNING);
}

static HaExit
start_it(Plan *plan)
{
	HaContact contact = {.key = plan->key};
	HaFault fault = {.text = ""};
	bool ok;

	ha_contact_add(&contact, plan->member.peer_host, plan->member.peer_port);
	ok = ha_launch_member(&plan->local, plan->running.log, given.service, &fault) &&
		ha_launch_await(&plan->local, &contact, plan->member.id, true, START_US, &fault);
	ha_contact_end(&contact);
	return ok ? HA_EXIT_OK : ha_command_fail(&command, &fault);
}

static void
tell_commands(const Plan *plan)
{
	if (takeover.scope != NULL)
		ha_takeover_tell_standbys(&takeover, &plan->local, given.peer, given.service);
	else
		ha_standbys_tell_commands(&plan->standbys, &plan->local, &plan->member, !given.with_etcd,
								  given.service || (given.dry_run && ha_files_is_directory("/run/systemd/system")));
}

static HaExit
tell_plan(const Plan *plan)
{
	ha_settings_foretell(&plan->local, &plan->control, &plan->wishes, ha_command_teller());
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
		printf("no problems found; to create the cluster, run this command %swithout --dry-run\n",
			   plan->running.port != 0 ? "with --restart and " : "");
	}
	if (takeover.scope != NULL || plan->standbys.count > 0)
		tell_commands(plan);
	return HA_EXIT_OK;
}

int
ha_cmd_create(int argc, char **argv)
{
	static Plan plan;
	HaFault fault = {.text = ""};
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code) || !read_given(&plan, &code))
		return code;
	ha_process_catch_signals();
	if ((takeover.scope == NULL && !become_owner(&plan, &fault)) || !make_member(&plan, &fault))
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
	code = given.start ? start_it(&plan) : HA_EXIT_OK;
	ha_key_wipe(&plan.key);
	if (code != HA_EXIT_OK)
		return code;
	if (given.start)
		ha_command_say("this member is the leader and accepts writes");
	else
		ha_command_say("start the server as usual; it will accept writes as soon as it becomes the leader");
	if (given.start && !given.service)
		ha_server_tell_unmanaged(&plan.local);
	if (!given.origin.is_restored)
		ha_command_say("to add views and alerts, run CREATE EXTENSION pg_haops");
	tell_commands(&plan);
	return HA_EXIT_OK;
}

int
ha_cmd_create_as_owner(int argc, char **argv)
{
	given.is_prepared = true;
	return ha_cmd_create(argc, argv);
}
