/*
 * cmd_check_major.c: `pg_haops check-major`: a standby's server runs this when the leader's command asks it to.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/commands.h"
#include "common/file_fault.h"
#include "manager/machine.h"
#include "upgrade/major/check.h"
#include "common/signals.h"
#include "upgrade/major/standby_check.h"

static HaLocalPlaces places;

static const HaOption options[] = {{"data", HA_OPTION_TEXT, &places.data, "DIR", "the member's data directory"},
								   {"config", HA_OPTION_TEXT, &places.config, "DIR", "where postgresql.conf is"},
								   {NULL}};

static const HaCommand command = {"check-major", "BINDIR --data DIR --config DIR",
								  "Internal command: checks a standby for a major upgrade. Its server starts it.",
								  options, .words = 1};

/* The path comes from another machine, so no program runs that another account of this one could have put there. */
static bool
is_trusted(const char *path, HaFault *fault)
{
	struct stat about;

	if (stat(path, &about) != 0)
	{
		ha_file_fault(fault, HA_FILE_ACCESS, path);
		return ha_fault_hint(fault,
							 "install the new version's server and client programs in the same path on every node");
	}
	return ((about.st_uid == 0 || about.st_uid == geteuid()) && (about.st_mode & S_IWOTH) == 0) ||
		ha_fault(fault, "let root or the server's user own it, and take the right to write from others",
				 "another account can change \"%s\"", path);
}

/* The standard output is empty, or has the error's text and its hint on two lines (upgrade/major/standby_check.h). */
int
ha_cmd_check_major(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	HaLocal local;
	HaPath programs;
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (places.data == NULL)
		return ha_command_misuse(&command, "this command is internal: only a PostgreSQL server can start it");
	(void) ha_process_catch_signals();
	programs = ha_machine_absolute(argv[operand]);
	if (is_trusted(programs.text, &fault) && ha_machine_locate(&places, &fault) &&
		ha_local_open(&local, &places, &fault) && ha_check_node(&local, programs.text, false, &fault))
		return HA_EXIT_OK;
	printf("%s\n%s\n%s", fault.text, fault.hint, fault.code == HA_FAULT_NO_ROOM_FOR_COPY ? HA_MAJOR_CHECK_NO_ROOM : "");
	return HA_EXIT_FAILED;
}
