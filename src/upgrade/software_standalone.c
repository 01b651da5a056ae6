/*
 * software_standalone.c: upgrades a server outside a cluster.
 *
 * No other server can take over from this one, so its administrator chooses the time of the restart. The program only
 * checks that the restart has taken place, and updates the extension.
 */
#include <stdio.h>
#include <string.h>

#include "upgrade/extensions.h"
#include "upgrade/software_parts.h"

/* The answer is empty if the library is not preloaded. Version 1.0 has no setting that names it. */
#define RUNNING_SQL \
	"SELECT coalesce(current_setting('pg_haops.version', true), '1.0') FROM pg_settings" \
	" WHERE name = 'pg_haops.state_directory'"

[[nodiscard]] static bool
read_value(const HaReach *reach, const char *sql, char answer[HA_STATUS_SOFTWARE_SIZE], HaFault *fault)
{
	if (!ha_pgconn_value(ha_databases_target(reach, NULL, NULL, "pg_haops"), HA_SQL(sql), answer,
						 HA_STATUS_SOFTWARE_SIZE, fault))
		return false;
	ha_fault_clean(answer);
	return true;
}

[[nodiscard]] static bool
check_server(const HaReach *reach, HaFault *fault)
{
	char answer[HA_STATUS_SOFTWARE_SIZE];
	const char *installed = answer;

	if (!read_value(reach, "SHOW is_superuser", answer, fault))
		return false;
	if (strcmp(answer, "on") != 0)
		return ha_fault(fault, "set PGUSER to a superuser", "only a superuser can update the extension");
	if (!read_value(reach, HA_UPGRADE_INSTALLED_SQL, answer, fault))
		return false;
	if (strcmp(installed, HA_VERSION) == 0)
		return true;
	if (installed[0] == '\0')
		installed = "no version";
	return ha_fault(fault, "install the same version for this server's PostgreSQL, then run this again",
					"this program is pg_haops " HA_VERSION ", but the server has %s installed", installed);
}

bool
ha_upgrade_standalone(const HaUpgrade *upgrade, HaFault *fault)
{
	HaReach *reach = upgrade->reach;
	char running[HA_STATUS_SOFTWARE_SIZE];
	char in_recovery[HA_STATUS_SOFTWARE_SIZE];
	bool needs_restart;

	if (!check_server(reach, fault) || !read_value(reach, RUNNING_SQL, running, fault))
		return false;
	needs_restart = running[0] != '\0' && strcmp(running, HA_VERSION) != 0;
	if (needs_restart && !upgrade->dry_run)
		return ha_fault(fault, "restart the server, then run this again", "the server still runs pg_haops %s", running);
	if (needs_restart)
		printf("the server still runs pg_haops %s: you would have to restart it first\n", running);

	if (!read_value(reach, "SELECT pg_is_in_recovery()", in_recovery, fault))
		return false;
	if (in_recovery[0] == 't')
	{
		puts("this server is a standby: run \"pg_haops upgrade\" on its primary to update the extension");
		return true;
	}
	if (!upgrade->dry_run)
	{
		if (!ha_extensions_update(reach, NULL, fault))
			return false;
		puts("this server and its databases have pg_haops " HA_VERSION);
		return true;
	}
	if (!ha_extensions_preview(reach, NULL, !needs_restart, fault))
		return false;
	puts("nothing was changed");
	return true;
}
