/*
 * settings_copy.c: of settings.h, the settings that come with a copy of the leader's data directory, or are given.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/path.h"
#include "common/pure/foreign_message.h"
#include "settings/bring.h"
#include "settings/settings.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "common/process.h"
#include "pgtools/pure/ledger.h"
#include "settings/own_wishes.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define TRY_LIMIT_US (60 * 1000 * HA_US_PER_MS)
#define AUTO_CONF "postgresql.auto.conf"

static char *
read_conf(const char *directory, const char *name)
{
	return ha_files_read(ha_path("%s/%s", directory, name).text, CONF_BYTES_MAX, NULL);
}

/* To the end of our block, where ha_settings_write() keeps it. */
static bool
add_to_block(const HaLocal *local, HaSpan line, HaFault *fault)
{
	char *text = read_conf(local->config, "postgresql.conf");
	char *block = text != NULL ? ha_conffile_block(text) : NULL;
	char *lines = NULL;
	bool ok = asprintf(&lines, "%s%.*s\n", block != NULL ? block : "", line.length, line.at) > 0 &&
		ha_conffile_set_block(ha_path("%s/postgresql.conf", local->config).text, lines, HA_CONF_END, fault);

	free(lines);
	free(block);
	free(text);
	return ok;
}

bool
ha_settings_drop_copied(const HaLocal *local, HaTeller teller, HaFault *fault)
{
	static const char *const of_machine[] = {"ssl",
											 "ssl_cert_file",
											 "ssl_key_file",
											 "ssl_passphrase_command",
											 "unix_socket_directories",
											 "pg_haops.listen_address",
											 "pg_haops.web_address",
											 NULL};
	HaPath path = ha_path("%s/" AUTO_CONF, local->data);
	char *text = read_conf(local->data, AUTO_CONF);
	int count;
	bool ok = ha_conffile_unset(path.text, ha_settings_ruled, &count, fault);

	for (const char *const *name = ha_settings_ruled; ok && text != NULL && *name != NULL; name++)
	{
		HaSpan line = ha_conf_find(text, (HaSpan){*name, (int) strlen(*name)});

		if (line.length == 0 || strncmp(*name, "recovery_target", strlen("recovery_target")) == 0)
			continue;
		if (ha_conf_is_own(line) || strcmp(*name, "restore_command") == 0)
			teller.tell(teller.self, ha_path("not copied: the leader's ALTER SYSTEM value of %s", *name).text);
		else
			ok = add_to_block(local, line, fault);
	}
	/* A server with files of its own has these there. */
	if (ok && strcmp(local->config, local->data) != 0 &&
		(ok = ha_conffile_unset(path.text, of_machine, &count, fault)) && count > 0)
		teller.tell(teller.self,
					"not copied: the leader's ALTER SYSTEM values for certificates, sockets and "
					"addresses");
	if (ok && text != NULL && strstr(text, HA_CONFFILE_NO_TARGET) != NULL)
		ok = ha_conffile_keep_line(path.text, HA_CONFFILE_NO_TARGET, fault);
	free(text);
	return ok;
}

bool
ha_settings_drop_paths(const HaLocal *local, HaFault *fault)
{
	static const char *const names[] = {"data_directory", "hba_file", "ident_file", "external_pid_file", NULL};
	const HaLocalPlaces places = {.data = local->data, .config = local->data, .programs = local->programs};
	int count;

	/* An included file may name them, too. */
	return ha_conffile_unset(ha_path("%s/postgresql.conf", local->data).text, names, &count, fault) &&
		ha_conffile_unset(ha_path("%s/" AUTO_CONF, local->data).text, names, &count, fault) &&
		ha_bring_check(&places, fault);
}

/* Debian keeps postgresql.conf where every account can read it. */
static void
tell_public(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller)
{
	struct stat about;

	if (stat(ha_path("%s/postgresql.conf", local->config).text, &about) != 0 || (about.st_mode & S_IROTH) == 0 ||
		strcmp(local->config, local->data) == 0)
		return;
	for (int i = 0; i < wishes->setting_count; i++)
	{
		HaSpan line = {wishes->setting[i], (int) strlen(wishes->setting[i])};

		if (ha_conf_may_be_secret(line))
			teller.tell(teller.self,
						ha_path("every account on this machine can read %.*s in postgresql.conf; do not put a "
								"password in this setting",
								(int) strcspn(line.at, "="), line.at)
							.text);
	}
}

void
ha_settings_tell_overridden(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller)
{
	static const char *const later[][2] =
		{{HA_LEDGER_FILE, "a cluster-wide setting overrides the value; use ALTER SYSTEM on this member"},
		 {AUTO_CONF, "ALTER SYSTEM overrides the value; run ALTER SYSTEM RESET on this member"}};

	for (size_t file = 0; file < sizeof(later) / sizeof(later[0]); file++)
	{
		char *text = read_conf(local->data, later[file][0]);

		for (int i = 0; text != NULL && i < wishes->setting_count; i++)
		{
			HaSpan name = {wishes->setting[i], (int) strcspn(wishes->setting[i], "=")};

			if (ha_conf_find(text, name).length > 0)
				teller.tell(teller.self,
							ha_path("--set %.*s has NO effect: %s", name.length, name.at, later[file][1]).text);
		}
		free(text);
	}
	tell_public(local, wishes, teller);
	if (!wishes->moves_command_line)
		ha_settings_tell_last_start(local, teller);
}

