/*
 * versions.c: see versions.h.
 */
#include "operate/versions.h"

#include <stdlib.h>
#include <string.h>

#include "pgtools/member_query.h"
#include "pgtools/pgconn.h"
#include "pgtools/schema.h"
#include "common/pure/text.h"

#define REQUEST_SQL(language) "DO LANGUAGE " language " $1; SHOW " HA_SCHEMA_RESULT

void
ha_versions_ask(HaReach *reach, const HaStatus *status, HaSet which, HaUs limit_us, HaVersions *versions)
{
	static HaStatus other;

	memset(versions, 0, sizeof(*versions));
	memcpy(versions->of[status->id], status->software, sizeof(status->software));
	for (uint32_t i = 0; i < status->config.member_count; i++)
	{
		const HaMember *member = &status->config.member[i];
		HaFault fault = {.text = ""};

		if (member->id == status->id || !ha_set_has(which, member->id))
			continue;
		if (ha_contact_member(&reach->contact, member, &other, limit_us, &fault))
			memcpy(versions->of[member->id], other.software, sizeof(other.software));
		else if (fault.code == HA_FAULT_PEER_PROTOCOL)
			versions->incompatible |= ha_set_of(member->id);
	}
}

bool
ha_versions_are_mixed(const HaVersions *versions, const HaConfig *config, char *text, size_t size)
{
	HaText list = ha_text(text, size);
	const char *previous = NULL;
	bool mixed = false;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const char *version = versions->of[config->member[i].id];

		if (version[0] == '\0')
			continue;
		ha_text_format(&list, "%s%s runs version %s", previous != NULL ? ", " : "", config->member[i].name, version);
		mixed = mixed || (previous != NULL && strcmp(previous, version) != 0);
		previous = version;
	}
	return mixed;
}

bool
ha_versions_action_applies(HaExtensionAction action, const HaDatabase *database)
{
	if (action == HA_EXTENSION_INSTALL && database->allows_connections && !database->takes_script)
		ha_command_say("database %s: skipped, because the extension does not support its encoding; the database is "
					   "still monitored",
					   database->label);
	return action != HA_EXTENSION_INSTALL || (database->allows_connections && database->takes_script);
}

bool
ha_versions_visit_databases(HaReach *reach, const HaStatus *leader, HaExtensionAction action, HaDatabaseVisitor visit,
							void *self, HaFault *fault)
{
	static const char *const requests[] = {[HA_EXTENSION_CHECK] = REQUEST_SQL(HA_SCHEMA_CHECK),
										   [HA_EXTENSION_TRY] = REQUEST_SQL(HA_SCHEMA_TRY),
										   [HA_EXTENSION_UPDATE] = REQUEST_SQL(HA_SCHEMA_UPDATE),
										   [HA_EXTENSION_INSTALL] = REQUEST_SQL(HA_SCHEMA_INSTALL)};
	static char result[HA_SCHEMA_RESULT_SIZE];
	const HaMember *member = ha_config_member(&leader->config, leader->id);
	HaDatabase *databases = ha_databases_list(reach, member, fault);
	bool ok = databases != NULL;
	bool changes = action == HA_EXTENSION_UPDATE || action == HA_EXTENSION_INSTALL;
	HaUs limit_us = reach->limit_us + (action != HA_EXTENSION_CHECK ? HA_SCHEMA_UPDATE_LIMIT_MS * HA_US_PER_MS : 0);

	for (const HaDatabase *database = databases; ok && database->oid != 0; database++)
	{
		HaPgTarget target = ha_databases_target(reach, member, NULL, "pg_haops");
		HaSqlNumber oid = ha_pgconn_number((int64_t) database->oid);
		char *warnings = result;
		HaFault why = {.text = ""};

		if (!ha_versions_action_applies(action, database))
			continue;
		target.limit_us = limit_us;
		if (!ha_pgconn_value(target, HA_SQL_LITERALS(requests[action], oid.text), result, sizeof(result), &why))
		{
			visit(self, database, NULL, &why);
			ok = ha_pgconn_value(ha_member_target(&reach->contact.key, member), HA_SQL("SELECT 1"), NULL, 0,
								 fault); /* still there? */
			continue;
		}
		visit(self, database, strsep(&warnings, "\n"), NULL);
		while (changes && warnings != NULL)
			ha_command_say("warning: database %s: %s", database->label, strsep(&warnings, "\n"));
	}
	free(databases);
	return ok;
}
