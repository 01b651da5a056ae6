/*
 * versions.c: see versions.h.
 */
#include "cli/versions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "settings/bring.h"
#include "common/path.h"
#include "pgtools/pgconn.h"
#include "common/process.h"
#include "pgtools/schema.h"
#include "common/pure/text.h"

/* Names may be in any encoding, and may have line ends. A limit of -2 marks an interrupted DROP DATABASE. */
#define DATABASES_SQL \
	"SET client_encoding = 'SQL_ASCII'; SELECT oid, encode(namesend(datname), 'hex')" \
	" FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2 ORDER BY datname"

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
		ha_text_format(&list, "%s%s runs %s", previous != NULL ? ", " : "", config->member[i].name, version);
		mixed = mixed || (previous != NULL && strcmp(previous, version) != 0);
		previous = version;
	}
	return mixed;
}

static void
decode_name(char *hex)
{
	size_t length = strlen(hex) / 2;

	for (size_t i = 0; i < length; i++)
	{
		long byte = strtol((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);

		hex[i] = (char) (byte < ' ' ? '?' : byte);
	}
	hex[length] = '\0';
}

bool
ha_versions_visit_databases(HaReach *reach, const HaStatus *leader, bool update, HaOutdatedDatabase visit, void *self,
							HaFault *fault)
{
	static char databases[4 * 1024 * 1024];
	static char result[HA_SCHEMA_RESULT_SIZE];
	struct pg_conn *conn = ha_bring_open(&reach->contact.key, ha_config_member(&leader->config, leader->id), fault);
	bool ok = ha_pgconn_ask_on(conn, DATABASES_SQL, databases, sizeof(databases), reach->limit_us, fault);
	HaUs limit_us = reach->limit_us + (update ? HA_SCHEMA_UPDATE_LIMIT_MS * HA_US_PER_MS : 0);

	for (char *rest = databases; ok && rest != NULL && *rest != '\0';)
	{
		char *name = strsep(&rest, "\n");
		HaPath sql = ha_path("DO LANGUAGE %s '%lu'; SHOW " HA_SCHEMA_RESULT,
							 update ? HA_SCHEMA_UPDATE : HA_SCHEMA_CHECK, strtoul(name, &name, 10));
		char *warnings = result;
		HaFault why = {.text = ""};

		name += *name == '\t';
		decode_name(name);
		if (!ha_pgconn_ask_on(conn, sql.text, result, sizeof(result), limit_us, &why))
		{
			visit(self, name, NULL, &why);
			ha_pgconn_close(conn); /* its statement may still run */
			conn = ha_bring_open(&reach->contact.key, ha_config_member(&leader->config, leader->id), fault);
			ok = conn != NULL;
			continue;
		}
		if (*strsep(&warnings, "\n") != '\0' && strverscmp(result, leader->software) < 0)
			visit(self, name, result, NULL);
		while (update && warnings != NULL)
			ha_command_say("warning: database %s: %s", name, strsep(&warnings, "\n"));
	}
	ha_pgconn_close(conn);
	return ok;
}
