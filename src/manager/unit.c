/*
 * unit.c: of unit.h, the files in systemd's directories, and systemctl.
 */
#include "manager/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "manager/unit_files.h"
#include "common/files.h"
#include "common/process.h"
#include "pgtools/pgdata.h"
#include "pgtools/systemd_unit.h"

#define ASK_US (30 * HA_SECOND_US)
#define CONTROL_US (3600 * HA_SECOND_US) /* A stop includes a checkpoint. */

static bool
systemctl(const char *verb, const char *name, HaFault *fault)
{
	const char *const argv[] = {"/bin/systemctl", verb, name, NULL};
	HaProcessEnd end;

	if (ha_process_run(&(HaProcessJob){.argv = argv, .directory = "/", .limit_us = CONTROL_US}, &end))
		return true;
	return ha_fault(fault, NULL, "systemctl %s %s %s", verb, name != NULL ? name : "", ha_process_end_text(&end).text);
}

bool
ha_unit_check_manager(HaFault *fault)
{
	if (geteuid() != 0)
		return ha_fault(fault, "run the command with sudo", "only root can change a systemd service");
	return systemctl("show", "--property=Version", HA_FAULT_IGNORED) ||
		ha_fault(fault,
				 "use this machine's own service manager to start and restart the program, instead of "
				 "--service or pg_haops service",
				 "systemd is not running on this machine");
}

/* ---- Files of ours ---- */

HaPath
ha_unit_directory_of(const char *file)
{
	char *text = ha_files_read(file, HA_UNIT_TEXT_SIZE, NULL);
	const char *path = text != NULL && strncmp(text, HA_UNIT_MARK, strlen(HA_UNIT_MARK)) == 0 ?
		text + strlen(HA_UNIT_MARK) :
		"";
	HaPath directory = ha_path("%.*s", (int) strcspn(path, "\n"), path);

	free(text);
	return directory;
}

static void
list_own(glob_t *found)
{
	(void) ha_files_glob("", HA_UNIT_FOLDER "/pg_haops-*.service", 0, found);
	(void) ha_files_glob("", HA_UNIT_FOLDER "/*.service.d/" HA_UNIT_DROP_IN, GLOB_APPEND, found);
}

bool
ha_unit_find_own(HaUnit *unit)
{
	glob_t found = {0};

	list_own(&found);
	for (size_t i = 0; i < found.gl_pathc && unit->file.text[0] == '\0'; i++)
	{
		const char *name = found.gl_pathv[i] + strlen(HA_UNIT_FOLDER "/");
		size_t length = strcspn(name, "/");

		if (strcmp(ha_unit_directory_of(found.gl_pathv[i]).text, unit->directory.text) != 0)
			continue;
		unit->file = ha_path("%s", found.gl_pathv[i]);
		snprintf(unit->name, sizeof(unit->name), "%.*s", (int) (name[length] == '/' ? length - strlen(".d") : length),
				 name);
	}
	globfree(&found);
	return unit->file.text[0] != '\0';
}

HaPath
ha_unit_only_member(void)
{
	HaPath only = {""};
	glob_t found = {0};
	int count = 0;

	list_own(&found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		HaPath directory = ha_unit_directory_of(found.gl_pathv[i]);

		if (directory.text[0] == '\0' || strcmp(found.gl_pathv[i], HA_UNIT_FOLDER "/" HA_UNIT_BACKUP) == 0)
			continue;
		only = directory;
		count++;
	}
	globfree(&found);
	return count == 1 ? only : (HaPath){""};
}

/* ---- Units of others ---- */

typedef struct Search
{
	const char *data;
	const char *config;
	bool runs_postgres;
	bool names_directory;
} Search;

static bool
names(const char *line, const char *directory)
{
	for (const char *at = line; directory != NULL && (at = strstr(at, directory)) != NULL; at++)
	{
		const char *after = at + strlen(directory);

		if (at > line && strchr(" =\"'D", at[-1]) != NULL && strchr(" \"';", after[after[0] == '/']) != NULL)
			return true;
	}
	return false;
}

static bool
mentions_server(const char *text)
{
	return strstr(text, "/postgres ") != NULL || strstr(text, "/postmaster ") != NULL ||
		strstr(text, "/pg_ctl ") != NULL;
}

static void
read_property(void *self, const char *line)
{
	Search *search = self;

	search->runs_postgres |= strncmp(line, "ExecStart=", strlen("ExecStart=")) == 0 && mentions_server(line);
	search->names_directory |= names(line, search->data) || names(line, search->config);
}

