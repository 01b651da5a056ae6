/*
 * restore_volumes.c: see restore_volumes.h.
 */
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/pgbackrest/command.h"
#include "manager/machine.h"
#include "backup/restore_volumes.h"
#include "common/files.h"
#include "common/private.h"
#include "common/task.h"
#include "status/command_output.h"

#define HELP_US (60 * HA_SECOND_US)
#define CURRENT_VALUE "\ncurrent: "

/* The server that is replaced may have a link of that name, so the last part of the path is not followed. */
bool
ha_restore_is_inside(const char *data, const char *path)
{
	HaPath parent = ha_path("%s", path);
	HaPath inside = ha_path("%s/", ha_machine_absolute(data).text);

	return strncmp(ha_path("%s/", ha_machine_absolute(dirname(parent.text)).text).text, inside.text,
				   strlen(inside.text)) == 0;
}

/* A link to a configuration file is left out, because the saved configuration takes its place. */
static bool
add_link(HaRestoreLinks *links, const char *data, const char *name, const char *target, HaFault *fault)
{
	HaPath last = ha_path("%s", target);
	bool is_old = strcmp(ha_machine_absolute(ha_path("%s/%s", data, name).text).text,
						 ha_machine_absolute(target).text) == 0;

	if (strstr(name, ".conf") != NULL || (ha_restore_is_inside(data, target) && strcmp(basename(last.text), name) == 0))
		return true;
	if (ha_restore_is_inside(data, ha_path("%s/x", target).text))
		return ha_fault(fault, NULL, "the directory \"%s\" for %s lies inside the data directory", target, name);
	if (is_old && !ha_files_is_empty(target))
		return ha_fault(fault, "do not empty it; specify another directory on that volume with --wal-directory",
						"\"%s\" holds the %s of the server that --replace keeps", target, name);
	if (links->count == HA_RESTORE_LINKS_MAX)
		return ha_fault(fault, NULL, "pgBackRest's link-map has more than %d entries", HA_RESTORE_LINKS_MAX);
	links->link[links->count].name = ha_path("%s", name);
	links->link[links->count++].target = ha_machine_absolute(target);
	if (!ha_files_is_empty(target) || !ha_files_can_fill(target))
		return ha_fault(fault,
						"it must be new or empty, and writable by the server's user; --wal-directory chooses another "
						"place for pg_wal, such as DATA/pg_wal",
						"cannot use directory \"%s\" for %s: %s", target, name, strerror(errno));
	return ha_private_may_claim(target, fault);
}

/* Only pgBackRest knows which of its files, sections and variables count. Its help ends with the value in force. */
bool
ha_restore_links_plan(HaRestoreLinks *links, const char *data, const char *wal, const HaRepository *repository,
					  HaFault *fault)
{
	static const char *const arguments[] = {"help", "restore", "link-map", NULL};
	char *help = repository != NULL ? ha_pgbackrest_run(repository, arguments, HELP_US, fault) : NULL;
	char *rest = help != NULL ? strstr(help, CURRENT_VALUE) : NULL;
	bool ok;

	links->count = 0;
	ok = (repository == NULL || help != NULL) && (wal == NULL || add_link(links, data, "pg_wal", wal, fault));
	if (rest != NULL)
	{
		rest += strlen(CURRENT_VALUE);
		rest[strcspn(rest, "\n")] = '\0';
	}
	for (char *target; ok && (target = strsep(&rest, ",")) != NULL;)
	{
		const char *name;

		target += strspn(target, " ");
		name = strsep(&target, "=");
		if (target != NULL && (wal == NULL || strcmp(name, "pg_wal") != 0))
			ok = add_link(links, data, name, target, fault);
	}
	free(help);
	return ok;
}

static bool
run(const char *const *argv, HaFault *fault)
{
	HaTask task;

	ha_task_begin(&task, NULL, &(HaProcessJob){.argv = argv}, -1);
	return ha_task_await(&task, fault);
}

bool
ha_restore_links_make(const HaRestoreLinks *links, const char *data, HaFault *fault)
{
	for (int i = 0; i < links->count; i++)
	{
		HaPath inside = ha_path("%s/%s", data, links->link[i].name.text);
		const char *target = links->link[i].target.text;

		if (!ha_files_is_directory(inside.text))
			continue;
		if (!ha_private_claim(target, fault) ||
			!run((const char *const[]){"/bin/cp", "-RT", "--preserve=mode", inside.text, target, NULL}, fault) ||
			!run((const char *const[]){"/bin/sync", "-f", target, NULL}, fault))
			return false;
		if (!ha_files_remove_tree(inside.text, fault) ||
			!(symlink(target, inside.text) == 0 || ha_file_fault(fault, HA_FILE_LINK, inside.text)) ||
			!ha_files_sync_directory(data, fault))
			return ha_fault_prefix(fault, "could not link \"%s\" to \"%s\": ", inside.text, target);
		ha_command_say("%s is stored in \"%s\"", links->link[i].name.text, target);
	}
	return true;
}
