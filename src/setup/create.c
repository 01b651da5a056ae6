/*
 * create.c: see create.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/pure/text.h"
#include "manager/launch.h"
#include "manager/manager.h"
#include "operate/databases.h"
#include "operate/reach.h"
#include "operate/unlogged.h"
#include "common/path.h"
#include "member/archived.h"
#include "settings/bring.h"
#include "settings/quarantine.h"
#include "settings/restored.h"
#include "settings/setup.h"
#include "settings/sockets.h"
#include "member/stamps.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "common/private.h"
#include "common/mac.h"
#include "common/process.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "pgtools/schema.h"
#include "setup/advertised.h"
#include "manager/server.h"
#include "setup/create.h"
#include "setup/defaults.h"
#include "etcd/store.h"
#include "common/clock.h"
#include "common/moment.h"

#define INITDB_LIMIT_US (600 * 1000 * HA_US_PER_MS)
#define ASK_US (10 * HA_SECOND_US)
#define START_US (60 * 1000 * HA_US_PER_MS)

/* ---- What was given ---- */

static const char *
or_default(const char *value, const HaPath *usual)
{
	return value != NULL || usual->text[0] == '\0' ? value : usual->text;
}

bool
ha_create_read_patroni(HaCreate *plan, HaFault *fault)
{
	static HaPath cluster;
	static HaPath tags;

	cluster = ha_takeover_name(plan->takeover->scope);
	plan->given->cluster = or_default(plan->given->cluster, &cluster);
	if (!ha_etcd_options_open(plan->takeover->etcd, &plan->given->etcd, plan->given->cluster, fault) ||
		!ha_takeover_read(plan->takeover, fault))
		return false;
	plan->given->name = or_default(plan->given->name, &plan->takeover->name);
	plan->given->address = or_default(plan->given->address, &plan->takeover->address);
	plan->given->peer = or_default(plan->given->peer, &plan->takeover->peer);
	if (plan->given->sync == HA_ORIGIN_SYNC_UNKNOWN && plan->takeover->patroni.sync > 0)
		plan->given->sync = plan->takeover->patroni.sync < HA_MEMBERS_MAX ? plan->takeover->patroni.sync :
																			HA_MEMBERS_MAX - 1;
	if (plan->takeover->primary != NULL && plan->takeover->primary->web_tags[0] != '\0' &&
		plan->given->settings.count < HA_OPTION_LIST_MAX)
	{
		tags = ha_path("pg_haops.web_tags=%s", plan->takeover->primary->web_tags);
		memmove(plan->given->settings.item + 1, plan->given->settings.item,
				plan->given->settings.count++ * sizeof(plan->given->settings.item[0]));
		plan->given->settings.item[0] = tags.text;
	}
	plan->given->start = plan->given->restart = true;
	return (plan->given->name != NULL && plan->given->address != NULL && plan->given->peer != NULL) ||
		ha_fault(fault, "specify --name, --address and --peer, as printed by --dry-run",
				 "could not find Patroni's leader in etcd");
}

bool
ha_create_become_owner(HaCreate *plan, HaFault *fault)
{
	return (plan->given->is_prepared || ha_server_prepare(&plan->given->places, plan->given->service, fault)) &&
		ha_reach_become_with_key(&plan->given->places, &plan->key, fault);
}

/* ---- The data directory ---- */

static bool
run_initdb(const HaCreate *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	char program[PATH_MAX];
	const char *argv[8 + HA_OPTION_LIST_MAX] =
		{program, "-D", local->data, "--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256"};
	/* It takes the server's locale from our environment; only what it says itself is not translated. */
	const char *const environment[] = {"LANGUAGE=C", NULL};
	const HaProcessJob job = {.argv = argv,
							  .environment = environment,
							  .keep_environment = true,
							  .limit_us = INITDB_LIMIT_US};
	HaProcessEnd end;

	for (int i = 0; i < plan->given->initdb_options.count; i++)
		argv[6 + i] = plan->given->initdb_options.item[i];
	if (ha_files_path(program, local->programs, "initdb") && ha_process_run(&job, &end))
		return true;
	return ha_fault(fault, NULL, "could not create the data directory: initdb %s", ha_process_end_text(&end).text);
}

