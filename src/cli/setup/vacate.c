/*
 * vacate.c: see vacate.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/command.h"
#include "cli/service/server.h"
#include "cli/setup/vacate.h"
#include "common/files.h"

static bool
holds_server(const char *data)
{
	return ha_files_exists(ha_path("%s/PG_VERSION", data).text);
}

bool
ha_vacate_open(HaLocal *local, const HaLocalPlaces *places, HaFault *fault)
{
	if (ha_local_open_new(local, places, fault))
		return true;
	if (holds_server(places->data) && fault->code == HA_FAULT_DIRECTORY_NOT_EMPTY)
		snprintf(fault->hint, sizeof(fault->hint), "it holds a server that is no standby: --replace moves it aside");
	return false;
}

bool
ha_vacate(HaVacated *vacated, const HaLocalPlaces *places, bool wal_placed, HaFault *fault)
{
	const char *data = vacated->data.text;
	HaPath kept;
	pid_t pid;

	if (!holds_server(places->data) || realpath(places->data, vacated->data.text) == NULL)
		return true;
	kept = ha_path("%s.before-join", data);
	if (geteuid() == 0)
		return ha_fault(fault, NULL, "\"%s\" belongs to no user who could run PostgreSQL", data);
	if (ha_files_exists(kept.text))
		return ha_fault(fault,
						"move it away, or remove it; only if that join was interrupted, empty the data directory "
						"instead",
						"\"%s\" holds the server that an earlier join has replaced", kept.text);
	if (ha_local_is_of_member(data, ha_path("%s/postgresql.conf", data).text))
		return ha_fault(fault,
						"if it was removed, run pg_haops uninstall first; else pg_haops rejoin --clone copies it "
						"again",
						"\"%s\" is a member of a cluster, or was one", data);
	if (!wal_placed && ha_files_is_apart(ha_path("%s/pg_wal", data).text))
		return ha_fault(fault, "give --wal-directory: an empty directory there, or DATA/pg_wal to have it inside",
						"the WAL of \"%s\" lies elsewhere, and stays with it", data);
	if (ha_pgdata_in_use(data, &pid) && !ha_server_is_managed())
		return ha_fault(fault, "stop it with pg_ctl stop -m fast", "a server (process %d) runs in \"%s\"", (int) pid,
						data);
	if (ha_pgdata_in_use(data, &pid) && !(vacated->stopped = ha_server_stop(fault)))
		return false;
	if (rename(data, kept.text) != 0)
		return ha_fault(fault, "empty it yourself, and join without --replace", "\"%s\" can't be renamed: %s", data,
						strerror(errno));
	vacated->kept = kept;
	ha_command_say("the server that was here is kept as \"%s\"", kept.text);
	return mkdir(data, 0700) == 0 || ha_fault(fault, NULL, "\"%s\" can't be made: %s", data, strerror(errno));
}

void
ha_vacate_undo(const HaVacated *vacated)
{
	HaFault fault = {.text = ""};

	if (vacated->kept.text[0] != '\0' && rename(vacated->kept.text, vacated->data.text) != 0)
		ha_fault(&fault, NULL, "\"%s\" can't be moved back: %s", vacated->kept.text, strerror(errno));
	else if (vacated->kept.text[0] != '\0')
		ha_command_say("the server that was here is back in its place");
	if (fault.text[0] != '\0' || (vacated->stopped && !ha_server_start(&fault)))
		ha_command_warn(&fault);
}
