/*
 * unit_text.c: of unit.h, what the units and drop-ins say.
 */
#include <fnmatch.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "manager/unit.h"
#include "manager/unit_files.h"
#include "common/files.h"
#include "common/process.h"
#include "member/witness.h"
#include "pgtools/pure/service_text.h"

#define SOCKET_DIRECTORY "/run/postgresql"
#define DEBIAN_DROP_IN "postgresql@.service.d/" HA_UNIT_DROP_IN

/* The packages install these two files, and the program writes the same text where there is no package. */
static const char debian_text[] = {
#embed "packaging/systemd/pg_haops.conf"
	, '\0'};
static const char pgdg_text[] = {
#embed "packaging/systemd/pg_haops-pgdg.conf"
	, '\0'};

static const char ordering[] = "After=network-online.target\nWants=network-online.target\nStartLimitIntervalSec=0\n";
static const char restarting[] = "Restart=on-failure\nRestartSec=100ms\nLimitCORE=0\n";
static const char at_boot[] = "\n[Install]\nWantedBy=multi-user.target\n";

void
ha_unit_add(HaUnit *unit, const char *format, ...)
{
	size_t used = strlen(unit->text);
	va_list args;

	va_start(args, format);
	vsnprintf(unit->text + used, sizeof(unit->text) - used, format, args);
	va_end(args);
}

/* Whatever the word contains, it stays one word on one line. Only in a command does systemd expand a dollar sign. */
static void
add_quoted(HaUnit *unit, const char *word, bool in_command)
{
	ha_unit_add(unit, "\"");
	for (const char *c = word; *c != '\0'; c++)
	{
		if ((unsigned char) *c < ' ')
			ha_unit_add(unit, "\\x%02x", (unsigned char) *c);
		else if (*c == '"' || *c == '\\')
			ha_unit_add(unit, "\\%c", *c);
		else
			ha_unit_add(unit, *c == '%' || (*c == '$' && in_command) ? "%c%c" : "%c", *c, *c);
	}
	ha_unit_add(unit, "\"");
}

static void
add_command(HaUnit *unit, const char *shell, const char *program, const char *const *arguments)
{
	ha_unit_add(unit, "ExecStart=%s", shell);
	add_quoted(unit, program, true);
	for (; *arguments != NULL; arguments++)
	{
		ha_unit_add(unit, " ");
		add_quoted(unit, *arguments, true);
	}
	ha_unit_add(unit, "\n");
}

/* A file that somebody else has written, or that serves another directory, is never replaced. */
static bool
begin(HaUnit *unit, HaPath file, HaFault *fault)
{
	HaPath served = ha_unit_directory_of(file.text);

	if (strpbrk(unit->directory.text, "\n\r\\") != NULL)
		return ha_fault(fault, NULL, "a service cannot use a directory with a newline or a backslash in its path");
	if (served.text[0] != '\0' && strcmp(served.text, unit->directory.text) != 0)
		return ha_fault(fault,
						ha_path("to remove that unit, run pg_haops service --remove -D %.400s", served.text).text,
						"the unit %s already exists for another directory, \"%s\"", unit->name, served.text);
	if (served.text[0] == '\0' && ha_files_exists(file.text))
		return ha_fault(fault, "remove that file, or keep using that unit without --service or pg_haops service",
						"\"%s\" already exists, and was not created by pg_haops", file.text);
	unit->file = file;
	unit->text[0] = '\0';
	ha_unit_add(unit, HA_UNIT_HEADING, unit->directory.text, unit->name);
	return true;
}

static bool
begin_own(HaUnit *unit, const char *description, HaFault *fault)
{
	if (!begin(unit, ha_path(HA_UNIT_FOLDER "/%s", unit->name), fault))
		return false;
	ha_unit_add(unit, "[Unit]\nDescription=%s\n%sRequiresMountsFor=", description, ordering);
	add_quoted(unit, unit->directory.text, false);
	ha_unit_add(unit, "\n\n[Service]\nUser=%s\n%s", unit->user, restarting);
	return true;
}

static bool
end(const HaUnit *unit, HaFault *fault)
{
	return strlen(unit->text) + 1 < sizeof(unit->text) || ha_fault(fault, NULL, "the service's command is too long");
}

static bool
is_packaged(const char *name)
{
	return ha_files_exists(ha_path("/lib/systemd/system/%s", name).text) ||
		ha_files_exists(ha_path("/usr/lib/systemd/system/%s", name).text);
}