/* This function prints the fault before, so that the user sees all obstacles in one run. */
static void
note(bool ok, const HaFault *found, HaFault *last)
{
	if (ok || strcmp(found->text, last->text) == 0)
		return;
	if (last->text[0] != '\0')
		ha_command_put_line("create", "error: ", last->text);
	if (last->hint[0] != '\0')
		ha_command_put_line("create", "hint: ", last->hint);
	*last = *found;
}

/* Only a running server knows the names. */
static HaPath
name_unlogged(const HaCreate *plan)
{
	static HaReach reach;

	if (plan->running.port == 0)
		return (HaPath){""};
	reach = (HaReach){.places.data = plan->local.data, .is_standalone = true, .limit_us = ASK_US};
	return ha_unlogged_names(&reach, NULL);
}

static bool
check_unlogged(const HaCreate *plan, HaFault *fault)
{
	return plan->given->lose_unlogged || ha_pgdata_count_unlogged(plan->local.data, true) == 0 ||
		ha_fault(fault,
				 "set these tables (pg_class.relpersistence = 'u') to LOGGED or dump them, or specify --lose-unlogged",
				 "the server has unlogged tables that contain rows%s; " HA_UNLOGGED_WARNING, name_unlogged(plan).text);
}

static bool
check_unset(const HaLocal *local, const char *name, const char *hint, const char *why, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];

	return ha_pgdata_setting(local->programs, local->config, name, value, fault) &&
		(value[0] == '\0' || ha_fault(fault, hint, "%s is set%s", name, why));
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
	if (ha_files_glob(local->data, "pg_replslot/repmgr_slot_*", GLOB_NOSORT, &slots) == 0)
		warn_of_manager("repmgr", "a replication slot named repmgr_slot_* exists");
	else if (ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", libraries,
							   HA_FAULT_IGNORED) &&
			 strstr(libraries, "repmgr") != NULL)
		warn_of_manager("repmgr", "shared_preload_libraries contains repmgr");
	globfree(&slots);
}

static bool
settle_host(HaCreate *plan, HaFault *fault)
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
settle_defaults(HaCreate *plan, HaFault *fault)
{
	static char cluster_name[HA_PGDATA_VALUE_SIZE];
	const HaLocal *local = &plan->local;
	HaMember *member = &plan->member;
	long port = plan->running.port;

	if (!settle_host(plan, fault) ||
		(port == 0 && !ha_pgdata_setting_number(local->programs, local->config, "port", &port, fault)) ||
		(plan->given->cluster == NULL &&
		 !ha_pgdata_setting(local->programs, local->config, "cluster_name", cluster_name, fault)))
		return false;
	if (plan->given->cluster == NULL)
		plan->given->cluster = ha_name_valid(cluster_name) ? cluster_name : HA_CREATE_USUAL_CLUSTER;
	plan->wishes.cluster = plan->given->cluster;
	member->sql_port = member->sql_port == HA_DEFAULTS_NO_PORT ? (uint16_t) port : member->sql_port;
	ha_defaults_complete_peer(member);
	if (plan->given->address == NULL || plan->given->peer == NULL)
		ha_command_say("member %s of cluster %s: data directory \"%s\", address %s port %u, peer port %u", member->name,
					   plan->given->cluster, local->data, member->sql_host, member->sql_port, member->peer_port);
	return ha_advertised_check(member, &plan->wishes, plan->given->start, fault) &&
		(!plan->given->start ||
		 ha_advertised_check_port(&plan->wishes, plan->running.port, plan->given->service, fault));
}

