/*
 * suitable.c: see suitable.h.
 */
#include <errno.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/path.h"
#include "common/signals.h"
#include "settings/bring.h"
#include "rejoin/clone/suitable.h"
#include "common/files.h"

#define CONTROL_BYTES 8192
#define HINT "install what is missing on this machine, or change the setting with --set"

/* The server writes that file in place: what was read twice alike is whole. */
#define CONTROL_SQL \
	"SELECT encode(a, 'hex') FROM (SELECT pg_read_binary_file('global/pg_control') FROM generate_series(1, 5)) f (a)" \
	" GROUP BY a ORDER BY count(*) DESC LIMIT 1"

#define LOCALES_SQL \
	"SELECT DISTINCT ON (l) l, regexp_replace(datname, '[[:cntrl:]]', '?', 'g')" \
	" FROM pg_database, unnest(ARRAY[datcollate, datctype]) l WHERE datallowconn"

#define TMPDIR_HINT "set TMPDIR to a writable directory"

static bool
write_control(const HaClone *clone, const char *folder, HaFault *fault)
{
	char hex[2 * CONTROL_BYTES + 2];
	unsigned char bytes[CONTROL_BYTES];
	size_t count = 0;

	if (!ha_pgconn_value(ha_member_target(clone->key, clone->leader), HA_SQL(CONTROL_SQL), hex, sizeof(hex), fault))
		return false;
	while (count < sizeof(bytes) && sscanf(hex + 2 * count, "%2hhx", &bytes[count]) == 1)
		count++;
	return (ha_files_make_directory(ha_path("%s/global", folder).text, 0700, fault) &&
			ha_files_write(ha_path("%s/global/pg_control", folder).text, bytes, count, 0600, fault) &&
			ha_files_write_line(folder, "PG_VERSION", ha_path("%d", clone->major).text, fault)) ||
		ha_fault_hint(fault, TMPDIR_HINT);
}

/* Without what belongs to the leader's machine; so TLS is off. */
static bool
write_settings(const HaClone *clone, const HaSettingsWishes *wishes, const char *folder, HaFault *fault)
{
	HaShown shown;
	bool ok = ha_bring_read(clone->key, clone->leader, true, &shown, fault);
	HaPath path = ha_path("%s/postgresql.conf", folder);
	FILE *file = ok ? fopen(path.text, "we") : NULL;
	const char *rest = shown.text[HA_SHOWN_SETTINGS];

	for (HaSpan line; file != NULL && ha_conf_next(&rest, &line);)
	{
		HaSpan name = ha_conf_name(line);
		bool given = false;

		for (int i = 0; i < wishes->setting_count; i++)
			given = given || ha_conf_find(wishes->setting[i], name).length > 0;
		if (!given && !ha_conf_is_own(line) && ha_conf_find(rest, name).length == 0)
			fprintf(file, "%.*s\n", line.length, line.at);
	}
	ha_bring_free(&shown);
	if (!ok || (file != NULL && fclose(file) == 0))
		return ok;
	ha_file_fault(fault, HA_FILE_WRITE, path.text);
	return ha_fault_hint(fault, TMPDIR_HINT);
}

/* A trial ends before the server opens its log, and has TLS off. What is relative comes with the copy. */
static bool
has_files(const HaLocal *trial, HaFault *fault)
{
	static const char *const names[] = {"log_directory",		  "ssl_ca_file",
										"ssl_crl_file",			  "ssl_dh_params_file",
										"pg_haops.web_cert_file", "pg_haops.web_key_file"};
	char collects[HA_PGDATA_VALUE_SIZE];
	char path[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(trial->programs, trial->config, "logging_collector", collects, fault))
		return false;
	for (size_t i = strcmp(collects, "on") == 0 ? 0 : 1; i < sizeof(names) / sizeof(names[0]); i++)
	{
		if (!ha_local_setting_if_known(trial, names[i], path, fault))
			return false;
		if (path[0] == '/' && !(i == 0 ? ha_files_can_fill(path) : access(path, R_OK) == 0))
			return ha_fault(fault, HINT, "the leader's %s \"%s\" cannot be %s on this machine: %s", names[i], path,
							i == 0 ? "written" : "read", strerror(errno));
	}
	return true;
}

bool
ha_suitable_settings(const HaClone *clone, const HaSettingsWishes *wishes, HaFault *fault)
{
	static HaLocal trial;
	const char *temporary = getenv("TMPDIR");
	bool ok;

	snprintf(trial.programs, sizeof(trial.programs), "%s", clone->programs);
	snprintf(trial.config, sizeof(trial.config), "%s/pg_haops-join.XXXXXX", temporary != NULL ? temporary : "/tmp");
	if (mkdtemp(trial.config) == NULL)
	{
		snprintf(trial.config, sizeof(trial.config), "/tmp/pg_haops-join.XXXXXX"); /* root's may be closed to us */
		if (mkdtemp(trial.config) == NULL)
		{
			ha_file_fault(fault, HA_FILE_CREATE_DIRECTORY, trial.config);
			return ha_fault_hint(fault, TMPDIR_HINT);
		}
	}
	ok = write_control(clone, trial.config, fault) && write_settings(clone, wishes, trial.config, fault) &&
		ha_settings_try_start(&trial, "the server would not start on this machine with the leader's settings", HINT,
							  fault) &&
		has_files(&trial, fault);
	(void) ha_files_remove_tree(trial.config, HA_FILE_WARN);
	return ha_process_interrupted() ? ha_fault(fault, NULL, "interrupted") : ok;
}

bool
ha_suitable_locales(const HaClone *clone, HaFault *fault)
{
	PGresult *locales = ha_pgconn_query(ha_member_target(clone->key, clone->leader), HA_SQL(LOCALES_SQL), fault);
	bool ok = locales != NULL;

	for (int row = 0; ok && row < PQntuples(locales); row++)
	{
		const char *name = ha_pgconn_text(locales, row, 0);

		ok = setlocale(LC_COLLATE, name) != NULL || /* as a login does */
			ha_fault(fault, "install the locale; on Debian, run dpkg-reconfigure locales",
					 "locale %s is not installed on this machine, so database %s would be unusable here", name,
					 ha_pgconn_text(locales, row, 1));
		(void) setlocale(LC_COLLATE, "C");
	}
	PQclear(locales);
	return ok;
}
