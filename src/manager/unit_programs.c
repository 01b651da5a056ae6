/*
 * unit_programs.c: of unit.h, makes a server's unit run the programs of another directory.
 *
 * A file of ours is rewritten. The commands of other files are repeated, with the new programs, in a drop-in of its
 * own, which `service --remove` leaves in place. Its name sorts before that of our usual drop-in, which may therefore
 * be written again at any time. All is derived from the unit's files, so the same call finishes an interrupted one.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "manager/unit.h"
#include "manager/unit_files.h"
#include "common/files.h"
#include "common/process.h"
#include "pgtools/pure/service_text.h"

#define PROGRAMS_DROP_IN "pg_haops-programs.conf"
#define COMMANDS_MAX 64
#define POSTGRES_BYTES_MAX ((size_t) 256 * 1024 * 1024)
#define PATH_SETTING "Environment=\"PATH="
#define DIRECT_HINT "make the unit run postgres or pg_ctl directly, or remove it and run pg_haops service"

typedef enum Origin
{
	ORIGIN_FOREIGN,
	ORIGIN_OURS,
	ORIGIN_LATER, /* The file overrides the drop-in with the programs. */
	ORIGIN_PROGRAMS
} Origin;

typedef struct Command
{
	int key;
	Origin origin;
	HaPath value;
} Command;

/* This is what the unit's files say, apart from the drop-in with the programs. */
typedef struct Service
{
	Origin origin;
	bool is_too_long;
	HaPath line; /* It collects a line that is continued. */
	HaPath user;
	HaPath type;
	HaPath library_path;
	HaPath programs; /* This is the directory of the program in ExecStart. */
	int count;
	Command command[COMMANDS_MAX];
} Service;

static const char *const keys[] = {"ExecStart",	 "ExecCondition", "ExecStartPre", "ExecStartPost",
								   "ExecReload", "ExecStop",	  "ExecStopPost", NULL};
static Service service;

/* ---- Reading ---- */

/* The result is NULL unless the line has that key. */
static const char *
value_of(const char *line, const char *key)
{
	line += strspn(line, " \t");
	if (strncmp(line, key, strlen(key)) != 0)
		return NULL;
	line += strlen(key) + strspn(line + strlen(key), " \t");
	return line[0] == '=' ? line + 1 + strspn(line + 1, " \t") : NULL;
}

/* An empty value resets the list. What our usual drop-in resets still counts, because it may be removed. */
static void
take_command(int key, const char *value)
{
	int kept = 0;

	if (value[0] != '\0' && service.count == COMMANDS_MAX)
		service.is_too_long = true;
	else if (value[0] != '\0')
		service.command[service.count++] = (Command){key, service.origin, ha_path("%s", value)};
	else if (service.origin != ORIGIN_OURS)
	{
		for (int i = 0; i < service.count; i++)
		{
			if (service.command[i].key != key)
				service.command[kept++] = service.command[i];
		}
		service.count = kept;
	}
}

static void
take_setting(const char *line)
{
	const char *value;

	for (int key = 0; keys[key] != NULL; key++)
	{
		if ((value = value_of(line, keys[key])) != NULL)
			take_command(key, value);
	}
	if ((value = value_of(line, "User")) != NULL)
		service.user = ha_path("%.*s", (int) strcspn(value, " \t"), value);
	if ((value = value_of(line, "Type")) != NULL)
		service.type = ha_path("%s", value);
	if ((value = value_of(line, "Environment")) != NULL && strstr(value, "LD_LIBRARY_PATH=") != NULL)
		service.library_path = ha_path("%s", strstr(value, "LD_LIBRARY_PATH="));
}

static Origin
origin_of(const char *file)
{
	int order = strstr(file, ".d/") != NULL ? strcmp(strrchr(file, '/') + 1, PROGRAMS_DROP_IN) : -1;

	if (ha_unit_directory_of(file).text[0] != '\0')
		return ORIGIN_OURS;
	return order < 0 ? ORIGIN_FOREIGN : order == 0 ? ORIGIN_PROGRAMS : ORIGIN_LATER;
}

static void
read_line(void *self, const char *line)
{
	int length = (int) strlen(line);
	bool is_continued = length > 0 && line[length - 1] == '\\';

	(void) self;
	if (strncmp(line, "# /", strlen("# /")) == 0 && ha_files_exists(line + strlen("# ")) &&
		(strstr(line, ".service") != NULL || strstr(line, "/service.d/") != NULL))
		service.origin = origin_of(line + strlen("# "));
	if (service.origin == ORIGIN_PROGRAMS || strchr("#;", line[strspn(line, " \t")]) != NULL)
		return;
	service.is_too_long |= length >= HA_PROCESS_LINE_MAX - 1 || strlen(service.line.text) + length >= PATH_MAX / 2;
	service.line = ha_path("%s%.*s%s", service.line.text, length - is_continued, line, is_continued ? " " : "");
	if (is_continued)
		return;
	take_setting(service.line.text);
	service.line.text[0] = '\0';
}

