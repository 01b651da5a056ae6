/*
 * settings_start.c: of settings.h, what the command line of the server's last start had.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/path.h"
#include "pgtools/postmaster_opts.h"
#include "settings/settings.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/pure/conf.h"

#define LINES_SIZE 4096

/* Not those of pg_upgrade's start. */
static bool
next_setting(HaPostmasterOpts *options)
{
	return !options->binary_upgrade && ha_postmaster_opts_next(options);
}

static bool
is_among(const char *name, const char *names)
{
	return strstr(names, ha_path(" %s ", name).text) != NULL;
}

void
ha_settings_of_last_start(const HaLocal *local, char *lines, size_t size)
{
	HaPostmasterOpts options = ha_postmaster_opts_open(local->data);

	lines[0] = '\0';
	while (next_setting(&options))
	{
		if (!is_among(options.name, " config_file data_directory hba_file ident_file "))
			(void) ha_conffile_add(lines, size, options.name, options.value);
	}
	ha_postmaster_opts_close(&options);
}

void
ha_settings_tell_last_start(const HaLocal *local, HaTeller teller)
{
	char lines[LINES_SIZE];
	char names[400] = "";
	bool by_patroni = ha_files_exists(
		ha_path("%s/patroni.dynamic.json", local->data).text); /* it writes them there, too */
	const char *rest = lines;

	ha_settings_of_last_start(local, lines, sizeof(lines));
	for (HaSpan line; ha_conf_next(&rest, &line);)
		if (!by_patroni)
			snprintf(names + strlen(names), sizeof(names) - strlen(names), " %.*s", ha_conf_name(line).length, line.at);
	if (names[0] == '\0')
		return;
	teller.tell(teller.self,
				ha_path("the server was last started with these settings on its command line:%s", names).text);
	teller.tell(teller.self,
				"move these settings to postgresql.conf: --start does not pass them, other members do not receive "
				"them, and on the command line they override the settings of pg_haops");
	if (strstr(names, " shared_preload_libraries") != NULL)
		teller.tell(teller.self,
					"if shared_preload_libraries on the command line omits pg_haops, the server accepts NO writes");
}

/* A file that is gone was moved to its new place. */
static bool
is_same_file(const char *then, const char *now)
{
	struct stat first;
	struct stat second;

	if (stat(then, &first) != 0)
		return then[0] == '/';
	return stat(now, &second) == 0 && first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

bool
ha_settings_is_wished(const HaSettingsWishes *wishes, const char *name)
{
	for (int i = 0; i < wishes->setting_count; i++)
	{
		if (strncasecmp(wishes->setting[i], ha_path("%s=", name).text, strlen(name) + 1) == 0)
			return true;
	}
	return false;
}

static bool
check_option(const HaLocal *local, const HaSettingsWishes *wishes, bool starts, const HaPostmasterOpts *option,
			 HaFault *fault)
{
	bool is_file = is_among(option->name, " config_file hba_file ident_file ");
	bool is_door = is_among(option->name,
							" unix_socket_directories unix_socket_group unix_socket_permissions listen_addresses ssl ");
	char value[HA_PGDATA_VALUE_SIZE];

	if (!is_file && !(is_door && starts && !ha_settings_is_wished(wishes, option->name)))
		return true;
	if (!ha_pgdata_setting(local->programs, local->config, option->name, value, fault))
		return false;
	if (is_file)
		return is_same_file(option->value, value) ||
			ha_fault(fault,
					 "specify --config, and set data_directory, hba_file and ident_file in that postgresql.conf; "
					 "if the last start was a mistake, delete postmaster.opts",
					 "the server was last started with %s = \"%s\", but \"%s\" would be used now", option->name,
					 option->value, value);
	return strcmp(option->value, value) == 0 ||
		ha_fault(fault, "specify that setting with --set, or omit --start and start the server in your usual way",
				 "the server was last started with %s = \"%s\" on its command line; --start would use \"%s\"",
				 option->name, option->value, value);
}

bool
ha_settings_check_last_start(const HaLocal *local, const HaSettingsWishes *wishes, bool starts, HaFault *fault)
{
	HaPostmasterOpts options = ha_postmaster_opts_open(local->data);
	bool ok = true;

	while (ok && next_setting(&options))
		ok = check_option(local, wishes, starts, &options, fault);
	ha_postmaster_opts_close(&options);
	return ok;
}
