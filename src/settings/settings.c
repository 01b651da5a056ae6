/*
 * settings.c: see settings.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "settings/settings.h"
#include "pgtools/certificate.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/login.h"
#include "common/path.h"
#include "pgtools/pure/ledger.h"

#define CONF_BYTES_MAX ((size_t) 4 * 1024 * 1024)
#define WEB_ADDRESS "pg_haops.web_address"
#define BLOCK_SIZE HA_SETTINGS_BLOCK_SIZE

char *
ha_settings_read(const char *directory, const char *name)
{
	char path[PATH_MAX];

	return ha_files_path(path, directory, name) ? ha_files_read(path, CONF_BYTES_MAX, NULL) : NULL;
}

/* ---- postgresql.conf ---- */

/* In place of a line that the block has for it. */
static bool
put(char *block, const char *name, const char *value)
{
	HaSpan old = ha_conf_find(block, (HaSpan){name, (int) strlen(name)});

	if (old.length > 0)
		memmove(block + (old.at - block), old.at + old.length + 1, strlen(old.at + old.length + 1) + 1);
	return ha_conffile_add(block, BLOCK_SIZE, name, value);
}

static bool
add_listen(const HaLocal *local, const char *host, char *block, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char wanted[HA_PGDATA_VALUE_SIZE + HA_HOST_SIZE + 4];

	if (!ha_pgdata_setting(local->programs, local->config, "listen_addresses", value, fault))
		return false;
	if (ha_conf_listens_on(value, host))
		return true;
	if (strcmp(host, "*") == 0)
		value[0] = '\0';
	snprintf(wanted, sizeof(wanted), "%s%s%s", value, value[0] != '\0' ? ", " : "", host);
	return put(block, "listen_addresses", wanted);
}

static bool
add_at_least(const HaLocal *local, const char *name, long least, const char *unit, char *block, HaFault *fault)
{
	long value;
	char wanted[32];

	if (!ha_pgdata_setting_number(local->programs, local->config, name, &value, fault))
		return false;
	if (value >= least)
		return true;
	snprintf(wanted, sizeof(wanted), "%ld%s", least, unit);
	return put(block, name, wanted);
}

const char *
ha_settings_path(const char *directory, const char *path)
{
	size_t length = strlen(directory);

	return strncmp(path, directory, length) == 0 && path[length] == '/' ? path + length + 1 : path;
}

static bool
add_library(const HaLocal *local, bool statements, char *block, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char wanted[HA_PGDATA_VALUE_SIZE + 16];
	const char *at;

	if (!ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", value, fault))
		return false;
	if (statements && value[0] == '\0')
		snprintf(value, sizeof(value), "pg_stat_statements");
	at = strstr(value, "pg_haops");
	if (at != NULL)
		snprintf(wanted, sizeof(wanted), "%s", value);
	else
		snprintf(wanted, sizeof(wanted), "%s%spg_haops", value, value[0] != '\0' ? ", " : "");
	return put(block, "shared_preload_libraries", wanted);
}

static bool
add_if(const HaLocal *local, const char *name, const char *bad, const char *wanted, char *block, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, name, value, fault))
		return false;
	return strcmp(value, bad) != 0 || put(block, name, wanted);
}

/* A member gets these from its ha worker. A copy of it has none, and must not fall back to what was before. */
static bool
add_blanks(const HaLocal *local, char *block, HaFault *fault)
{
	static const char *const names[] = {"primary_conninfo", "primary_slot_name", "synchronous_standby_names"};
	char value[HA_PGDATA_VALUE_SIZE];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
	{
		if (!ha_pgdata_setting(local->programs, local->config, names[i], value, fault) ||
			(value[0] != '\0' && !put(block, names[i], "")))
			return false;
	}
	return true;
}

/*
 * Members connect to each other by TLS. Where the administrator has not set it up, this member's own files do.
 * They lie where a base backup takes them along: the server that is restored from it does not start without them.
 */
static bool
add_tls(const HaLocal *local, char *block, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, "ssl", value, fault))
		return false;
	if (strcmp(value, "on") == 0)
		return true;
	return ha_certificate_make(local->data, fault) && put(block, "ssl", "on") &&
		put(block, "ssl_cert_file", HA_CERTIFICATE_KEY) && put(block, "ssl_key_file", HA_CERTIFICATE_KEY);
}

/*
 * What the block says and stays, that of a copied member too: all that was given to create, but for what belongs to a
 * machine. Not what a later line overrides, for the block moves to the end.
 */
