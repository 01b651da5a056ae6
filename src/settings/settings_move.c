/*
 * settings_move.c: of settings.h, where a server listens, and what a new address or a new directory changes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/path.h"
#include "settings/settings.h"
#include "peer/address.h"
#include "pgtools/conffile.h"
#include "common/files.h"
#include "pgtools/pure/ledger.h"

#define HBA_BYTES_MAX ((size_t) 4 * 1024 * 1024)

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
	teller.tell(teller.self, ha_path("changed %s to '%s'", name, wanted).text);
	return true;
}

static bool
is_loopback(const char *host)
{
	const char *mask = strchr(host, '/');

	if (mask != NULL && atoi(mask + 1) < (strchr(host, ':') != NULL ? 128 : 8))
		return false;
	return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 || strncmp(host, "::1/", 4) == 0 ||
		strcmp(host, "localhost") == 0 || strcmp(host, "samehost") == 0;
}

/* By its words, wherever they stand: lists may have blanks. An ident server is believed, whoever runs it. */
static bool
trusts(char *rule, bool loopback_too)
{
	bool by_tcp = strncmp(rule + strspn(rule, " \t\""), "host", 4) == 0;
	bool unproven = false;
	bool loopback = false;
	bool ident = false;

	for (const char *word; (word = strsep(&rule, " \t\r,\"")) != NULL;)
	{
		unproven |= strcmp(word, "trust") == 0;
		ident |= strcmp(word, "ident") == 0;
		loopback |= is_loopback(word);
	}
	return by_tcp && (loopback ? unproven && loopback_too : unproven || ident);
}

/* The first line of pg_hba.conf that lets somebody in by TCP without a proof; 0 = none. */
static int
trusting_line(const HaLocal *local, bool loopback_too)
{
	char *text = ha_files_read(ha_path("%s/pg_hba.conf", local->config).text, HBA_BYTES_MAX, NULL);
	HaPath rule = {""};
	char *rest = text;
	int found = 0;
	int number = 1;

	for (char *line; found == 0 && (line = strsep(&rest, "\n")) != NULL; number++)
	{
		size_t length = strcspn(line, "\r");
		bool goes_on = length > 0 && line[length - 1] == '\\';

		rule = ha_path("%s%.*s", rule.text, (int) length - goes_on, line);
		if (goes_on)
			continue;
		rule.text[strcspn(rule.text, "#")] = '\0';
		found = trusts(rule.text, loopback_too) ? number : 0;
		rule.text[0] = '\0';
	}
	free(text);
	return found;
}

bool
ha_settings_check_address(const HaLocal *local, const HaSettingsWishes *wishes, HaTeller teller, HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	int line;

	if (ha_settings_is_wished(wishes, "listen_addresses"))
		return true;
	if (!ha_local_setting_if_known(local, "listen_addresses", value, fault))
		return false;
	if (ha_conf_listens_on(value, wishes->sql_host))
		return true;
	line = trusting_line(local,
						 value[0] == '\0' ||
							 ((is_loopback(wishes->sql_host) || strcmp(wishes->sql_host, "*") == 0) &&
							  !ha_conf_listens_on(value, "127.0.0.1")));
	if (line != 0)
		return ha_fault(
			fault, "change that line; if such logins are intended, add the address to listen_addresses manually",
			"the server must listen on %s for other members, but line %d of pg_hba.conf would allow logins at that "
			"address without a password",
			wishes->sql_host, line);
	teller.tell(teller.self, ha_path("adding %s to listen_addresses; review pg_hba.conf", wishes->sql_host).text);
	return true;
}

/* NULL when it stays. */
static const char *
why_dropped(const HaLocal *local, const HaSettingsWishes *wishes, const char *host, const char *of_leader)
{
	bool loopback_open = ha_conf_listens_on(of_leader, "127.0.0.1");
	bool as_leader = is_loopback(host) ? loopback_open : ha_conf_listens_on(of_leader, host);

	if (strcmp(host, wishes->sql_host) == 0 || ha_conf_listens_on(of_leader, "0.0.0.0"))
		return NULL;
	if (!as_leader &&
		trusting_line(local,
					  !loopback_open && (is_loopback(host) || strcmp(host, "*") == 0 || ha_address_is_any(host))) != 0)
		return "the leader does not listen on that address, and pg_hba.conf allows logins without a password";
	return !ha_address_is_any(host) && ha_address_is_foreign(host, wishes->sql_port) ?
		"this server cannot listen on that address" :
		NULL;
}

bool
ha_settings_drop_addresses(const HaLocal *local, const HaSettingsWishes *wishes, const char *of_leader, HaTeller teller,
						   HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char *rest = value;
	HaPath wanted = {""};
	bool drops = false;

	if (ha_settings_is_wished(wishes, "listen_addresses"))
		return true;
	if (!ha_local_setting_if_known(local, "listen_addresses", value, fault))
		return false;
	if (strcmp(wishes->sql_host, "*") == 0)
		return ha_conf_listens_on(of_leader, "*") ||
			trusting_line(local, !ha_conf_listens_on(of_leader, "127.0.0.1")) == 0 ||
			ha_fault(fault, "require a password in pg_hba.conf, or specify --set listen_addresses=...",
					 "unlike the leader, this server would listen on all addresses, and pg_hba.conf allows logins "
					 "without a password");
	for (const char *host; (host = strsep(&rest, ", ")) != NULL;)
	{
		const char *why = host[0] != '\0' ? why_dropped(local, wishes, host, of_leader) : NULL;

		if (why != NULL)
			teller.tell(teller.self, ha_path("removing %s from listen_addresses, because %s", host, why).text);
		else if (host[0] != '\0')
			wanted = ha_path("%s%s%s", wanted.text, wanted.text[0] != '\0' ? ", " : "", host);
		drops |= why != NULL;
	}
	if (!ha_conf_listens_on(wanted.text, wishes->sql_host))
		wanted = ha_path("%s%s%s", wanted.text, wanted.text[0] != '\0' ? ", " : "", wishes->sql_host);
	return !drops || set(local, "listen_addresses", wanted.text, teller, fault);
}

bool
ha_settings_move_address(const HaLocal *local, const HaMember *old, const HaMember *self, HaTeller teller,
						 HaFault *fault)
{
	char value[HA_PGDATA_VALUE_SIZE];
	char host[HA_HOST_SIZE];
	const char *listen_host = ha_address_listen_host(self->sql_host);
	uint16_t port = 1;
	bool opens_all = strcmp(listen_host, "*") == 0 && !ha_address_can_change(old->sql_host);
	HaPath wanted;
	int line;

	if (!ha_local_setting_if_known(local, "listen_addresses", value, fault))
		return false;
	line = ha_conf_listens_on(value, self->sql_host) || is_loopback(self->sql_host) ?
		0 :
		trusting_line(local, opens_all && !ha_conf_listens_on(value, "127.0.0.1"));
	if (line != 0)
		teller.tell(teller.self,
					ha_path("WARNING: line %d of pg_hba.conf may allow logins at %s without a password; review "
							"that line before you start the server",
							line, self->sql_host)
						.text);
	if (opens_all)
		wanted = ha_path("*");
	else if (!replace_host(value, old->sql_host, self->sql_host, &wanted))
		wanted = ha_address_can_change(self->sql_host) || ha_conf_listens_on(value, listen_host) ?
			ha_path("%s", value) :
			ha_path("%s%s%s", value, value[0] != '\0' ? ", " : "", listen_host);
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
					ha_path("pg_hba.conf accepts members only from %s; if a member's new address is outside that "
							"range, change pg_hba.conf on every node",
							value)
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