/* The result has no quotes around it. */
static HaPath
program_of(const char *command)
{
	HaSpan word = ha_service_text_program(command);
	int quoted = word.length >= 2 && strchr("\"'", word.at[0]) != NULL;

	return ha_path("%.*s", word.length - 2 * quoted, word.at + quoted);
}

static bool
is_server_program(const char *program)
{
	const char *name = strrchr(program, '/');

	return program[0] == '/' &&
		(strcmp(name, "/postgres") == 0 || strcmp(name, "/postmaster") == 0 || strcmp(name, "/pg_ctl") == 0);
}

static bool
read_service(const HaUnit *unit, HaFault *fault)
{
	const char *const argv[] = {"/bin/systemctl", "cat", "--", unit->name, NULL};
	const HaProcessJob job = {.argv = argv, .errors_apart = true, .limit_us = 30 * HA_SECOND_US, .line = read_line};
	HaProcessEnd end;

	memset(&service, 0, sizeof(service));
	if (!ha_process_run(&job, &end))
	{
		return ha_fault(fault, NULL, "systemctl cat %s %s", unit->name, ha_process_end_text(&end).text);
	}
	if (service.is_too_long)
		return ha_fault(fault, DIRECT_HINT, "the unit %s has too many or too long lines", unit->name);
	for (const Command *command = service.command; command < service.command + service.count; command++)
	{
		if (command->key == 0)
			service.programs = program_of(command->value.text);
	}
	if (!is_server_program(service.programs.text))
		return ha_fault(fault, DIRECT_HINT, "cannot change the programs of %s, because it starts the server by \"%s\"",
						unit->name, service.programs.text);
	*strrchr(service.programs.text, '/') = '\0';
	return strcmp(service.user.text, unit->user) == 0 ||
		ha_fault(fault, ha_path("set User=%s in the unit", unit->user).text,
				 "the unit %s does not run as the owner of the data directory", unit->name);
}

/* ---- The new commands ---- */

/* The result is empty for PGDG's check of the data directory, which accepts only the version in its name. */
static HaPath
switched(const char *command, const char *programs)
{
	HaSpan word = ha_service_text_program(command);
	HaPath program = program_of(command);
	const char *name = strrchr(program.text, '/');
	HaPath wanted;

	if (name == NULL ||
		!(is_server_program(program.text) ||
		  strcmp(program.text, ha_path("%s%s", service.programs.text, name).text) == 0))
		return ha_path("%s", command);
	wanted = ha_path("%s%s", programs, strcmp(name, "/postmaster") == 0 ? "/postgres" : name);
	if (!is_server_program(program.text) && !ha_files_exists(wanted.text))
		return ha_path("%s", strstr(name, "-check-db-dir") != NULL ? "" : command);
	return ha_path("%.*s\"%s\"%s", (int) (word.at - command), command, wanted.text, word.at + word.length);
}

static bool
changes(const Command *command, const char *programs)
{
	return strcmp(program_of(switched(command->value.text, programs).text).text,
				  program_of(command->value.text).text) != 0;
}

/* The new programs may belong to the server's owner, so no command that runs as root may get them. */
static bool
check_command(const HaUnit *unit, const Command *command, const char *programs, HaFault *fault)
{
	const char *value = command->value.text;
	HaSpan word = ha_service_text_program(value);
	const char *key = keys[command->key];

	if (ha_service_text_find_path(value, word.at + word.length, ha_path("%s/pg_ctl", service.programs.text).text) !=
		NULL)
		return ha_fault(fault, DIRECT_HINT, "%s of %s runs pg_ctl through another program", key, unit->name);
	if (!changes(command, programs))
		return true;
	if (strcspn(value, "+!") < strspn(value, "-@:+!"))
		return ha_fault(fault, "remove the prefix + or ! from that command",
						"%s of %s runs a PostgreSQL program as root", key, unit->name);
	return command->origin != ORIGIN_LATER ||
		ha_fault(fault, "rename that drop-in file to override.conf; systemctl cat shows it",
				 "%s of %s is set in a drop-in file that would override " PROGRAMS_DROP_IN, key, unit->name);
}

static bool
check_commands(const HaUnit *unit, const char *programs, HaFault *fault)
{
	for (const char *c = programs; *c != '\0'; c++)
	{
		if ((unsigned char) *c < ' ' || strchr("\"'\\%$:", *c) != NULL)
			return ha_fault(fault, "install the programs in another directory",
							"a service cannot use the special characters in the path \"%s\"", programs);
	}
	for (int i = 0; i < service.count; i++)
	{
		if (!check_command(unit, &service.command[i], programs, fault))
			return false;
	}
	return true;
}

/* A server that was built with --with-systemd has the text of its notification in its program. */
static bool
can_notify(const char *programs)
{
	size_t count = 0;
	char *bytes = ha_files_read(ha_path("%s/postgres", programs).text, POSTGRES_BYTES_MAX, &count);
	bool found = bytes == NULL || memmem(bytes, count, "READY=1", strlen("READY=1")) != NULL;

	free(bytes);
	return found;
}

