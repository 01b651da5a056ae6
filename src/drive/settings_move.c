/*
 * settings_move.c: of settings.h, what a new address or a new directory changes.
 */
#include <string.h>

#include "drive/repository.h"
#include "drive/settings.h"
#include "io/address.h"
#include "io/conffile.h"
#include "ops/ledger.h"

/* In a list of hosts, or in HOST:PORT. The loopback address stays with the machine. False when it is not there. */
static bool
replace_host(const char *value, const char *old, const char *new, HaPath *changed)
{
	size_t length = strlen(old);

	if (strcmp(old, new) == 0 || strcmp(old, "127.0.0.1") == 0 || strcmp(old, "::1") == 0)
		return false;
	for (const char *at = value; (at = strstr(at, old)) != NULL; at++)
	{
		if ((at == value || strchr(", [", at[-1]) != NULL) &&
			strchr(strchr(old, ':') != NULL ? ", ]" : ", :", at[length]) != NULL)
		{
			*changed = ha_path("%.*s%s%s", (int) (at - value), value, new, at + length);
			return true;
		}
	}
	return false;
}

/* In the line that counts. Where an included file has it, or none, in a new one at the end. */
static bool
set(const HaLocal *local, const char *name, const char *wanted, HaTeller teller, HaFault *fault)
{
	HaPath own = ha_path("%s/postgresql.conf", local->config);
	char value[HA_PGDATA_VALUE_SIZE];
	bool found;

	if (!ha_conffile_replace(ha_path("%s/postgresql.auto.conf", local->data).text, name, "", wanted, &found, fault) ||
		(!found && !ha_conffile_replace(own.text, name, "", wanted, &found, fault)) ||
		!ha_local_setting_if_known(local, name, value, fault))
		return false;
	if (strcmp(value, wanted) != 0 && !ha_conffile_keep_line(own.text, ha_path("%s = '%s'", name, wanted).text, fault))
		return false;
	teller.tell(teller.self, ha_path("%s is '%s' now", name, wanted).text);
	return true;
}

bool
ha_settings_drop_addresses(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char *rest = value;
	HaPath wanted = {""};
	bool drops = false;

	if (ha_settings_is_wished(wishes, "listen_addresses"))
		return true;
	if (!ha_local_setting_if_known(local, "listen_addresses", value, fault))
		return false;
	for (const char *host; (host = strsep(&rest, ", ")) != NULL;)
	{
		bool foreign = strcmp(host, wishes->sql_host) != 0 && !ha_address_is_any(host) &&
			ha_address_is_foreign(host, wishes->sql_port);

		if (foreign)
			teller.tell(teller.self, ha_path("left out of listen_addresses: %s, which is the leader's", host).text);
		else if (host[0] != '\0')
			wanted = ha_path("%s%s%s", wanted.text, wanted.text[0] != '\0' ? ", " : "", host);
		drops |= foreign;
	}
	return !drops || set(local, "listen_addresses", wanted.text, teller, fault);
}

bool
ha_settings_move_address(const HaLocal *local, const HaMember *old, const HaMember *self, HaTeller teller,
						 HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char host[HA_HOST_SIZE];
	uint16_t port = 1;
	HaPath wanted;

	if (!ha_local_setting_if_known(local, "listen_addresses", value, fault))
		return false;
	if (!replace_host(value, old->sql_host, self->sql_host, &wanted))
		wanted = ha_conf_listens_on(value, self->sql_host) ?
			ha_path("%s", value) :
			ha_path("%s%s%s", value, value[0] != '\0' ? ", " : "", self->sql_host);
	if ((strcmp(value, wanted.text) != 0 && !set(local, "listen_addresses", wanted.text, teller, fault)) ||
		!ha_local_setting_if_known(local, "pg_haops.web_address", value, fault))
		return false;
	if ((replace_host(value, old->sql_host, self->sql_host, &wanted) ||
		 replace_host(value, old->peer_host, self->peer_host, &wanted) ||
		 (ha_address_split(value, host, &port) && strcmp(host, self->peer_host) != 0 &&
		  ha_address_is_foreign(host, 0) && replace_host(value, host, self->sql_host, &wanted))) &&
		!set(local, "pg_haops.web_address", wanted.text, teller, fault))
		return false;
	if (strcmp(ha_settings_network(local, value), "all") != 0)
		teller.tell(teller.self,
					ha_path("pg_hba.conf admits members from %s only: if they leave that, change it on each", value)
						.text);
	return true;
}

static bool
include_from(const HaLocal *local, const char *directory, const char *file, HaFault *fault)
{
	bool found;

	return ha_conffile_replace(ha_path("%s/postgresql.conf", local->config).text, "include_if_exists",
							   ha_path("/%s'", file).text,
							   ha_settings_path(local->config, ha_path("%s/%s", directory, file).text), &found, fault);
}

bool
ha_settings_move_directory(const HaLocal *local, HaFault *fault)
{
	return include_from(local, local->data, HA_LEDGER_FILE, fault) &&
		include_from(local, local->state, HA_LOCAL_SERVER_CONF, fault);
}
