/*
 * quarantine.c: see quarantine.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "pgtools/conffile.h"
#include "pgtools/pure/conf.h"
#include "pgtools/pure/saved_config.h"
#include "settings/quarantine.h"

#define AUTO_CONF "postgresql.auto.conf"
#define ARCHIVING "archive_mode"
#define SUBSCRIPTIONS "max_logical_replication_workers"
#define MONITOR "pg_haops.monitor"
#define ETCD "pg_haops.etcd_endpoints"

/*
 * pg_cron has a switch only from version 1.6 on, and pglogical has none. These get a value with which they cannot
 * connect, and their errors then name that value. The virtual IP address is a hook.
 */
const HaQuarantineRule ha_quarantine_rules[] = {{ARCHIVING, "off", "archiving", ""},
												{SUBSCRIPTIONS, "0", "subscriptions", "", .subscribes = true},
												{MONITOR, "off", "alerts", ""},
												{"pg_haops.channel_directory", "", "the original's alert channels"},
												{ETCD, "", "etcd"},
												{"pg_haops.poolers", "", "poolers", .moves_clients = true},
												{"pg_haops.on_opening", "", "a hook", .moves_clients = true},
												{"pg_haops.on_promote", "", "a hook", .moves_clients = true},
												{"pg_haops.on_fence", "", "a hook", .moves_clients = true},
												{"pg_haops.on_unfence", "", "a hook", .moves_clients = true},
												{"pg_haops.on_demote", "", "a hook", .moves_clients = true},
												{"pg_haops.on_rejoin", "", "a hook", .moves_clients = true},
												{"pg_haops.on_leader_change", "", "a hook", .moves_clients = true},
												{"cron.launch_active_jobs", "off", "the jobs of pg_cron", "pg_cron"},
												{"cron.database_name", "disabled_in_this_copy",
												 "those of pg_cron before 1.6", "pg_cron", "pg_cron--1.5--1.6.sql"},
												{"timescaledb.max_background_workers", "0", "the jobs of TimescaleDB",
												 "timescaledb"},
												{HA_QUARANTINE_PGLOGICAL, HA_QUARANTINE_PGLOGICAL_OFF,
												 "the subscriptions of pglogical", "pglogical", .subscribes = true},
												{NULL}};

bool
ha_quarantine_applies(const HaQuarantineRule *rule, const char *libraries, const char *share, const char *value)
{
	if (rule->unless_script != NULL && ha_files_exists(ha_path("%s/extension/%s", share, rule->unless_script).text))
		return false;
	return rule->library != NULL ? strstr(libraries, rule->library) != NULL : strcmp(value, rule->value) != 0;
}

const char *
ha_quarantine_unset_value(const char *data)
{
	char *saved = ha_settings_read(data, HA_SAVED_FILE);
	bool may_come = saved != NULL && strstr(saved, HA_SAVED_UNSAVED_ENDING) != NULL;

	free(saved);
	return may_come ? "unknown" : "";
}

HaPath
ha_quarantine_line(const HaQuarantineRule *rule)
{
	return ha_path("%s = '%s'", rule->setting, rule->value);
}

static HaSpan
find_line(const char *text, const char *setting)
{
	return ha_conf_find(text != NULL ? text : "", (HaSpan){setting, (int) strlen(setting)});
}

bool
ha_quarantine_holds(const char *text, const char *setting)
{
	const HaQuarantineRule *rule = ha_quarantine_rules;
	HaSpan line = find_line(text, setting);

	while (rule->setting != NULL && strcmp(rule->setting, setting) != 0)
		rule++;
	return rule->setting != NULL && line.length > 0 && ha_conf_equals(line, ha_quarantine_line(rule).text);
}

HaPath
ha_quarantine_describe(const char *data)
{
	char *altered = ha_settings_read(data, AUTO_CONF);
	HaPath list = {""};

	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
	{
		if (ha_quarantine_holds(altered, rule->setting))
			list = ha_path("%s%s%s (%s)", list.text, list.text[0] != '\0' ? ", " : "", rule->what, rule->setting);
	}
	free(altered);
	return list;
}

/* A configuration that cannot be read now may be repaired later, so it gets every rule. */
bool
ha_quarantine_begin(const HaLocal *local, bool is_copy, HaFault *fault)
{
	HaPath altered = ha_path("%s/" AUTO_CONF, local->data);
	HaPath share = ha_pgdata_directory(local->programs, "--sharedir");
	const char *unset = is_copy ? ha_quarantine_unset_value(local->data) : "";
	char libraries[HA_PGDATA_VALUE_SIZE];
	bool is_readable = ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", libraries,
										 HA_FAULT_IGNORED);

	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
	{
		char value[HA_PGDATA_VALUE_SIZE];
		bool is_set = ha_pgdata_setting(local->programs, local->config, rule->setting, value, HA_FAULT_IGNORED);
		bool is_idle = is_set ? strcmp(value, rule->value) == 0 : strcmp(rule->setting, MONITOR) == 0;

		if ((!is_readable ||
			 ha_quarantine_applies(rule, libraries, share.text, is_set && value[0] != '\0' ? value : unset)) &&
			(is_copy || !is_idle) && !ha_conffile_keep_line(altered.text, ha_quarantine_line(rule).text, fault))
			return false;
	}
	return true;
}