/* systemd is asked, because a drop-in may give the unit another directory than its file does. */
static bool
starts_server(const char *file, Search search)
{
	const char *name = strrchr(file, '/') + 1;
	const char *const argv[] = {"/bin/systemctl", "show", "--property=ExecStart,Environment", "--", name, NULL};
	char *text = strchr(name, '@') == NULL ? ha_files_read(file, HA_UNIT_TEXT_SIZE, NULL) : NULL;
	bool plausible = text != NULL && mentions_server(text);
	HaProcessEnd end;

	free(text);
	return plausible &&
		ha_process_run(&(HaProcessJob){.argv = argv, .limit_us = ASK_US, .line = read_property, .self = &search},
					   &end) &&
		search.runs_postgres && search.names_directory;
}

void
ha_unit_find_server(HaUnit *unit, const char *config)
{
	HaPostmaster postmaster;
	HaSystemdUnit running;

	if (ha_unit_find_own(unit))
		return;
	ha_pgdata_postmaster(unit->directory.text, &postmaster);
	if (postmaster.alive && ha_systemd_unit_find(postmaster.pid, &running) && running.is_main)
		snprintf(unit->name, sizeof(unit->name), "%s", running.name);
	else
		ha_unit_find_by_command(unit, config);
}

void
ha_unit_find_by_command(HaUnit *unit, const char *config)
{
	glob_t found = {0};

	(void) ha_files_glob("", HA_UNIT_FOLDER "/*.service", 0, &found);
	(void) ha_files_glob("", "/{,usr/}lib/systemd/system/postgres*.service", GLOB_APPEND | GLOB_BRACE, &found);
	for (size_t i = 0; i < found.gl_pathc && unit->name[0] == '\0'; i++)
	{
		if (starts_server(found.gl_pathv[i], (Search){unit->directory.text, config}))
			snprintf(unit->name, sizeof(unit->name), "%s", strrchr(found.gl_pathv[i], '/') + 1);
	}
	globfree(&found);
}

/* ---- Changes ---- */

bool
ha_unit_write(const HaUnit *unit, HaFault *fault)
{
	HaPath folder = unit->file;
	mode_t mask;
	bool written;

	if (strlen(unit->text) + 1 >= sizeof(unit->text))
		return ha_fault(fault, NULL, "the service's command is too long");
	mask = umask(022); /* Other accounts read the file to find the server. */
	*strrchr(folder.text, '/') = '\0';
	written = ha_files_make_directory(folder.text, 0755, fault) && ha_files_sync_directory(HA_UNIT_FOLDER, fault) &&
		ha_files_write(unit->file.text, unit->text, strlen(unit->text), 0644, fault);
	umask(mask);
	return written;
}

bool
ha_unit_reload(HaFault *fault)
{
	return systemctl("daemon-reload", NULL, fault);
}

bool
ha_unit_install(const HaUnit *unit, HaFault *fault)
{
	return (unit->file.text[0] == '\0' || ha_unit_write(unit, fault)) && ha_unit_reload(fault) &&
		systemctl("enable", unit->name, fault);
}

bool
ha_unit_control(const HaUnit *unit, const char *verb, HaFault *fault)
{
	return systemctl(verb, unit->name, fault);
}

bool
ha_unit_begin_start(const HaUnit *unit, HaFault *fault)
{
	const char *const argv[] = {"/bin/systemctl", "start", "--no-block", unit->name, NULL};

	return ha_process_run(&(HaProcessJob){.argv = argv, .directory = "/", .limit_us = ASK_US}, &(HaProcessEnd){0}) ||
		ha_fault(fault, NULL, "systemctl could not start %s", unit->name);
}

bool
ha_unit_remove(const HaUnit *unit, HaFault *fault)
{
	HaPath folder = ha_path(HA_UNIT_FOLDER "/%s.d", unit->name);
	bool is_drop_in = strncmp(unit->file.text, folder.text, strlen(folder.text)) == 0;

	if (!is_drop_in && !(systemctl("stop", unit->name, fault) && systemctl("disable", unit->name, fault)))
		return false;
	if (unit->file.text[0] != '\0' && unlink(unit->file.text) != 0)
		return ha_file_fault(fault, HA_FILE_REMOVE, unit->file.text);
	(void) rmdir(folder.text);
	return systemctl("daemon-reload", NULL, fault);
}