static bool
try_postgres(const char *const argv[], const char *what, const char *hint, HaFault *fault)
{
	const HaProcessJob job = {.argv = argv, .errors_apart = true, .limit_us = TRY_LIMIT_US};
	HaProcessEnd end;

	if (ha_process_run(&job, &end))
		return true;
	if (ha_foreign_says(ha_process_end_text(&end).text, HA_FOREIGN_UNDEFINED_SYMBOL))
		hint = "the library was built for another PostgreSQL release; install the newest minor release, or build "
			   "the library on this machine";
	return ha_fault(fault, hint, "%s: postgres %s", what, ha_process_end_text(&end).text);
}

static bool
try_setting(const char *postgres, const char *setting, HaFault *fault)
{
	const char *const argv[] = {postgres,		   "-C", "port",  "-D/", "-cconfig_file=/dev/null",
								"-clc_messages=C", "-c", setting, NULL};

	return try_postgres(argv, "--set", NULL, fault);
}

bool
ha_settings_try_wishes(const char *programs, const HaSettingsWishes *wishes, HaFault *fault)
{
	char found[PATH_MAX];
	bool ok = ha_pgdata_find_programs(programs, found, fault);
	HaPath postgres = ha_path("%s/postgres", found);

	if (ok && !wishes->no_tls && !try_setting(postgres.text, "ssl=on", HA_FAULT_IGNORED) &&
		try_setting(postgres.text, "ssl=off", HA_FAULT_IGNORED))
		return ha_fault(fault,
						"build PostgreSQL with --with-ssl=openssl; or, on an encrypted network, create the cluster "
						"with --no-tls",
						"members replicate over TLS, but this PostgreSQL was built without OpenSSL");
	for (int i = 0; ok && i < wishes->setting_count; i++)
	{
		ok = strncasecmp(wishes->setting[i], "include", strlen("include")) == 0 ||
			try_setting(postgres.text, wishes->setting[i], fault);
	}
	return ok && ha_own_wishes_try(found, wishes, fault);
}

/* See settings/server/trial_start.h. */
bool
ha_settings_try_start(const HaLocal *local, const char *what, const char *hint, HaFault *fault)
{
	HaPath postgres = ha_path("%s/postgres", local->programs);
	const char *const argv[] = {postgres.text,
								"-D",
								local->config,
								"-C",
								"shared_memory_size",
								"-clc_messages=C",
								"-clog_destination=stderr",
								"-clog_line_prefix=",
								NULL};

	return try_postgres(argv, what, hint, fault);
}

bool
ha_settings_can_preload(const HaLocal *local, const char *library)
{
	HaPath postgres = ha_path("%s/postgres", local->programs);
	HaPath option = ha_path("-cshared_preload_libraries=%s", library);
	const char *const argv[] = {postgres.text, "-D", local->config, "-C", "shared_memory_size", option.text, NULL};

	return try_postgres(argv, library, NULL, HA_FAULT_IGNORED);
}

bool
ha_settings_check_dormant_rules(const HaLocal *local, HaFault *fault)
{
	char *text = read_conf(local->config, "pg_hba.conf");
	const char *rest = text != NULL ? text : "";
	char ssl[HA_PGDATA_VALUE_SIZE];
	int number = 0;
	bool found = false;

	for (HaSpan line; !found && ha_conf_next(&rest, &line); number++)
	{
		const char *type = line.at + strspn(line.at, " \t\"");

		found = (strncmp(type, "hostssl", 7) == 0 || strncmp(type, "hostnossl", 9) == 0) &&
			memmem(line.at, (size_t) line.length, HA_LOGIN_ROLE, strlen(HA_LOGIN_ROLE)) == NULL;
	}
	free(text);
	if (!found || !ha_pgdata_setting(local->programs, local->config, "ssl", ssl, fault))
		return !found;
	return strcmp(ssl, "on") == 0 ||
		ha_fault(fault, "change hostnossl to host and remove the hostssl lines, or turn ssl on manually",
				 "members require ssl = on, which would change who can log in through line %d of pg_hba.conf", number);
}

bool
ha_settings_check_tls(const HaLocal *local, HaFault *fault)
{
	char *text = read_conf(local->data, AUTO_CONF);
	HaSpan line = ha_conf_find(text != NULL ? text : "", (HaSpan){"ssl", 3});
	bool off = line.length > 0 &&
		ha_conf_is_one_of(ha_conf_value(line), (const char *const[]){"off", "false", "no", "0", NULL});

	free(text);
	if (off)
		return ha_fault(fault, "delete the ssl line from that file",
						"\"%s/postgresql.auto.conf\" turns ssl off, but members replicate over TLS", local->data);
	return ha_settings_check_dormant_rules(local, fault);
}