/* A dry run does not move the settings of the command line, as the real one will. */
static bool
uses_files_alone(const HaCreate *plan)
{
	return plan->given->start && !ha_manager()->keeps_command_line &&
		!(plan->given->dry_run && plan->running.port != 0);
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
check_state(HaCreate *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	bool may_run = plan->given->dry_run || (plan->given->restart && plan->running.port != 0);
	pid_t pid;

	if (!plan->given->initdb && plan->takeover->scope == NULL)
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
check_settings(HaCreate *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	HaFault found = {.text = ""};
	char value[HA_PGDATA_VALUE_SIZE];
	bool is_settled;

	*fault = found;
	if (!ha_pgdata_setting(local->programs, local->config, "max_slot_wal_keep_size", value, fault))
		return false;
	plan->slots_unlimited = !plan->given->initdb && strcmp(value, "-1") == 0;
	note(is_settled = settle_defaults(plan, &found), &found, fault);
	note(strcmp(local->config, local->data) == 0 ||
			 ha_bring_check(&(HaLocalPlaces){.data = local->data, .config = local->config, .programs = local->programs},
							&found),
		 &found, fault);
	note(!is_settled || ha_settings_check_last_start(local, &plan->wishes, uses_files_alone(plan), &found), &found,
		 fault);
	for (int i = 0; i < HA_SETTINGS_CHECKS; i++)
		note(ha_settings_check_one(local, true, i, &found), &found, fault);
	note(plan->given->no_tls || ha_settings_check_tls(local, &found), &found, fault);
	note(plan->given->sync != HA_ORIGIN_SYNC_UNKNOWN ||
			 check_unset(local, "synchronous_standby_names",
						 "specify --sync K to wait for K standbys, --sync auto, or --sync 0 for asynchronous mode",
						 ", but pg_haops will manage this setting", &found),
		 &found, fault);
	note(check_unset(local, "archive_cleanup_command", "remove archive_cleanup_command from the configuration",
					 ": a primary ignores it, but every standby would delete WAL from the archive", &found),
		 &found, fault);
	note(check_unlogged(plan, &found), &found, fault);
	note(plan->given->origin.is_restored || ha_quarantine_check(local, &plan->wishes, &found), &found, fault);
	note(!plan->given->start || ha_launch_check_log(plan->given->log, &found), &found, fault);
	note(!is_settled || plan->given->initdb ||
			 ha_settings_check_address(local, &plan->wishes, ha_command_teller(), &found),
		 &found, fault);
	return fault->text[0] == '\0';
}

/* ---- Writing ---- */

static bool
make_key(HaCreate *plan, HaFault *fault)
{
	if (plan->given->places.key != NULL)
		return true;
	if (!ha_mac_random(plan->key.byte, sizeof(plan->key.byte)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	plan->key.byte[0] &= 0xFE; /* the first key belongs to the first role (pgtools/login.h) */
	if (plan->given->no_tls)
		ha_login_mark_no_tls(&plan->key);
	return true;
}

/* Version {0, 1}: this member alone, as it is. It has confirmed no heartbeat. */
static bool
make_hard(HaCreate *plan, HaHard *hard, HaFault *fault)
{
	HaTli tli = ha_pgdata_control_tli(&plan->control);
	HaConfig *config = &hard->config;

	memset(hard, 0, sizeof(*hard));
	if (!ha_mac_random(&hard->cluster, sizeof(hard->cluster)) ||
		!ha_mac_random(&plan->member.incarnation, sizeof(plan->member.incarnation)))
		return ha_fault(fault, NULL, "could not generate random numbers");
	memcpy(hard->cluster.byte, plan->given->origin.lineage, plan->given->origin.lineage_bytes);
	hard->system_id = plan->control.system_id;
	hard->id = plan->member.id;
	hard->incarnation = plan->member.incarnation;
	ha_history_append(&hard->history, (HaHistoryEntry){0, tli, 0});
	config->version = (HaVersion){0, 1};
	config->leader = plan->member.id;
	config->member_count = 1;
	config->member[0] = plan->member;
	config->voters = ha_set_of(plan->member.id);
	if (plan->given->sync == HA_ORIGIN_SYNC_UNKNOWN)
		plan->given->sync = HA_SYNC_AUTO;
	config->is_auto = plan->given->sync == HA_SYNC_AUTO;
	config->rule.sync = plan->given->sync > 0;
	config->rule.sync_set = plan->given->sync > 0 ? ha_set_of(plan->member.id) : 0;
	config->k_wanted = plan->given->sync > 0 ? (uint32_t) plan->given->sync : 0;
	config->history = hard->history;
	config->tli_max = ha_archived_tli_max(&plan->local, ha_pgdata_tli_max(plan->local.data, tli));
	if (!plan->given->with_etcd)
		return true;
	if (!ha_etcd_new_member(&config->member[config->member_count++], fault))
		return false;
	config->member[1].id = plan->member.id + 1; /* a learner at first: a sole voter leads without a wait */
	return true;
}

/* As settings of the cluster, so that every later member gets them. */
static bool
write_etcd(const HaCreate *plan, const HaHard *hard, HaFault *fault)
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
	snprintf(status.cluster_name, sizeof(status.cluster_name), "%s", plan->given->cluster);
	return ha_etcd_store_create(plan->takeover->etcd, &status, fault) &&
		(count >= 0 || ha_fault(fault, NULL, "the settings are too long")) &&
		ha_files_write(path.text, next, strlen(next), 0600, fault);
}

/* An existing server's service may create its socket directory, or name one. A server that ran has a usable one. */
static bool
choose_sockets(HaCreate *plan, HaFault *fault)
{
	bool is_new = plan->given->initdb || plan->given->origin.is_restored;

	return !(is_new || (plan->given->start && plan->running.port == 0 && !ha_manager()->keeps_command_line)) ||
		ha_sockets_choose(&plan->local, is_new ? HA_SOCKETS_COPIED : HA_SOCKETS_OWN, &plan->wishes, ha_command_teller(),
						  fault);
}

static bool
write_all(HaCreate *plan, HaFault *fault)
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
		ha_quarantine_found(&plan->local, &plan->wishes, plan->given->with_etcd, fault) &&
		ha_settings_try_start(&plan->local,
							  plan->given->no_tls ? "the server would not start with the settings of a member" :
													"the server would not start with the settings of a member, which "
													"include ssl = on",
							  "fix that setting, and try again", fault) &&
		ha_stamps_keep(plan->local.data, plan->local.major, HA_STAMPS_TAKE, fault) &&
		(!plan->given->with_etcd || write_etcd(plan, &hard, fault)) && ha_setup_state(&plan->local, &hard, fault);
	if (ok)
		ha_setup_keep(&setup);
	else
		ha_setup_undo(&setup);
	if (!ok && plan->given->with_etcd)
		(void) ha_etcd_store_remove(plan->takeover->etcd, &hard.config.member[1].incarnation, HA_FAULT_IGNORED);
	return ok;
}

static bool
stop_server(HaCreate *plan, HaFault *fault)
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
apply_wishes_first(const HaCreate *plan, HaFault *fault)
{
	for (int i = 0; plan->given->origin.is_restored && !plan->given->dry_run && i < plan->wishes.setting_count; i++)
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
convert(HaCreate *plan, HaFault *fault)
{
	const HaLocal *local = &plan->local;
	bool by_patroni = plan->takeover->scope !=
		NULL; /* It writes the settings of its command line into the file, too. */
	HaSetup before;
	bool ok;

	plan->given->origin = ha_origin_read(local->data, plan->given->name);
	if (plan->given->sync == HA_ORIGIN_SYNC_UNKNOWN && plan->given->origin.sync < HA_MEMBERS_MAX)
		plan->given->sync = plan->given->origin.sync;
	plan->member.flags |= plan->given->origin.former.flags & HA_MEMBER_TAGS;
	if (plan->given->origin.former.priority > 0)
		plan->member.priority = plan->given->origin.former.priority;
	ha_running_look(&plan->running, local, plan->given->log);
	if (plan->given->restart && plan->running.port == 0 && !plan->given->names_data && !by_patroni &&
		!ha_local_is_member(local))
		return ha_fault(fault,
						"specify the running server's data directory with -D; to use this directory, "
						"replace --restart with --start",
						"no server is running in \"%s\"", local->data);
	if (!check_no_member(local, fault) || !check_state(plan, fault) || !ha_setup_begin(&before, local, fault))
		return false;
	if (plan->running.port != 0 && !by_patroni && (plan->given->restart || plan->given->dry_run))
		ha_standbys_find(&plan->standbys, local);
	plan->wishes.moves_command_line = plan->given->restart && plan->running.port != 0 && !by_patroni &&
		!ha_manager()->has_command_line;
	ok = apply_wishes_first(plan, fault) &&
		ha_settings_gather(local, plan->wishes.moves_command_line, plan->given->dry_run, ha_command_teller(), fault) &&
		check_settings(plan, fault) &&
		(!by_patroni || ha_takeover_check(plan->takeover, local, &plan->control, plan->etcd_settings, fault)) &&
		(plan->given->dry_run ||
		 ((!by_patroni || ha_takeover_await_expiry(plan->takeover, fault)) && stop_server(plan, fault) &&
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
take_back(const HaCreate *plan, bool existed)
{
	if (existed)
		(void) ha_files_empty(plan->local.data, HA_FILE_WARN);
	else
		(void) ha_files_remove_tree(plan->local.data, HA_FILE_WARN);
}

bool
ha_create_make(HaCreate *plan, HaFault *fault)
{
	HaLocalPlaces places = plan->given->places;
	bool existed = ha_files_exists(plan->given->places.data);
	HaSettingsWishes wishes = {.no_tls = plan->given->no_tls};
	bool ok;

	if (plan->given->places.key != NULL && ha_login_uses_tls(&plan->key) == plan->given->no_tls)
		return ha_fault(fault, "omit --key to generate a new key",
						"the key belongs to a cluster that was created %s --no-tls",
						plan->given->no_tls ? "without" : "with");
	for (int i = 0; i < plan->given->settings.count; i++)
		wishes.setting[wishes.setting_count++] = plan->given->settings.item[i];
	if (!ha_settings_try_wishes(places.programs, &wishes, fault))
		return false;
	if (plan->given->with_etcd &&
		!(ha_etcd_options_open(plan->takeover->etcd, &plan->given->etcd, plan->given->cluster, fault) &&
		  ha_etcd_options_changes(&plan->given->etcd, plan->etcd_settings, fault) &&
		  ha_etcd_store_check(plan->takeover->etcd, &(HaUuid){{0}}, fault)))
		return false;
	places.key = NULL; /* where the server will look for it, not where it comes from */
	if (!plan->given->initdb)
		return ha_local_open_plain(&plan->local, &places, fault) && convert(plan, fault);
	if (!ha_local_open_new(&plan->local, &places, fault) || !ha_private_claim(plan->local.data, fault))
		return false;
	ok = run_initdb(plan, fault) && ha_local_settle(&plan->local, &places, fault) && check_state(plan, fault) &&
		check_settings(plan, fault);
	plan->wishes.statements = ok && ha_settings_can_preload(&plan->local, "pg_stat_statements");
	ok = ok && write_all(plan, fault);
	if (!ok)
		take_back(plan, existed);
	return ok;
}

/* This function only chooses a piece of advice, so a question that fails counts as a no. */
static bool
finds_extension(const HaCreate *plan)
{
	char home[HA_DATABASE_NAME_SIZE];
	char version[HA_STATUS_SOFTWARE_SIZE];
	HaMemberLogin login = {&plan->key, &plan->member, "pg_haops", .limit_us = ASK_US};

	if (!ha_pgconn_value(ha_member_login(&login), HA_SQL(HA_SCHEMA_HOME_SQL), home, sizeof(home), HA_FAULT_IGNORED))
		return false;
	login.database = home;
	if (!ha_pgconn_value(ha_member_login(&login), HA_SQL(HA_SCHEMA_VERSION_SQL), version, sizeof(version),
						 HA_FAULT_IGNORED))
		return false;
	return version[0] != '\0';
}

bool
ha_create_start(HaCreate *plan, HaFault *fault)
{
	HaContact contact = {.key = plan->key};
	bool ok;

	ha_contact_add(&contact, plan->member.peer_host, plan->member.peer_port);
	ok = ha_launch_member(&plan->local, plan->running.log, plan->given->service, fault) &&
		ha_launch_await(&plan->local, &contact, plan->member.id, true, START_US, fault);
	ha_contact_end(&contact);
	plan->has_extension = ok && finds_extension(plan);
	return ok;
}