typedef struct StopCommands
{
	bool in_our_file;
	bool is_continued;
	char text[HA_UNIT_TEXT_SIZE / 4];
} StopCommands;

static void
read_stop_command(void *self, const char *line)
{
	StopCommands *stop = self;
	const char *value = line + strspn(line, " \t");
	size_t used = strlen(stop->text);
	int prefix;

	if (strncmp(line, "# /", strlen("# /")) == 0 && ha_files_exists(line + strlen("# ")))
		stop->in_our_file = ha_unit_directory_of(line + strlen("# ")).text[0] != '\0';
	if (stop->is_continued)
		snprintf(stop->text + used, sizeof(stop->text) - used, "%s\n", line);
	else if (!stop->in_our_file && strncmp(value, "ExecStop", strlen("ExecStop")) == 0 &&
			 strchr(" \t=", value[strlen("ExecStop")]) != NULL)
	{
		value += strlen("ExecStop") + strspn(value + strlen("ExecStop"), " \t=");
		prefix = (int) strspn(value, "-+!");
		if (value[0] == '\0')
			stop->text[0] = '\0';
		else
			snprintf(stop->text + used, sizeof(stop->text) - used, "ExecStop=%.*s%s%s\n", prefix, value,
					 strchr("@:", value[prefix]) == NULL ? HA_SERVICE_STOP_GUARD : "", value + prefix);
	}
	else
		return;
	stop->is_continued = line[0] != '\0' && line[strlen(line) - 1] == '\\';
}

/* systemd runs ExecStop also after a clean exit. pg_ctl then fails, and Restart= would start the server again. */
static void
add_stop_commands(HaUnit *unit)
{
	static StopCommands stop;
	const char *const argv[] = {"/bin/systemctl", "cat", "--", unit->name, NULL};
	HaProcessEnd end;

	stop = (StopCommands){0};
	if (ha_process_run(&(HaProcessJob){.argv = argv,
									   .limit_us = 30 * HA_SECOND_US,
									   .line = read_stop_command,
									   .self = &stop},
					   &end) &&
		stop.text[0] != '\0')
		ha_unit_add(unit,
					"# These are the unit's own stop commands, which are skipped after a clean exit.\n"
					"# Run pg_haops service again when you change them.\nExecStop=\n%s",
					stop.text);
}

/* A package's PostgreSQL has its socket directory made at boot. Another one that uses that directory may not. */
static void
add_socket_directory(HaUnit *unit)
{
	const struct passwd *account = getpwnam(unit->user);
	struct stat about;

	if (account != NULL && lstat(SOCKET_DIRECTORY, &about) == 0 && about.st_uid == account->pw_uid)
		ha_unit_add(unit, "ExecStartPre=+/bin/sh -c '[ -e $$0 ] || install -d -o %u $$0' " SOCKET_DIRECTORY "\n",
					(unsigned) account->pw_uid);
}

/* A drop-in of that name which a package or the administrator has installed already does the job. */
static bool
describe_drop_in(HaUnit *unit, HaFault *fault)
{
	HaPath name = ha_path("%s.d/" HA_UNIT_DROP_IN, unit->name);
	HaPath file = ha_path(HA_UNIT_FOLDER "/%s", name.text);
	bool is_debians = fnmatch("postgresql@*", unit->name, 0) == 0;

	unit->file = (HaPath){""};
	if (is_packaged(name.text) || (ha_files_exists(file.text) && ha_unit_directory_of(file.text).text[0] == '\0') ||
		(is_debians && (is_packaged(DEBIAN_DROP_IN) || ha_files_exists(HA_UNIT_FOLDER "/" DEBIAN_DROP_IN))))
		return true;
	if (!begin(unit, file, fault))
		return false;
	if (is_debians || (fnmatch("postgresql-[0-9][0-9].service", unit->name, 0) == 0 && is_packaged(unit->name)))
		ha_unit_add(unit, "%s", strstr(is_debians ? debian_text : pgdg_text, "[Unit]"));
	else
	{
		ha_unit_add(unit, "[Unit]\n%s\n[Service]\n%s", ordering, restarting);
		add_stop_commands(unit);
		ha_unit_add(unit, "%s", at_boot);
	}
	return end(unit, fault);
}

