/*
 * sockets.c: see sockets.h.
 */
#include <pg_config_manual.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/files.h"
#include "common/path.h"
#include "pgtools/conffile.h"
#include "pgtools/pure/conf.h"
#include "settings/sockets.h"

#define DIRECTORIES "unix_socket_directories"
#define PERMISSIONS "unix_socket_permissions"
#define AUTO_CONF "postgresql.auto.conf"

/* A name that begins with @ is an abstract socket, which needs no directory. */
static bool
is_writable(const HaLocal *local, const char *directory)
{
	HaPath path = directory[0] == '/' ? ha_path("%s", directory) : ha_path("%s/%s", local->data, directory);

	return directory[0] == '@' || (ha_files_is_directory(path.text) && access(path.text, W_OK | X_OK) == 0);
}

/* Copies the writable directories of the list to `kept`. Returns the first other directory, or an empty path. */
static HaPath
keep_writable(const HaLocal *local, const char *list, char kept[HA_PGDATA_VALUE_SIZE])
{
	HaPath unwritable = {""};

	kept[0] = '\0';
	for (const char *item = list; *(item += strspn(item, ", \t")) != '\0';)
	{
		int quote = *item == '"';
		int length = (int) strcspn(item + quote, quote ? "\"" : ",");
		size_t used = strlen(kept);
		HaPath directory;

		while (!quote && strchr(" \t", item[length - 1]) != NULL)
			length--;
		directory = ha_path("%.*s", length, item + quote);
		length += quote + (quote && item[length + 1] == '"');
		if (is_writable(local, directory.text))
			snprintf(kept + used, HA_PGDATA_VALUE_SIZE - used, "%s%.*s", used > 0 ? "," : "", length, item);
		else if (unwritable.text[0] == '\0')
			unwritable = directory;
		item += length;
	}
	return unwritable;
}

/* An included file counts too, because postgres -C does not tell where a value comes from. */
static bool
may_set_directories(const char *directory, const char *name)
{
	char *text = ha_settings_read(directory, name);
	const char *rest = text != NULL ? text : "";
	bool found = false;

	for (HaSpan line; !found && ha_conf_next(&rest, &line);)
		found = ha_conf_is(ha_conf_name(line), DIRECTORIES) || ha_conf_is_include(ha_conf_name(line));
	free(text);
	return found;
}

static bool
trusts_local_users(const HaLocal *local)
{
	char *text = ha_settings_read(local->config, "pg_hba.conf");
	bool trusts = false;

	for (char *rest = text, *line; !trusts && (line = strsep(&rest, "\n")) != NULL;)
	{
		line[strcspn(line, "#")] = '\0';
		trusts = strncmp(line + strspn(line, " \t"), "local", strlen("local")) == 0 && strstr(line, "trust") != NULL;
	}
	free(text);
	return trusts;
}

/* The default of libpq comes first, because clients find a socket there without being told. */
static const char *
find_fallback(const HaLocal *local)
{
	if (DEFAULT_PGSOCKET_DIR[0] == '/' && is_writable(local, DEFAULT_PGSOCKET_DIR))
		return DEFAULT_PGSOCKET_DIR;
	return is_writable(local, "/tmp") ? "/tmp" : NULL;
}

/* A copy gets its origin's setting, which ALTER SYSTEM stores with quotes. */
static bool
is_inherited_fallback(const char *list)
{
	return (strcmp(list, "/tmp") == 0 || strcmp(list, "\"/tmp\"") == 0) && strcmp(DEFAULT_PGSOCKET_DIR, "/tmp") != 0;
}

static void
tell_how_to_connect(HaTeller teller, const char *directory, const HaSettingsWishes *wishes)
{
	teller.tell(teller.self, ha_path("connect with: psql -h %s -p %u postgres", directory, wishes->sql_port).text);
}

bool
ha_sockets_choose(const HaLocal *local, HaSocketsOrigin origin, HaSettingsWishes *wishes, HaTeller teller,
				  HaFault *fault)
{
	static const char *const names[] = {DIRECTORIES, NULL};
	static HaPath wish;
	bool is_explicit = may_set_directories(local->config, "postgresql.conf") ||
		may_set_directories(local->data, AUTO_CONF);
	char configured[HA_PGDATA_VALUE_SIZE];
	char kept[HA_PGDATA_VALUE_SIZE];
	const char *chosen;
	HaPath unwritable;

	if (ha_settings_is_wished(wishes, DIRECTORIES) || (origin == HA_SOCKETS_OWN && is_explicit))
		return true;
	if (!ha_pgdata_setting(local->programs, local->config, DIRECTORIES, configured, fault))
		return false;
	unwritable = keep_writable(local, configured, kept);
	chosen = kept[0] != '\0' ? kept : find_fallback(local);
	if (unwritable.text[0] == '\0' && is_inherited_fallback(kept))
		tell_how_to_connect(teller, "/tmp", wishes);
	if (unwritable.text[0] == '\0' || chosen == NULL)
		return true;

	/* A copied ALTER SYSTEM would override the choice. */
	if (!ha_conffile_unset(ha_path("%s/" AUTO_CONF, local->data).text, names, &(int){0}, fault))
		return false;
	wish = ha_path(DIRECTORIES "=%s", chosen);
	wishes->setting[wishes->setting_count++] = wish.text;
	teller.tell(teller.self,
				ha_path("cannot write to socket directory \"%s\"; setting " DIRECTORIES " = '%s'", unwritable.text,
						chosen)
					.text);
	if (chosen == kept)
		return true;
	tell_how_to_connect(teller, chosen, wishes);

	/* The replaced directory may have been all that kept other accounts from a line with trust. */
	if (is_explicit && trusts_local_users(local) && !ha_settings_is_wished(wishes, PERMISSIONS))
	{
		wishes->setting[wishes->setting_count++] = PERMISSIONS "=0700";
		teller.tell(teller.self, "setting " PERMISSIONS " = 0700, because pg_hba.conf trusts local users");
	}
	return true;
}
