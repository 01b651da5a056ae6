/*
 * protection.c: see protection.h.
 */
#include "runtime/server/compat.h"

#include "settings/server/protection.h"

#include <glob.h>

#include "common/clock.h"
#include "common/files.h"
#include "pgtools/pure/saved_config.h"
#include "replication/server/shmem.h"
#include "runtime/server/guc.h"
#include "runtime/server/shmem.h"
#include "settings/server/shown.h"
#include "status/pure/members.h"
#include "status/pure/protection.h"
#include "pgtools/pure/secret.h"
#include "replication/logicallauncher.h"
#include "settings/quarantine.h"
#include "settings/server/configuration.h"

#define SAY_AGAIN_US (2 * HA_SECOND_US)
#define LIST_BYTES_MAX 65536
#define EVENT_BYTES_MAX (HA_EVENT_TEXT_SIZE - 80) /* The items that do not fit are named when others are back. */

static void
add_channels(StringInfo list)
{
	const char *chosen = GetConfigOption("pg_haops.channel_directory", false, false);
	char usual[MAXPGPATH];
	glob_t found = {0};

	ha_guc_state_path("channels", usual);
	(void) ha_files_glob(chosen[0] != '\0' ? chosen : usual, "*.conf", 0, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
	{
		const char *name = last_dir_separator(found.gl_pathv[i]) + 1;

		appendStringInfo(list, HA_PROTECTION_CHANNEL "%.*s,", (int) (strlen(name) - strlen(".conf")), name);
	}
	globfree(&found);
}

static void
add_once(StringInfo list, const char *kind, const char *name)
{
	const char *item = psprintf(",%s%s,", kind, name);

	if (strstr(psprintf(",%s", list->data), item) == NULL)
		appendStringInfoString(list, item + 1);
}

static bool
is_secret(const ConfigVariable *line)
{
	StringInfo text = makeStringInfo();

	ha_configuration_add_setting(text, line->name, line->value);
	return ha_secret_is_in_setting((HaSpan){text->data, text->len - 1}) &&
		!ha_conf_is_own((HaSpan){text->data, text->len - 1});
}

/* With `any_value`, every setting counts that has a value, because the new one need not be a secret. */
static void
add_settings(StringInfo list, const ConfigVariable *line, bool any_value)
{
	for (; line != NULL; line = line->next)
	{
		bool is_saved = !ha_shown_is_unsaved(line) && !ha_shown_is_generated(line);

		if (ha_shown_is_unsaved(line))
			add_once(list, HA_PROTECTION_FILE, last_dir_separator(line->filename) + 1);
		if ((any_value && line->value[0] != '\0') || (is_saved && is_secret(line)))
			add_once(list, HA_PROTECTION_SETTING, line->name);
	}
}

static bool
has_rules_password(void)
{
	const char *rules = ha_shown_hba();

	return ha_secret_find_in_rules((HaSpan){rules, (int) strlen(rules)}).value.at != NULL;
}

/* The mark stands in the comment of a rule that rejects for want of its password. */
static bool
lacks_rules_password(void)
{
	char *file = ha_files_read(HbaFileName, HA_SAVED_SIZE, NULL);
	bool lacks = file == NULL;

	for (char *rest = file, *line; (line = strsep(&rest, "\n")) != NULL;)
		lacks |= line[strspn(line, " \t")] != '#' && strstr(line, "=" HA_SECRET_NOT_KEPT) != NULL;
	free(file);
	return lacks;
}

const char *
ha_protection_present(const HaStatus *status)
{
	StringInfo list = makeStringInfo();

	if (pg_atomic_read_u32(&ha_replication_shmem->backup_slot) != 0)
		appendStringInfoString(list, HA_PROTECTION_BACKUP_SERVER ",");
	if (ha_config_arbiter(&status->config) != 0)
		appendStringInfoString(list, HA_PROTECTION_ETCD ",");
	if (status->config.k_min > 0)
		appendStringInfo(list, HA_PROTECTION_AT_LEAST "%u,", status->config.k_min);
	add_channels(list);
	if (has_rules_password() && !lacks_rules_password())
		appendStringInfoString(list, HA_PROTECTION_RULES_PASSWORD ",");
	add_settings(list, ha_shown_read_files(), false);
	return list->data;
}

/* Returns the items that are not missing, between commas. */
static const char *
list_restored(const HaStatus *status)
{
	StringInfo list = makeStringInfo();
	const char *pglogical = GetConfigOption(HA_QUARANTINE_PGLOGICAL, true, false);

	appendStringInfo(list, ",%s", ha_protection_present(status));
	add_settings(list, ha_shown_read_files(), true);
	if (max_logical_replication_workers > 0 &&
		(pglogical == NULL || strcmp(pglogical, HA_QUARANTINE_PGLOGICAL_OFF) != 0))
		appendStringInfoString(list, HA_PROTECTION_SUBSCRIPTIONS ",");
	if (XLogArchivingActive())
		appendStringInfoString(list, HA_PROTECTION_ARCHIVING ",");
	if (!lacks_rules_password())
		appendStringInfoString(list, HA_PROTECTION_RULES_PASSWORD ",");
	return list->data;
}

/* People edit the file, so it may have blank lines, spaces and carriage returns. Returns what is left, for an event. */
static const char *
strike_off(char *file, const HaStatus *status)
{
	const char *present = list_restored(status);
	StringInfo lines = makeStringInfo();
	StringInfo named = makeStringInfo();
	bool changed = false;
	int unnamed = 0;

	for (char *item; (item = strsep(&file, ",\r\n")) != NULL;)
	{
		item += strspn(item, " \t");
		if (item[0] == '\0' || strstr(psprintf("\n%s", lines->data), psprintf("\n%s\n", item)) != NULL)
			continue;
		if (strstr(present, psprintf(",%s,", item)) != NULL ||
			(strcmp(item, HA_PROTECTION_ANY_CHANNEL) == 0 && strstr(present, "," HA_PROTECTION_CHANNEL) != NULL) ||
			(status->config.k_min > 0 && strncmp(item, HA_PROTECTION_AT_LEAST, strlen(HA_PROTECTION_AT_LEAST)) == 0))
		{
			changed = true;
			continue;
		}
		appendStringInfo(lines, "%s\n", item);
		if (named->len + strlen(item) < EVENT_BYTES_MAX)
			appendStringInfo(named, "%s%s", named->len > 0 ? ", " : "", item);
		else
			unnamed++;
	}
	if (unnamed > 0)
		appendStringInfo(named, ", " HA_PROTECTION_MORE "%d", unnamed);
	if (lines->len == 0)
		ha_files_discard(HA_SAVED_MISSING_FILE);
	else if (changed)
		(void) ha_files_write(HA_SAVED_MISSING_FILE, lines->data, lines->len, 0600, HA_FILE_WARN);
	return named->data;
}

void
ha_protection_look(void)
{
	static HaStatus status;
	static bool is_complete = false; /* The log is known to name nothing. */
	static HaUs again_us = 0;
	const char *missing = "";
	HaEventRecord event;
	HaEventList *events;
	char *file;

	if ((is_complete && !ha_files_exists(HA_SAVED_MISSING_FILE)) || !ha_shmem_status(&status) || !status.has_config)
		return;
	file = ha_files_read(HA_SAVED_MISSING_FILE, LIST_BYTES_MAX, NULL);
	if (file != NULL)
		missing = strike_off(file, &status);
	free(file);
	events = ha_status_leads(&status) ? palloc(sizeof(HaEventList)) : NULL;
	if (events == NULL || !ha_shmem_events(events))
		return;

	/* An event does not keep every character, so both sides of the comparison have been one. */
	event = HA_EVENT(missing[0] != '\0' ? HA_EV_UNPROTECTED : HA_EV_PROTECTED, missing);
	if (strcmp(ha_members_missing((HaEventLog){.count = events->count, .record = events->record}).text,
			   ha_members_missing((HaEventLog){.count = 1, .record = &event}).text) == 0)
		is_complete = missing[0] == '\0';
	else if (ha_clock_boot_us() >= again_us && ha_shmem_say(event))
		again_us = ha_clock_boot_us() + SAY_AGAIN_US;
}

const char *
ha_protection_recovered_timeline(void)
{
	static HaStatus status;

	return ha_shmem != NULL && ha_shmem_status(&status) && ha_files_exists(HA_SAVED_FORMER_FILE) ?
		psprintf("%u", (unsigned) status.config.history.entry[0].tli) :
		"0";
}