bool
ha_unit_check_programs(const HaUnit *unit, const char *programs, HaFault *fault)
{
	HaPath libraries;

	if (!read_service(unit, fault) || !check_commands(unit, programs, fault))
		return false;
	if (strncmp(service.type.text, "notify", strlen("notify")) == 0 && !can_notify(programs))
		return ha_fault(fault, "build PostgreSQL with --with-systemd, or set Type=simple in the unit",
						"the unit %s has Type=notify, but the server in \"%s\" cannot notify systemd", unit->name,
						programs);
	libraries = service.programs;
	if (strcmp(libraries.text, programs) == 0 || strrchr(libraries.text, '/') == NULL)
		return true;
	*strrchr(libraries.text, '/') = '\0';
	return ha_service_text_find_path(service.library_path.text, NULL, ha_path("%s/lib", libraries.text).text) == NULL ||
		ha_fault(fault, "remove that directory from LD_LIBRARY_PATH in the unit",
				 "the unit %s would make the new server load the libraries in \"%s/lib\"", unit->name, libraries.text);
}

/* ---- Writing ---- */

static bool
needs_drop_in(int key, const char *programs)
{
	for (const Command *command = service.command; command < service.command + service.count; command++)
	{
		if (command->key == key && command->origin == ORIGIN_FOREIGN && changes(command, programs))
			return true;
	}
	return false;
}

static void
add_commands(HaUnit *drop_in, int key, const char *programs)
{
	ha_unit_add(drop_in, "%s=\n", keys[key]);
	for (const Command *command = service.command; command < service.command + service.count; command++)
	{
		HaPath value = switched(command->value.text, programs);
		bool is_earlier = command->origin == ORIGIN_FOREIGN ||
			(command->origin == ORIGIN_OURS && ha_unit_is_own_node(drop_in->name));

		if (command->key == key && is_earlier && value.text[0] != '\0')
			ha_unit_add(drop_in, "%s=%s\n", keys[key], value.text);
	}
}

/* The drop-in is removed when the unit itself names these programs, as it does after the way back. */
static bool
write_drop_in(const HaUnit *unit, const char *programs, HaFault *fault)
{
	static HaUnit drop_in;
	size_t head;

	drop_in = *unit;
	drop_in.file = ha_path(HA_UNIT_FOLDER "/%s.d/" PROGRAMS_DROP_IN, unit->name);
	snprintf(drop_in.text, sizeof(drop_in.text),
			 "# pg_haops upgrade --major has written this file. It repeats the unit's commands with other programs.\n"
			 "# Remove it when the unit itself names these programs.\n\n[Service]\n");
	head = strlen(drop_in.text);
	for (int key = 0; keys[key] != NULL; key++)
	{
		if (needs_drop_in(key, programs))
			add_commands(&drop_in, key, programs);
	}
	if (drop_in.text[head] != '\0')
		return ha_unit_write(&drop_in, fault);
	if (unlink(drop_in.file.text) != 0)
		return errno == ENOENT || ha_file_fault(fault, HA_FILE_REMOVE, drop_in.file.text);
	return ha_files_sync_directory(ha_path(HA_UNIT_FOLDER "/%s.d", unit->name).text, fault);
}

static void
add_own_line(HaUnit *own, const char *line, const char *programs)
{
	for (int key = 0; keys[key] != NULL; key++)
	{
		const char *value = value_of(line, keys[key]);

		if (value != NULL)
		{
			ha_unit_add(own, "%s=%s\n", keys[key], switched(value, programs).text);
			return;
		}
	}
	if (strncmp(line, PATH_SETTING, strlen(PATH_SETTING)) == 0)
		ha_unit_add(own, PATH_SETTING "%s:" HA_UNIT_SYSTEM_PATH "\"\n", programs);
	else
		ha_unit_add(own, "%s\n", line);
}

static bool
rewrite_own(const HaUnit *unit, const char *programs, HaFault *fault)
{
	static HaUnit own;
	char *text = ha_files_read(unit->file.text, HA_UNIT_TEXT_SIZE, NULL);
	const char *rest = text;

	if (text == NULL)
		return ha_file_fault(fault, HA_FILE_READ, unit->file.text);
	own = *unit;
	own.text[0] = '\0';
	for (HaSpan line; ha_conf_next(&rest, &line);)
		add_own_line(&own, ha_path("%.*s", line.length, line.at).text, programs);
	free(text);
	return ha_unit_write(&own, fault);
}

bool
ha_unit_switch_programs(const HaUnit *unit, const char *programs, HaFault *fault)
{
	return read_service(unit, fault) && check_commands(unit, programs, fault) && write_drop_in(unit, programs, fault) &&
		(unit->file.text[0] == '\0' || rewrite_own(unit, programs, fault));
}