bool
ha_unit_is_own_node(const char *name)
{
	return fnmatch("pg_haops-node*.service", name, 0) == 0;
}

/*
 * The unit needs no PostgreSQL that was built for systemd: a member that rejoins stays the main process. The shell
 * opens the log, because systemd would open it as root, in a directory of the server's owner.
 */
bool
ha_unit_describe_server(HaUnit *unit, const char *programs, const char *config, const char *log, HaFault *fault)
{
	HaPath postgres = ha_path("%s/postgres", programs);

	if (unit->name[0] != '\0' && !ha_unit_is_own_node(unit->name))
		return describe_drop_in(unit, fault);
	if (programs[0] != '/' || config[0] != '/')
		return ha_fault(fault, NULL,
						"a service requires absolute paths for the program directory and the configuration "
						"directory");
	for (int number = 1; unit->name[0] == '\0'; number++)
	{
		HaPath name = number == 1 ? ha_path("pg_haops-node.service") : ha_path("pg_haops-node%d.service", number);

		if (!ha_files_exists(ha_path(HA_UNIT_FOLDER "/%s", name.text).text))
			snprintf(unit->name, sizeof(unit->name), "%.64s", name.text);
	}
	if (!begin_own(unit, "PostgreSQL, a member of a pg_haops cluster", fault))
		return false;
	add_socket_directory(unit);
	if (log[0] == '\0')
		add_command(unit, "", postgres.text, (const char *const[]){"-D", config, NULL});
	else
		add_command(unit, HA_SERVICE_LOG_SHELL, postgres.text, (const char *const[]){config, log, NULL});
	ha_unit_add(unit, "Environment=");
	add_quoted(unit, ha_path("PATH=%s:" HA_UNIT_SYSTEM_PATH, programs).text, false);
	ha_unit_add(
		unit,
		"\nExecReload=/bin/kill -HUP $MAINPID\nKillMode=mixed\nKillSignal=SIGINT\nTimeoutStopSec=infinity\n"
		"OOMScoreAdjust=-900\nEnvironment=PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj PG_OOM_ADJUST_VALUE=0\n%s",
		at_boot);
	return end(unit, fault);
}

static bool
describe_program(HaUnit *unit, const char *description, const char *const *arguments, HaFault *fault)
{
	HaPath program;

	if (realpath("/proc/self/exe", program.text) == NULL)
		return ha_fault(fault, NULL, "could not determine the path of the pg_haops program");
	if (!begin_own(unit, description, fault))
		return false;
	add_command(unit, "", program.text, arguments);
	return true;
}

/* A package has installed it, or the administrator has copied the one that comes with the source. */
static bool
has_usual_witness_unit(void)
{
	const char *file = HA_UNIT_FOLDER "/" HA_UNIT_WITNESS;
	char *text = ha_files_read(file, HA_UNIT_TEXT_SIZE, NULL);
	bool is_copy = text != NULL && ha_unit_directory_of(file).text[0] == '\0' &&
		strstr(text, "pg_haops witness") != NULL;

	free(text);
	return is_copy || (!ha_files_exists(file) && is_packaged(HA_UNIT_WITNESS));
}

bool
ha_unit_describe_witness(HaUnit *unit, const char *const *arguments, HaFault *fault)
{
	bool is_usual = strcmp(unit->directory.text, HA_WITNESS_STATE) == 0 && arguments[3] == NULL;

	snprintf(unit->name, sizeof(unit->name), HA_UNIT_WITNESS);
	if (is_usual && has_usual_witness_unit())
		return true;
	if (!describe_program(unit, "Witness of a pg_haops cluster", arguments, fault))
		return false;
	ha_unit_add(unit, "NoNewPrivileges=yes\nProtectSystem=strict\nReadWritePaths=");
	add_quoted(unit, unit->directory.text, false);
	ha_unit_add(unit, "\n%s", at_boot);
	return end(unit, fault);
}

bool
ha_unit_describe_backup_server(HaUnit *unit, const char *const *arguments, HaFault *fault)
{
	snprintf(unit->name, sizeof(unit->name), HA_UNIT_BACKUP);
	if (!describe_program(unit, "Backup server of a pg_haops cluster", arguments, fault))
		return false;
	ha_unit_add(unit, "KillMode=mixed\nRestart=always\nRestartSec=2\n%s", at_boot);
	return end(unit, fault);
}
