/*
 * cmd_install_extension.c: `pg_haops install-extension` creates or updates the extension in every database.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "upgrade/extensions.h"

#define SERVER_SQL \
	"SELECT concat(pg_is_in_recovery(), current_setting('is_superuser')::boolean," \
	" EXISTS (SELECT FROM pg_settings WHERE name = 'pg_stat_statements.max'))"

/* The letters, t or f, of the answer to SERVER_SQL. */
enum
{
	IS_STANDBY,
	IS_SUPERUSER,
	HAS_STATEMENTS
};

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true, .allows_standalone = true};
static HaStatus leader;

static const HaOption options[] = {HA_REACH_OPTIONS(reach), {0}};

static const HaCommand command = {"install-extension",
								  "[OPTION]...",
								  "Creates or updates the extension pg_haops in every database, and creates\n"
								  "pg_stat_statements if it is preloaded. New databases get both from template1.\n"
								  "It also works on a primary outside a cluster.",
								  options,
								  false,
								  0};

static void
report_database(void *failures, const HaDatabase *database, const char *version, const HaFault *fault)
{
	*(int *) failures += fault != NULL;
	if (fault != NULL)
		ha_command_say("database %s: %s", database->label, fault->text);
	else if (version[0] == '\0')
		printf("database %s: installed\n", database->label);
	else if (strcmp(version, HA_VERSION) == 0)
		printf("database %s: up to date\n", database->label);
	else
		printf("database %s: updated from %s\n", database->label, version);
}

/* A node with an older library would evaluate no rules over the new extension. */
static bool
find_leader(HaFault *fault)
{
	static HaVersions versions;

	if (!ha_contact_leader(&reach.contact, &leader, NULL, reach.limit_us, fault))
		return false;
	ha_versions_ask(&reach, &leader, ha_config_data(&leader.config), HA_CONTACT_ONE_US, &versions);
	for (uint32_t i = 0; i < leader.config.member_count; i++)
	{
		const HaMember *member = &leader.config.member[i];
		const char *version = versions.of[member->id];

		if (version[0] != '\0' && strcmp(version, HA_VERSION) != 0)
			return ha_fault(fault, HA_VERSIONS_MIXED_HINT, "%s runs pg_haops %s, but this program is " HA_VERSION,
							member->name, version);
		if (version[0] == '\0' && (member->flags & HA_MEMBER_DATA) != 0 && leader.outdated_databases > 0)
			return ha_fault(fault, "start that member, then run pg_haops upgrade",
							"%s does not answer, and may run an older version", member->name);
	}
	return true;
}

static bool
install(HaFault *fault)
{
	char facts[4] = "";
	int failures = 0;

	if (!reach.is_standalone && !find_leader(fault))
		return false;
	if (!ha_pgconn_value(ha_databases_target(&reach, ha_config_member(&leader.config, leader.id), NULL, "pg_haops"),
						 HA_SQL(SERVER_SQL), facts, sizeof(facts), fault))
		return false;
	if (facts[IS_STANDBY] == 't')
		return ha_fault(fault, "run this on the primary", "the server is a standby");
	if (reach.is_standalone && facts[IS_SUPERUSER] != 't')
		return ha_fault(fault, "set PGUSER to a superuser", "only a superuser can create the extension");
	if (!ha_extensions_install(&reach, &leader, report_database, &failures, fault))
		return false;
	if (facts[HAS_STATEMENTS] != 't')
		ha_command_say(
			"for statement statistics, add pg_stat_statements to shared_preload_libraries, restart the server, and "
			"run this command again");
	return failures == 0 ||
		ha_fault(fault, "fix the cause shown above, then run this again",
				 "could not install the extension in %d database%s", failures, failures == 1 ? "" : "s");
}

int
ha_cmd_install_extension(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) || !ha_reach_open(&reach, &command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	return ha_reach_end(&reach, &command, install(&fault), &fault);
}
