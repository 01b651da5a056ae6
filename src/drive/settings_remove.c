/*
 * settings_remove.c: of settings.h, the way back to plain PostgreSQL.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "drive/repository.h"
#include "drive/settings.h"
#include "io/conffile.h"
#include "io/files.h"
#include "ops/conf.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define LIBRARIES "shared_preload_libraries"

static bool
other_libraries(const HaLocal *local, char others[HA_PGDATA_VALUE_SIZE], HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char *rest = value;

	others[0] = '\0';
	if (!ha_pgdata_setting(local->programs, local->config, LIBRARIES, value, fault))
		return false;
	for (const char *item; (item = strsep(&rest, ",")) != NULL;)
	{
		item += others[0] == '\0' ? strspn(item, " ") : 0;
		if (strstr(item, "pg_haops") == NULL)
			snprintf(others + strlen(others), HA_PGDATA_VALUE_SIZE - strlen(others), "%s%s",
					 others[0] != '\0' ? "," : "", item);
	}
	return true;
}

static bool
is_ours(HaSpan line)
{
	HaSpan name = ha_conf_name(line);
	bool names_us = memmem(line.at, (size_t) line.length, "pg_haops", strlen("pg_haops")) != NULL;

	return strncmp(line.at, "# ---- pg_haops: ", 17) == 0 || strncmp(name.at, "pg_haops.", 9) == 0 ||
		(names_us && ha_conf_is(name, LIBRARIES)) ||
		(ha_conf_is(name, "include_if_exists") &&
		 memmem(line.at, (size_t) line.length, "/" HA_LOCAL_SERVER_CONF "'", strlen(HA_LOCAL_SERVER_CONF) + 2) != NULL);
}

bool
ha_settings_remove(const HaLocal *local, HaFault *fault)
{
	static const char *const guards[] = {"recovery_target_action", "promote_trigger_file", LIBRARIES, NULL};
	HaPath path = ha_path("%s/postgresql.conf", local->config);
	char others[HA_PGDATA_VALUE_SIZE];
	char *text = NULL;
	char *plain = NULL;
	size_t size = 0;
	size_t used = 0;
	int count;
	bool ok;

	if (!other_libraries(local, others, fault))
		return false;
	text = ha_files_read(path.text, CONF_BYTES_MAX, &size);
	size += 3 * sizeof(others);
	ok = text != NULL && (plain = calloc(size, 1)) != NULL;
	for (const char *rest = text; ok && *rest != '\0';)
	{
		HaSpan line;

		if (ha_conf_next(&rest, &line) && !is_ours(line))
			used += (size_t) snprintf(plain + used, size - used, "%.*s\n", line.length, line.at);
	}
	ok = (ok && ha_conffile_add(plain, size, LIBRARIES, others) && ha_files_edit(path.text, plain, strlen(plain))) ||
		ha_fault(fault, NULL, "\"%s\" can't be written: %s", path.text, strerror(errno));
	free(text);
	free(plain);
	return ok && ha_conffile_set_block(ha_path("%s/pg_hba.conf", local->config).text, "", HA_CONF_TOP, fault) &&
		ha_conffile_unset(ha_path("%s/postgresql.auto.conf", local->data).text, guards, &count, fault);
}
