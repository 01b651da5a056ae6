/*
 * list.c: see list.h.
 */
#include "pooler/list.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "peer/address.h"

#define BLANKS " \t\r\n"
#define EXAMPLE "write each pooler like host=10.0.0.1 port=6432 user=admin file=/etc/pgbouncer/leader.ini"
#define POSTGRESQL_PORT 5432

const char *const ha_pooler_keys[HA_POOLER_KEY_COUNT] = {"host",		"port",	   "user",	 "passfile", "sslmode",
														 "sslrootcert", "sslcert", "sslkey", "file",	 "via"};

static bool
read_value(const char **at, HaPoolerKey key, char value[HA_POOLER_VALUE_SIZE], HaFault *fault)
{
	bool quoted = **at == '"' || **at == '\'';
	const char *start = *at + quoted;
	size_t length = strcspn(start, quoted ? (char[]){**at, '\0'} : BLANKS ",");

	if (value[0] != '\0')
		return ha_fault(fault, "separate poolers with commas", "\"%s\" is given twice", ha_pooler_keys[key]);
	if (quoted && start[length] == '\0')
		return ha_fault(fault, NULL, "the value of \"%s\" has no closing quote", ha_pooler_keys[key]);
	if (length == 0 || length >= HA_POOLER_VALUE_SIZE)
		return ha_fault(fault, NULL, "the value of \"%s\" must have 1 to %d bytes", ha_pooler_keys[key],
						HA_POOLER_VALUE_SIZE - 1);
	memcpy(value, start, length);
	*at = start + length + quoted;
	return true;
}

static bool
read_word(const char **at, HaPooler *pooler, HaFault *fault)
{
	const char *name = *at;
	size_t length = strcspn(name, BLANKS ",=");
	const char *sign = name + length + strspn(name + length, BLANKS);

	if (*sign != '=')
		return ha_fault(fault, EXAMPLE, "a word does not have the form KEY=VALUE");
	*at = sign + 1 + strspn(sign + 1, BLANKS);
	for (HaPoolerKey key = 0; key < HA_POOLER_KEY_COUNT; key++)
	{
		if (strlen(ha_pooler_keys[key]) == length && strncasecmp(name, ha_pooler_keys[key], length) == 0)
			return read_value(at, key, pooler->value[key], fault);
	}
	if (length == strlen("password") && strncasecmp(name, "password", length) == 0)
		return ha_fault(fault, "put it into ~/.pgpass of the server's user, or into the file that passfile names",
						"a password is not allowed here");
	ha_fault(fault, "the keys are host, port, user, passfile, sslmode, sslrootcert, sslcert, sslkey, file and via",
			 "the key \"%.*s\" is unknown", (int) (length < HA_NAME_SIZE ? length : HA_NAME_SIZE), name);
	ha_fault_clean(fault->text);
	return false;
}

static bool
check_values(const HaPooler *pooler, HaFault *fault)
{
	static const HaPoolerKey paths[] = {HA_POOLER_PASSFILE, HA_POOLER_SSLROOTCERT, HA_POOLER_SSLCERT, HA_POOLER_SSLKEY,
										HA_POOLER_FILE};
	static const char *const modes[] = {"", "disable", "allow", "prefer", "require", "verify-ca", "verify-full"};

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
	{
		if (pooler->value[paths[i]][0] != '\0' && pooler->value[paths[i]][0] != '/')
			return ha_fault(fault, NULL, "\"%s\" must be an absolute path", ha_pooler_keys[paths[i]]);
	}
	if ((pooler->value[HA_POOLER_FILE][0] == '\0') == (pooler->value[HA_POOLER_VIA][0] == '\0'))
		return ha_fault(fault,
						"use file for a PgBouncer on a node, and via for one that connects to HAProxy or a virtual IP",
						"exactly one of \"file\" and \"via\" is required");
	for (size_t i = 0; i < sizeof(modes) / sizeof(*modes); i++)
	{
		if (strcmp(pooler->value[HA_POOLER_SSLMODE], modes[i]) == 0)
			return true;
	}
	return ha_fault(fault, NULL, "\"sslmode\" is not one of the modes of libpq");
}

