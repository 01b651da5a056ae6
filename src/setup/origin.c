/*
 * origin.c: see origin.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "setup/origin.h"
#include "common/files.h"
#include "settings/saved.h"
#include "status/pure/protection.h"
#include "status/pure/members.h"
#include "settings/quarantine.h"

#define ORIGIN_FILE "pg_haops.restored"
#define RECOVERED "recovered"

/* A backup of release 1.2 has no list, but its other facts tell all except the channels' names. */
static HaPath
protection_of(const HaSaved *saved, const char *data, bool had_backup_server)
{
	HaPath at_least = ha_saved_fact(saved, "at_least");
	HaPath list = ha_path("%s%s", ha_saved_fact(saved, "protection").text,
						  had_backup_server ? HA_PROTECTION_BACKUP_SERVER "," : "");
	HaMember member;

	if (ha_saved_fact(saved, "extensions").text[0] == '\0')
		list = ha_path("%s" HA_PROTECTION_ANY_CHANNEL ",", list.text);
	if (ha_quarantine_stops_archiving(data))
		list = ha_path(HA_PROTECTION_ARCHIVING ",%s", list.text);
	if (ha_quarantine_stops_subscribing(data))
		list = ha_path(HA_PROTECTION_SUBSCRIPTIONS ",%s", list.text);
	if (strtol(at_least.text, NULL, 10) > 0)
		list = ha_path("%s" HA_PROTECTION_AT_LEAST "%s,", list.text, at_least.text);
	for (const char *lines = saved->part[HA_SAVED_MEMBERS]; lines != NULL && ha_saved_next_member(&lines, &member);)
		list = ha_path("%s%s", list.text, (member.flags & HA_MEMBER_ARBITER) != 0 ? HA_PROTECTION_ETCD "," : "");
	return list;
}

[[nodiscard]] static bool
write_missing(const char *data, HaPath list, HaFault *fault)
{
	HaPath lines = {"\n"};

	for (char *rest = list.text, *item; (item = strsep(&rest, ",")) != NULL;)
	{
		if (item[0] != '\0' && strstr(lines.text, ha_path("\n%s\n", item).text) == NULL)
			lines = ha_path("%s%s\n", lines.text, item);
	}
	return ha_files_write(ha_path("%s/" HA_SAVED_MISSING_FILE, data).text, lines.text + 1, strlen(lines.text + 1), 0600,
						  fault);
}

bool
ha_origin_write(const char *data, bool is_recovered, bool had_backup_server, HaFault *fault)
{
	HaSaved saved = {0};
	bool ok = ha_files_write_line(data, ORIGIN_FILE, is_recovered ? RECOVERED : "copy", fault) &&
		(!is_recovered || !ha_saved_read(&saved, NULL, data) ||
		 (ha_files_write_line(data, HA_SAVED_FORMER_FILE, saved.part[HA_SAVED_MEMBERS], fault) &&
		  write_missing(data, protection_of(&saved, data, had_backup_server), fault)));

	ha_saved_free(&saved);
	return ok;
}

HaOrigin
ha_origin_read(const char *data, const char *name)
{
	char *text = ha_files_read(ha_path("%s/" ORIGIN_FILE, data).text, 64, NULL);
	HaOrigin origin = {.is_restored = text != NULL, .is_recovered = text != NULL && strcmp(text, RECOVERED "\n") == 0};
	HaSaved saved;
	HaPath id;

	free(text);
	origin.sync = HA_ORIGIN_SYNC_UNKNOWN;
	if (!origin.is_restored || !ha_saved_read(&saved, NULL, data))
		return origin;
	origin.sync = HA_SYNC_AUTO;
	if (strcmp(ha_saved_fact(&saved, "sync").text, HA_SYNC_AUTO_WORD) != 0)
		origin.sync = strtol(ha_saved_fact(&saved, "sync").text, NULL, 10);
	id = origin.is_recovered ? ha_saved_fact(&saved, "id") : (HaPath){""};
	for (size_t i = 0; i < HA_SAVED_LINEAGE_BYTES && strlen(id.text) == 2 * sizeof(HaUuid); i++)
		origin.lineage[origin.lineage_bytes++] = (uint8_t) strtoul(ha_path("%.2s", id.text + 2 * i).text, NULL, 16);
	if (!origin.is_recovered || !ha_saved_find_member(saved.part[HA_SAVED_MEMBERS], name, &origin.former))
		origin.former = (HaMember){0};
	ha_saved_free(&saved);
	return origin;
}

void
ha_origin_remove(const char *data)
{
	(void) ha_files_remove(data, ORIGIN_FILE, HA_FILE_WARN);
}
