/*
 * software_cluster.c: upgrades a running cluster.
 *
 * Each member tells which version it runs. The nodes of the last release get a rolling restart, and the new leader then
 * updates the extension. A cluster that was upgraded with all members stopped needs only that last step.
 */
#include <stdio.h>
#include <string.h>

#include "common/process.h"
#include "operate/confirm.h"
#include "operate/restart.h"
#include "pgtools/login.h"
#include "pgtools/member_query.h"
#include "setup/price.h"
#include "upgrade/extensions.h"
#include "upgrade/removed_names.h"
#include "upgrade/software_parts.h"
#include "settings/renamed_check.h"
#include "upgrade/version_order.h"

#define OPENING_S 60
#define POLL_US (100 * HA_US_PER_MS)
#define POLLS_MAX 50

/* This is what the members have said last. */
typedef struct Survey
{
	HaStatus leader;
	HaVersions versions;
	HaSet outdated; /* These nodes run an older version. */
} Survey;

static HaPgTarget
leader_target(const HaReach *reach, const HaStatus *leader)
{
	return ha_member_target(&reach->contact.key, ha_config_member(&leader->config, leader->id));
}

static bool
runs_this_version(const HaStatus *member)
{
	return strcmp(member->software, HA_VERSION) == 0;
}

/* ---- Members ---- */

[[nodiscard]] static bool
check_installed(const HaReach *reach, const HaMember *member, HaFault *fault)
{
	char installed[HA_STATUS_SOFTWARE_SIZE];

	if (!ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL(HA_UPGRADE_INSTALLED_SQL), installed,
						 sizeof(installed), fault))
		return false;
	ha_fault_clean(installed);
	if (strcmp(installed, HA_VERSION) != 0)
		return ha_fault(fault, "install the same version on all machines, then run this again",
						"%s has pg_haops %s installed, not " HA_VERSION, member->name, installed);
	return true;
}

/* A node that does not answer may run an old library, which evaluates no alert rules over the new extension. */
[[nodiscard]] static bool
survey_members(HaReach *reach, Survey *survey, HaFault *fault)
{
	const HaConfig *config = &survey->leader.config;

	survey->outdated = 0;
	if (!ha_contact_leader(&reach->contact, &survey->leader, NULL, reach->limit_us, fault))
		return false;
	ha_versions_ask(reach, &survey->leader, ha_config_members(config), HA_CONTACT_ONE_US, &survey->versions);
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];
		const char *version = survey->versions.of[member->id];

		if (ha_set_has(survey->versions.incompatible, member->id))
			return ha_fault(fault, HA_OPERATOR_PROTOCOL_HINT, "%s uses an incompatible peer protocol", member->name);
		if (ha_version_is_older(HA_VERSION, version))
			return ha_fault(fault, "run this command with the newer version of pg_haops",
							"%s runs pg_haops %s, but this program is " HA_VERSION, member->name, version);
		if ((member->flags & HA_MEMBER_DATA) == 0 || strcmp(version, HA_VERSION) == 0)
			continue;
		if (version[0] == '\0')
			return ha_fault(fault, "start that member, or remove it with pg_haops leave --member", "%s does not answer",
							member->name);
		if (!check_installed(reach, member, fault) || !ha_renamed_check_node(&reach->contact.key, member, fault))
			return false;
		survey->outdated |= ha_set_of(member->id);
	}
	return true;
}

/* Every reason to refuse the restarts of an upgrade belongs here. The rolling restart then makes its own checks. */
[[nodiscard]] static bool
check_rolling(const HaUpgrade *upgrade, const Survey *survey, HaFault *fault)
{
	const HaConfig *config = &survey->leader.config;
	bool can_spare_voter = ha_set_count(config->voters) > 2 || ha_config_manual(config);
	bool has_standby = ha_set_count(ha_config_data(config)) > 1;

	if (!can_spare_voter || !has_standby)
		return ha_fault(fault, "restart the servers yourself, then run this again",
						"a rolling upgrade needs at least two nodes and a witness");

	/* Only the new library knows what the update needs, so an old leader cannot try it. */
	if (runs_this_version(&survey->leader))
		return ha_extensions_check(upgrade->reach, &survey->leader, fault);
	return ha_removed_names_check(upgrade->reach, &survey->leader, true, fault);
}

static void
show_plan(const HaUpgrade *upgrade, const Survey *survey)
{
	const char *verb = "will";

	if (upgrade->dry_run)
		verb = "would";
	for (HaSet rest = survey->outdated; rest != 0; rest &= rest - 1)
	{
		HaId id = ha_set_first(rest);
		const char *how = "";

		if (id == survey->leader.id)
			how = " last, by a switchover";
		printf("%s runs %s and %s be restarted%s\n", ha_config_member(&survey->leader.config, id)->name,
			   survey->versions.of[id], verb, how);
	}
}

[[nodiscard]] static bool
restart_outdated(const HaUpgrade *upgrade, Survey *survey, HaFault *fault)
{
	static HaRestart restart;

	if (!check_rolling(upgrade, survey, fault))
		return false;
	show_plan(upgrade, survey);
	restart = (HaRestart){.reach = upgrade->reach, .wait_us = upgrade->wait_us, .chosen = survey->outdated};
	if (upgrade->dry_run)
		return ha_restart_check_rolling(&restart, fault);
	if (!ha_restart_rolling(&restart, fault))
		return false;

	/* The switchover has set this flag, but await_login() must also find a leader that takes no writes. */
	upgrade->reach->contact.writable = false;
	if (!survey_members(upgrade->reach, survey, fault))
		return false;
	if (survey->outdated != 0)
		return ha_fault(fault, "check which pg_haops.so its server loads, then run this again",
						"%s still runs an older version",
						ha_config_member(&survey->leader.config, ha_set_first(survey->outdated))->name);
	return true;
}