static bool
keep_others(const HaLocal *local, char *block)
{
	char *text = ha_settings_read(local->config, "postgresql.conf");
	char *lines = text != NULL ? ha_conffile_block(text) : NULL;
	const char *rest = lines;
	bool ok = lines != NULL;

	for (HaSpan line; ok && ha_conf_next(&rest, &line);)
	{
		size_t used = strlen(block);
		HaSpan name = ha_conf_name(line);
		HaSpan counts = ha_conf_find(text, name);

		if (name.length > 0 && counts.length == line.length && memcmp(counts.at, line.at, (size_t) line.length) == 0 &&
			(!ha_conf_is_own(line) || strncmp(name.at, "pg_haops.", 9) == 0 || ha_conf_is(name, "cluster_name") ||
			 ha_conf_is(name, "unix_socket_directories") || strncmp(name.at, "ssl_pass", 8) == 0) &&
			!ha_conf_is(name, WEB_ADDRESS))
			ok = snprintf(block + used, BLOCK_SIZE - used, "%.*s\n", line.length, line.at) < (int) (BLOCK_SIZE - used);
	}
	free(lines);
	free(text);
	return ok;
}

static bool
add_wishes(const HaSettingsWishes *wishes, char *block)
{
	char number[8];

	snprintf(number, sizeof(number), "%u", wishes->sql_port);
	if (!put(block, "port", number) || (wishes->cluster != NULL && !put(block, "cluster_name", wishes->cluster)) ||
		(wishes->web != NULL && wishes->web[0] != '\0' && !put(block, WEB_ADDRESS, wishes->web)))
		return false;
	for (int i = 0; i < wishes->setting_count; i++)
	{
		const char *equals = strchr(wishes->setting[i], '=');
		const char *value = equals + 1;
		char name[64];

		snprintf(name, sizeof(name), "%.*s", (int) (equals - wishes->setting[i]), wishes->setting[i]);
		if (strcasecmp(name, "max_slot_wal_keep_size") == 0 && strcmp(value, HA_SETTINGS_FIXED_SLOT_KEEP) == 0)
			value = "16384MB"; /* This spelling cannot be taken for the line of an earlier release. */
		if (!put(block, name, value))
			return false;
	}
	return true;
}

/* Every process would log a missing file at every reload. */
[[nodiscard]] static bool
add_cluster_settings(const HaLocal *local, char *block, HaFault *fault)
{
	HaPath path = ha_path("%s/" HA_LEDGER_FILE, local->data);

	if (!ha_files_exists(path.text) && !ha_files_write(path.text, "", 0, 0600, fault))
		return false;
	return put(block, "include_if_exists", ha_settings_path(local->config, path.text)) ||
		ha_fault(fault, NULL, "path \"%s\" is too long", path.text);
}

static bool
add_include(const HaLocal *local, char *block, HaFault *fault)
{
	char path[PATH_MAX];

	return add_cluster_settings(local, block, fault) && ha_files_path(path, local->state, HA_LOCAL_SERVER_CONF) &&
		ha_conffile_add(block, BLOCK_SIZE, "include_if_exists", ha_settings_path(local->config, path));
}

/* A line of the block has our workers already, and one of ALTER SYSTEM would override a new line. */
static bool
add_workers(const HaLocal *local, const HaSettingsWishes *wishes, char *block, HaFault *fault)
{
	static const char name[] = "max_worker_processes";
	const HaSpan span = {name, (int) strlen(name)};
	char *altered = ha_settings_read(local->data, "postgresql.auto.conf");
	bool is_settled = ha_conf_find(block, span).length > 0 ||
		(altered != NULL && ha_conf_find(altered, span).length > 0);
	long least = is_settled ? 0 : wishes->leaders_workers;

	free(altered);
	if (!is_settled && least == 0)
	{
		if (!ha_pgdata_setting_number(local->programs, local->config, name, &least, fault))
			return false;
		least += HA_SETTINGS_WORKERS_ADDED;
	}
	return add_at_least(local, name, least > HA_SETTINGS_WORKERS_MIN ? least : HA_SETTINGS_WORKERS_MIN, "", block,
						fault);
}