static bool
complete(HaPooler *pooler, HaFault *fault)
{
	const char *host = pooler->value[HA_POOLER_HOST];
	char *port = pooler->value[HA_POOLER_PORT];
	char address[2 * HA_POOLER_VALUE_SIZE + 4];

	if (port[0] == '\0')
		snprintf(port, HA_POOLER_VALUE_SIZE, "6432");
	if (pooler->value[HA_POOLER_USER][0] == '\0')
		snprintf(pooler->value[HA_POOLER_USER], HA_POOLER_VALUE_SIZE, "pgbouncer");
	if (host[0] == '\0' || host[0] == '/')
		return ha_fault(fault, EXAMPLE, "\"host\" must be an address at which all nodes reach the pooler");
	snprintf(address, sizeof(address), strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host, port);
	if (!ha_address_split(address, pooler->console.host, &pooler->console.port))
		return ha_fault(fault, EXAMPLE, "\"host\" must be a host name or an IP address, and \"port\" a port number");
	snprintf(pooler->name, sizeof(pooler->name), strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", pooler->console.host,
			 (unsigned) pooler->console.port);
	if (!check_values(pooler, fault))
		return false;
	if (pooler->value[HA_POOLER_VIA][0] == '\0')
		return true;
	pooler->via.port = POSTGRESQL_PORT;
	return ha_address_split(pooler->value[HA_POOLER_VIA], pooler->via.host, &pooler->via.port) ||
		ha_fault(fault, NULL, "\"via\" must have the form HOST:PORT");
}

static bool
read_entry(const char **at, HaPoolerList *list, HaFault *fault)
{
	HaPooler *pooler = &list->pooler[list->count];

	memset(pooler, 0, sizeof(*pooler));
	for (; **at != '\0' && **at != ','; *at += strspn(*at, BLANKS))
	{
		if (!read_word(at, pooler, fault))
			return false;
	}
	if (!complete(pooler, fault))
		return false;
	for (int i = 0; i < list->count; i++)
	{
		if (ha_endpoint_equal(&list->pooler[i].console, &pooler->console))
			return ha_fault(fault, NULL, "%s is listed twice", pooler->name);
	}
	return true;
}

bool
ha_pooler_list_parse(const char *setting, HaPoolerList *list, HaFault *fault)
{
	list->count = 0;
	if (strlen(setting) >= HA_POOLERS_SETTING_SIZE)
		return ha_fault(fault, NULL, "the list of poolers is longer than %d bytes", HA_POOLERS_SETTING_SIZE - 1);
	for (const char *at = setting; *(at += strspn(at, BLANKS ",")) != '\0'; list->count++)
	{
		if (list->count == HA_POOLERS_MAX)
			return ha_fault(fault, NULL, "there are more than %d poolers", HA_POOLERS_MAX);
		if (!read_entry(&at, list, fault))
			return ha_fault_prefix(fault, "pooler %d: ", list->count + 1);
	}
	return true;
}

HaEndpoint
ha_endpoint_of_member(const HaMember *member)
{
	HaEndpoint endpoint = {.port = member->sql_port};

	memcpy(endpoint.host, member->sql_host, sizeof(endpoint.host));
	return endpoint;
}

bool
ha_endpoint_equal(const HaEndpoint *a, const HaEndpoint *b)
{
	return a->port == b->port && strcasecmp(a->host, b->host) == 0;
}

bool
ha_endpoint_is_loopback(const HaEndpoint *endpoint)
{
	return strncmp(endpoint->host, "127.", strlen("127.")) == 0 || strcmp(endpoint->host, "localhost") == 0 ||
		strcmp(endpoint->host, "::1") == 0;
}

bool
ha_endpoint_is_member(const HaEndpoint *endpoint, const HaConfig *config)
{
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		HaEndpoint member = ha_endpoint_of_member(&config->member[i]);

		if ((config->member[i].flags & HA_MEMBER_DATA) != 0 && ha_endpoint_equal(endpoint, &member))
			return true;
	}
	return false;
}