/* Witnesses and the backup server are restarted on their own machines. */
static void
show_other_services(const HaReach *reach, const Survey *survey)
{
	char slot[8];

	for (uint32_t i = 0; i < survey->leader.config.member_count; i++)
	{
		const HaMember *member = &survey->leader.config.member[i];
		const char *version = survey->versions.of[member->id];
		const char *state = "still runs ";

		if ((member->flags & (HA_MEMBER_DATA | HA_MEMBER_ARBITER)) != 0 || strcmp(version, HA_VERSION) == 0)
			continue;
		if (version[0] == '\0')
			state = "does not answer";
		printf("witness %s %s%s: install " HA_VERSION " on its machine, and restart the witness\n", member->name, state,
			   version);
	}
	if (ha_pgconn_value(leader_target(reach, &survey->leader),
						HA_SQL("SELECT 1 FROM pg_replication_slots WHERE slot_name = '" HA_LOGIN_BACKUP "'"), slot,
						sizeof(slot), HA_FAULT_IGNORED) &&
		slot[0] != '\0')
		printf("restart the backup server with " HA_VERSION ", if you have not yet\n");
}

/* ---- Databases ---- */

[[nodiscard]] static bool
try_login(const HaReach *reach, const HaStatus *leader, HaFault *fault)
{
	if (ha_status_opens(leader))
		return ha_contact_tell_opening(leader, fault);
	return ha_pgconn_value(leader_target(reach, leader), HA_SQL("SELECT 1"), NULL, 0, fault);
}

/* Just after all members were started, the leader may still wait for a standby, and has yet to create our role. */
[[nodiscard]] static bool
await_login(HaReach *reach, HaStatus *leader, HaFault *fault)
{
	for (int waited_s = 0; ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault); waited_s++)
	{
		if (try_login(reach, leader, fault))
			return true;
		if (waited_s == 0)
			ha_command_say("waiting for the leader to accept writes and logins");
		if (waited_s == OPENING_S || !ha_process_pause(HA_SECOND_US))
			break;
	}
	return false;
}

[[nodiscard]] static bool
update_databases(HaReach *reach, HaStatus *leader, HaFault *fault)
{
	if (!await_login(reach, leader, fault) || !ha_extensions_update(reach, leader, fault))
		return false;

	/* The leader counts the outdated databases with a delay, and a status right after the upgrade should name none. */
	for (int i = 0; i < POLLS_MAX; i++)
	{
		if (!ha_contact_leader(&reach->contact, leader, NULL, reach->limit_us, fault))
			return false;
		if (leader->outdated_databases == 0 || !ha_process_pause(POLL_US))
			break;
	}
	return true;
}

[[nodiscard]] static bool
preview_databases(HaReach *reach, HaStatus *leader, HaFault *fault)
{
	if (runs_this_version(leader))
		return await_login(reach, leader, fault) && ha_extensions_preview(reach, leader, true, fault);
	puts("the extension would then be updated in every database that has it");
	return true;
}

/* ---- The default of a new cluster ---- */

static bool
witnesses_are_upgraded(const Survey *survey)
{
	const HaConfig *config = &survey->leader.config;

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		bool is_witness = (member->flags & (HA_MEMBER_DATA | HA_MEMBER_ARBITER)) == 0;

		if (is_witness && strcmp(survey->versions.of[member->id], HA_VERSION) != 0)
			return false;
	}
	return true;
}

/* A stored mode stays, unless the user agrees. */
[[nodiscard]] static bool
offer_auto(const HaUpgrade *upgrade, const Survey *survey, HaFault *fault)
{
	const HaConfig *config = &survey->leader.config;
	const HaRequest request = {.kind = HA_REQUEST_SET_SYNC, .is_auto = true};
	HaReply reply;

	if (config->is_auto || config->k_wanted > 0 || ha_config_auto_k(config) == 0)
		return true;
	puts("commits are asynchronous, so a failover can lose the last ones; with sync auto it loses none, and each "
		 "commit waits for a round trip to a standby, which pg_haops doctor shows");
	puts(HA_PRICE_EXCEPTION);
	if (upgrade->dry_run || !witnesses_are_upgraded(survey) || !ha_confirm_offer("Switch to sync auto now?"))
	{
		puts("to switch, run pg_haops sync auto when all members have this version");
		return true;
	}
	if (!ha_contact_request(&upgrade->reach->contact, 0, &request, &reply, upgrade->reach->limit_us, fault))
		return ha_fault_prefix(fault, "the upgrade is complete, but the mode was not changed: ");
	puts("the mode is now auto; pg_haops sync 0 changes it back");
	return true;
}

bool
ha_upgrade_cluster(const HaUpgrade *upgrade, HaFault *fault)
{
	static Survey survey;

	if (!survey_members(upgrade->reach, &survey, fault))
		return false;
	if (survey.outdated != 0 && !restart_outdated(upgrade, &survey, fault))
		return false;
	if (upgrade->dry_run)
	{
		if (!preview_databases(upgrade->reach, &survey.leader, fault))
			return false;
		puts("nothing was changed");
	}
	else
	{
		if (!update_databases(upgrade->reach, &survey.leader, fault))
			return false;
		puts("all nodes and databases have pg_haops " HA_VERSION);
	}
	show_other_services(upgrade->reach, &survey);
	return offer_auto(upgrade, &survey, fault);
}