static bool
add_needs(const HaLocal *local, const HaControl *control, const HaSettingsWishes *wishes, char *block, HaFault *fault)
{
	return add_library(local, wishes->statements, block, fault) &&
		add_if(local, "wal_level", "minimal", "replica", block, fault) &&
		add_if(local, "hot_standby", "off", "on", block, fault) &&
		add_at_least(local, "max_wal_senders", HA_SETTINGS_SENDERS_MIN, "", block, fault) &&
		add_at_least(local, "max_replication_slots", HA_SETTINGS_SENDERS_MIN, "", block, fault) &&
		add_workers(local, wishes, block, fault) &&
		add_at_least(local, "wal_keep_size", HA_SETTINGS_KEEP_MB_MIN, "MB", block, fault) &&
		(control->checksums || add_if(local, "wal_log_hints", "off", "on", block, fault)) &&
		add_listen(local, wishes->sql_host, block, fault);
}

bool
ha_settings_lines_since_first_release(const HaLocal *local, char lines[HA_SETTINGS_BLOCK_SIZE], HaFault *fault)
{
	return add_at_least(local, "max_worker_processes", HA_SETTINGS_WORKERS_MIN, "", lines, fault) &&
		add_tls(local, lines, fault) && add_cluster_settings(local, lines, fault);
}

void
ha_settings_foretell(const HaLocal *local, const HaControl *control, const HaSettingsWishes *wishes, HaTeller teller)
{
	char block[BLOCK_SIZE] = "";
	const char *rest = block;

	if (!add_needs(local, control, wishes, block, HA_FAULT_IGNORED) ||
		(!wishes->no_tls && !add_if(local, "ssl", "off", "on", block, HA_FAULT_IGNORED)))
		return;
	teller.tell(teller.self, "will add rules to pg_hba.conf, and set in postgresql.conf:");
	for (HaSpan line; ha_conf_next(&rest, &line);)
		if (!ha_settings_is_wished(wishes, ha_path("%.*s", ha_conf_name(line).length, line.at).text))
			teller.tell(teller.self, ha_path("  %.*s", line.length, line.at).text);
}

bool
ha_settings_write(const HaLocal *local, const HaControl *control, const HaSettingsWishes *wishes, HaFault *fault)
{
	char block[BLOCK_SIZE] = "";
	char path[PATH_MAX];

	memset(fault, 0, sizeof(*fault));

	/* A copy brings the other member's block along: what is asked for below is said with what stays of it. */
	if (ha_files_path(path, local->config, "postgresql.conf") && keep_others(local, block) &&
		ha_conffile_set_block(path, block, HA_CONF_END, fault) && add_needs(local, control, wishes, block, fault) &&
		(wishes->no_tls || add_tls(local, block, fault)) && add_blanks(local, block, fault) &&
		add_wishes(wishes, block) && add_include(local, block, fault))
		return ha_conffile_set_block(path, block, HA_CONF_END, fault) &&
			ha_pgdata_setting_number(local->programs, local->config, "port", &(long){0},
									 fault); /* PostgreSQL takes it */
	if (fault->text[0] != '\0')
		return false;
	return ha_fault(fault, NULL, "the settings are too long in total, or a value contains a line break");
}

const char *
ha_settings_network(const HaLocal *local, char network[HA_SETTINGS_NETWORKS_SIZE])
{
	char *text = ha_settings_read(local->config, "pg_hba.conf");

	(void) ha_conf_networks(text != NULL ? text : "", HA_LOGIN_ROLE, network, HA_SETTINGS_NETWORKS_SIZE);
	free(text);
	return network[0] != '\0' ? network : "all";
}

bool
ha_settings_hba(const HaLocal *local, const HaSettingsWishes *wishes, HaFault *fault)
{
	char path[PATH_MAX];
	char lines[BLOCK_SIZE] = "";
	char present[HA_SETTINGS_NETWORKS_SIZE];
	const char *network = wishes->network != NULL ? wishes->network : ha_settings_network(local, present);
	const char *type = wishes->no_tls ? "host" : "hostssl";

	for (int length; *network != '\0'; network += length + (network[length] == ','))
	{
		length = (int) strcspn(network, ",");
		snprintf(lines + strlen(lines), sizeof(lines) - strlen(lines),
				 "%s replication " HA_SETTINGS_ROLES " %.*s scram-sha-256\n"
				 "%s all " HA_SETTINGS_ROLES " %.*s scram-sha-256\n",
				 type, length, network, type, length, network);
	}
	if (strlen(lines) + sizeof(HA_SETTINGS_REJECTS) >= sizeof(lines))
		return ha_fault(fault, "specify fewer, wider networks with --network",
						"too many member networks for pg_hba.conf");
	memcpy(lines + strlen(lines), HA_SETTINGS_REJECTS, sizeof(HA_SETTINGS_REJECTS));
	return ha_files_path(path, local->config, "pg_hba.conf") && ha_conffile_set_block(path, lines, HA_CONF_TOP, fault);
}
