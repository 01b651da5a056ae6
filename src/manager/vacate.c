/*
 * vacate.c: see vacate.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "manager/manager.h"
#include "manager/vacate.h"
#include "common/files.h"
#include "status/command_output.h"

static bool
holds_server(const char *data)
{
	return ha_files_exists(ha_path("%s/PG_VERSION", data).text);
}

/* A copy gets its label first and its control file last. One from a backup is made in a directory of its own. */
bool
ha_vacate_refuse_unfinished(const char *data, HaFault *fault)
{
	bool has_begun = ha_files_exists(ha_path("%s/backup_label", data).text) ||
		ha_files_exists(ha_path("%s/" HA_LOCAL_CLONE_WORK, data).text);

	if (!has_begun || ha_files_exists(ha_path("%s/global/pg_control", data).text))
		return true;
	return ha_fault(fault,
					"if an interrupted join has left it, empty that directory and those of its tablespaces, run "
					"pg_haops leave --member NAME on the leader, and join again",
					"\"%s\" holds an unfinished copy of a server", data);
}

bool
ha_vacate_open(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	if (ha_local_open_new(local, places, fault))
		return true;
	if (holds_server(places->data) && fault->code == HA_FAULT_DIRECTORY_NOT_EMPTY)
		snprintf(fault->hint, sizeof(fault->hint),
				 "add --replace to move the existing server's data directory to DIR.before-join and "
				 "copy the leader");
	return false;
}

bool
ha_vacate(HaVacated *vacated, const HaLocalPlaces *places, bool wal_placed, HaFault *fault)
{
	const char *data = vacated->data.text;
	const char *step = vacated->for_restore ? "restore" : "join";
	HaPath kept;
	pid_t pid;

	if (!holds_server(places->data) || realpath(places->data, vacated->data.text) == NULL)
		return true;
	kept = ha_path("%s.before-%s", data, step);
	for (int i = 2; vacated->is_of_lost_cluster && ha_files_exists(kept.text); i++)
		kept = ha_path("%s.before-%s.%d", data, step, i);
	if (geteuid() == 0)
		return ha_fault(fault, NULL, "\"%s\" is not owned by a user that can run PostgreSQL", data);
	if (ha_files_exists(kept.text))
		return ha_fault(fault,
						ha_path("move or remove that directory; but if the earlier %s was interrupted, keep that "
								"directory and empty the data directory instead",
								step)
							.text,
						"\"%s\" already exists, and contains the data directory that an earlier %s replaced", kept.text,
						step);
	if (!vacated->is_of_lost_cluster && ha_local_is_of_member(data, ha_path("%s/postgresql.conf", data).text))
		return ha_fault(fault,
						"if the member was removed from its cluster, run pg_haops uninstall first; otherwise run "
						"pg_haops rejoin --clone to copy the leader again",
						"\"%s\" is a current or former member of a cluster", data);
	if (!wal_placed && ha_files_is_apart(ha_path("%s/pg_wal", data).text))
		return ha_fault(fault,
						"specify --wal-directory: an empty directory on the WAL volume, or DATA/pg_wal to "
						"store WAL in the data directory",
						"the WAL of \"%s\" is stored outside the data directory, and cannot be reused for the new "
						"member",
						data);
	if (ha_pgdata_in_use(data, &pid) && ha_manager()->stop == NULL)
		return ha_fault(fault, "stop the server with pg_ctl stop -m fast", "a server (process %d) is running in \"%s\"",
						(int) pid, data);
	if (ha_pgdata_in_use(data, &pid) && !(vacated->stopped = ha_manager()->stop(fault)))
		return false;
	if (!ha_files_rename(data, kept.text, fault))
		return ha_fault_hint(fault, "empty the directory manually, then run the command without --replace");
	vacated->kept = kept;
	ha_command_say("moved the existing data directory to \"%s\"", kept.text);
	return mkdir(data, 0700) == 0 || ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, data);
}

void
ha_vacate_undo(const HaVacated *vacated)
{
	HaFault fault = {.text = ""};

	if (vacated->kept.text[0] != '\0' && rename(vacated->kept.text, vacated->data.text) != 0)
		ha_fault(&fault, NULL, "could not move \"%s\" back to its original location: %s", vacated->kept.text,
				 strerror(errno));
	else if (vacated->kept.text[0] != '\0')
		ha_command_say("moved the previous data directory back to its original location");
	if (fault.text[0] != '\0' || (vacated->stopped && !ha_manager()->start_again(NULL, NULL, &fault)))
		ha_command_warn(&fault);
}