bool
ha_quarantine_stop_subscribing(const HaLocal *local, bool has_native, HaFault *fault)
{
	HaPath altered = ha_path("%s/" AUTO_CONF, local->data);
	char libraries[HA_PGDATA_VALUE_SIZE];

	if (!ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", libraries, fault))
		return false;
	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
	{
		if (!rule->subscribes || (rule->library[0] == '\0' && !has_native) || strstr(libraries, rule->library) == NULL)
			continue;
		if (!ha_conffile_keep_line(altered.text, ha_quarantine_line(rule).text, fault))
			return false;
	}
	return true;
}

bool
ha_quarantine_stops_subscribing(const char *data)
{
	char *altered = ha_settings_read(data, AUTO_CONF);
	bool stops = false;

	for (const HaQuarantineRule *rule = ha_quarantine_rules; rule->setting != NULL; rule++)
		stops |= rule->subscribes && ha_quarantine_holds(altered, rule->setting);
	free(altered);
	return stops;
}

bool
ha_quarantine_stops_archiving(const char *data)
{
	char *altered = ha_settings_read(data, AUTO_CONF);
	bool stops = ha_quarantine_holds(altered, ARCHIVING);

	free(altered);
	return stops;
}

bool
ha_quarantine_unload(const HaLocal *local, bool *unloaded, HaFault *fault)
{
	char *altered = ha_settings_read(local->data, AUTO_CONF);
	char libraries[HA_PGDATA_VALUE_SIZE] = "";
	HaPath others = {""};

	*unloaded = ha_quarantine_holds(altered, HA_QUARANTINE_PGLOGICAL);
	free(altered);
	if (*unloaded && !ha_pgdata_setting(local->programs, local->config, "shared_preload_libraries", libraries, fault))
		return false;
	for (char *rest = libraries, *name; (name = strsep(&rest, ",")) != NULL;)
	{
		if (strstr(name, "pglogical") == NULL)
			others = ha_path("%s%s%s", others.text, others.text[0] != '\0' ? "," : "", name);
	}
	return !*unloaded ||
		ha_conffile_keep_line(ha_path("%s/" AUTO_CONF, local->data).text,
							  ha_path("shared_preload_libraries = '%s'", others.text).text, fault);
}

/* Only the rule's own line goes. An earlier line for the same setting is the DBA's, and counts again. */
static bool
end_rule(const HaLocal *local, const char *setting, HaFault *fault)
{
	HaPath path = ha_path("%s/" AUTO_CONF, local->data);
	char *text = ha_settings_read(local->data, AUTO_CONF);
	bool ok = true;

	if (ha_quarantine_holds(text, setting))
	{
		HaSpan line = find_line(text, setting);
		const char *rest = line.at + line.length + (line.at[line.length] == '\n');

		memmove(text + (line.at - text), rest, strlen(rest) + 1);
		ok = ha_files_edit(path.text, text, strlen(text), fault);
	}
	free(text);
	return ok;
}

bool
ha_quarantine_found(const HaLocal *local, const HaSettingsWishes *wishes, bool with_etcd, HaFault *fault)
{
	bool ok = end_rule(local, MONITOR, fault) && (!with_etcd || end_rule(local, ETCD, fault));

	for (const HaQuarantineRule *rule = ha_quarantine_rules; ok && rule->setting != NULL; rule++)
	{
		if (rule->library == NULL && ha_settings_is_wished(wishes, rule->setting))
			ok = end_rule(local, rule->setting, fault);
	}
	return ok;
}

/* Every copy has the rule on subscriptions. Without that, the other lines are the DBA's. */
bool
ha_quarantine_follow(const HaLocal *local, const char *leaders, HaFault *fault)
{
	char *altered = ha_settings_read(local->data, AUTO_CONF);
	bool is_copy = ha_quarantine_holds(altered, SUBSCRIPTIONS);
	bool ok = end_rule(local, MONITOR, fault);

	free(altered);
	for (const HaQuarantineRule *rule = ha_quarantine_rules; ok && is_copy && rule->setting != NULL; rule++)
	{
		bool is_off_by_default = strcmp(rule->setting, ARCHIVING) == 0 && find_line(leaders, ARCHIVING).length == 0;

		if (!is_off_by_default && !ha_quarantine_holds(leaders, rule->setting))
			ok = end_rule(local, rule->setting, fault);
	}
	return ok;
}

bool
ha_quarantine_check(const HaLocal *local, const HaSettingsWishes *wishes, HaFault *fault)
{
	char *altered = ha_settings_read(local->data, AUTO_CONF);
	bool is_copy = ha_quarantine_holds(altered, MONITOR) || ha_quarantine_holds(altered, ARCHIVING);
	bool ok = true;

	for (const HaQuarantineRule *rule = ha_quarantine_rules; is_copy && ok && rule->setting != NULL; rule++)
	{
		char value[HA_PGDATA_VALUE_SIZE];

		ok = !rule->moves_clients ||
			!ha_pgdata_setting(local->programs, local->config, rule->setting, value, HA_FAULT_IGNORED) ||
			value[0] == '\0' ||
			(ha_settings_is_wished(wishes, rule->setting) && find_line(altered, rule->setting).length == 0) ||
			ha_fault(fault, "remove the setting from the configuration files; to use it here, pass it with --set",
					 "this data directory is a copy of a member, and still has that member's %s", rule->setting);
	}
	free(altered);
	return ok;
}
