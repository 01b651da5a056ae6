/*
 * cmd_upgrade.c: `pg_haops upgrade` puts an installed version into use. It keeps no state: a second run does the rest.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "common/files.h"
#include "manager/layout.h"
#include "manager/machine.h"
#include "upgrade/major/major.h"
#include "upgrade/software.h"
#include "operate/unlogged.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true, .allows_standalone = true};
static bool dry_run;
static bool files_only;
static const char *major_programs;
static bool finishes;
static bool discards;
static bool goes_back;
static const char *accepted;
static long wait_s = 600;

static const HaOption options[] =
	{HA_REACH_OPTIONS(reach),
	 {"dry-run", HA_OPTION_FLAG, &dry_run, NULL, "only check, and show what would be done"},
	 {"files", HA_OPTION_FLAG, &files_only, NULL, "only update this stopped member's files"},
	 {"major", HA_OPTION_TEXT, &major_programs, "BINDIR",
	  "upgrade this node to the PostgreSQL whose programs\nare in BINDIR; the leader comes first"},
	 {"finish", HA_OPTION_FLAG, &finishes, NULL, "with --major: proceed although no way back remains"},
	 {"discard", HA_OPTION_FLAG, &discards, NULL,
	  "with --major: a standby removes its old data first,\nand so needs no room for two copies"},
	 {"go-back", HA_OPTION_FLAG, &goes_back, NULL,
	  "make this standby, which was not upgraded, the\nleader; loses all writes since the upgrade"},
	 {"yes-i-accept-loss", HA_OPTION_TEXT, &accepted, "CLUSTER",
	  "with --go-back: the cluster's name, to skip the\nconfirmation prompt"},
	 {"skip-archive", HA_OPTION_FLAG, &reach.skips_archive, NULL, "proceed even if the archive lacks WAL files"},
	 HA_UNLOGGED_OPTION(reach),
	 {"wait", HA_OPTION_NUMBER, &wait_s, "SECONDS", "how long a member may take to come back (600)", 1, 864000},
	 {0}};

static const HaCommand command = {"upgrade",
								  "[--major BINDIR | --go-back] [--dry-run] [OPTION]...",
								  "Run this once, after installing a new version of pg_haops on all machines. It\n"
								  "restarts the nodes that run an older version, the leader last, by a switchover.\n"
								  "Then it updates the extension in every database that has it. On a server outside\n"
								  "a cluster it restarts nothing, and only updates the extension.\n"
								  "With --major it upgrades PostgreSQL instead, and is run on each node.",
								  options,
								  false,
								  0};

static bool
change_major(HaFault *fault)
{
	static HaMajor major;

	if (reach.is_standalone || !ha_files_exists(ha_path("%s/" HA_LOCAL_FOLDER, reach.places.data).text))
		return ha_fault(fault, "use pg_upgrade for a server outside a cluster; a witness needs no upgrade",
						"\"%s\" is not a node of a cluster", reach.places.data);
	major = (HaMajor){&reach, dry_run, finishes, discards, wait_s * HA_SECOND_US};
	if (goes_back)
		return ha_major_go_back(&major, accepted, fault);
	major.programs = ha_path("%s", major_programs);
	return ha_major_upgrade(&major, fault);
}

static bool
prepare_major(HaExit *code)
{
	static HaPath absolute;
	HaFault fault = {.text = ""};

	*code = HA_EXIT_USAGE;
	if ((major_programs != NULL) + goes_back + files_only > 1)
		ha_command_misuse(&command, "only one of --major, --go-back and --files can be used");
	else if (((finishes || discards) && major_programs == NULL) || (accepted != NULL && !goes_back))
		ha_command_misuse(&command,
						  "--finish and --discard require --major, and --yes-i-accept-loss requires --go-back");
	else if ((major_programs != NULL || goes_back) && reach.through != NULL)
		ha_command_misuse(&command, "--major and --go-back must be run on the node itself, without --through");
	else if (major_programs == NULL)
		return true;
	else if (ha_reach_locate(&reach.places, &command, code))
	{
		absolute = ha_machine_absolute(major_programs);
		major_programs = absolute.text;
		reach.moved = true; /* An interrupted upgrade may have moved the data directory. */
		if (ha_layout_prepare(&reach.places, major_programs, &fault))
			return true;
		*code = ha_command_fail(&command, &fault);
	}
	return false;
}

[[nodiscard]] static bool
run(HaFault *fault)
{
	const HaUpgrade upgrade = {.reach = &reach, .dry_run = dry_run, .wait_us = wait_s * HA_SECOND_US};

	if (major_programs != NULL || goes_back)
		return change_major(fault);
	if (files_only)
		return ha_upgrade_files(&upgrade, fault);
	if (reach.is_standalone)
		return ha_upgrade_standalone(&upgrade, fault);
	return ha_upgrade_cluster(&upgrade, fault);
}

int
ha_cmd_upgrade(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) || !prepare_major(&code))
		return code;
	if (files_only && !ha_reach_locate(&reach.places, &command, &code))
		return code;
	if (!files_only && !ha_reach_open(&reach, &command, &code))
		return code;
	setvbuf(stdout, NULL, _IOLBF, 0);
	return ha_reach_end(&reach, &command, run(&fault), &fault);
}
