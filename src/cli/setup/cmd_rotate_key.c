/*
 * cmd_rotate_key.c: `pg_haops rotate-key`.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "setup/rotate.h"

static struct
{
	HaReach reach;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S}};

static const HaOption options[] = {HA_REACH_OPTIONS(given.reach), {0}};

static const HaCommand command = {"rotate-key", "[--data DIR] [OPTION]...",
								  "Changes the cluster's key and the replication role's password. Removed members\n"
								  "and anyone who copied their files lose access. All members must be running.\n"
								  "No restart is needed.",
								  options, false};

int
ha_cmd_rotate_key(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) || !ha_reach_open(&given.reach, &command, &code))
		return code;
	code = ha_rotate(&given.reach, &(bool){false}, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	if (code == HA_EXIT_OK)
		printf("the cluster has a new key; to add members from now on, use the key in \"%s\"\n"
			   "if you use a backup server, replace its key too: see pg_haops backup-key\n",
			   given.reach.local.key_file);
	ha_reach_close(&given.reach);
	return code;
}
