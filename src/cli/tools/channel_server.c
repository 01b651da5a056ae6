/*
 * channel_server.c: see channel_server.h.
 */
#include "cli/tools/channel_server.h"

#include <stdio.h>
#include <stdlib.h>

#include "operate/databases.h"
#include "common/secret.h"
#include "pgtools/pgconn.h"

#define KNOWS_SQL "SET client_encoding = 'UTF8'; SELECT current_setting('" HA_CHANNEL_REPLY "', true) IS NOT NULL"

static char reply[2 * HA_CHANNEL_FILE_MAX + 16];

static bool
request(const HaChannelServer *server, const char *verb, const char *name, const char *data, HaFault *fault)
{
	static char words[2 * HA_CHANNEL_FILE_MAX + 128];
	HaUs limit_us = server->limit_us + (strcmp(verb, "test") == 0 ? HA_CHANNEL_TEST_LIMIT_US : 0);

	snprintf(words, sizeof(words), "%s %s %s", verb, name, data);
	return (ha_pgconn_value(ha_pgconn_session(server->conn, server->limit_us),
							HA_SQL_LITERALS("SET " HA_CHANNEL_REQUEST " = $1", words), NULL, 0, fault) &&
			ha_pgconn_value(ha_pgconn_session(server->conn, limit_us), HA_SQL(HA_CHANNEL_REPLY_SQL), reply,
							sizeof(reply), fault)) ||
		ha_fault_prefix(fault, "%s: ", server->name);
}

static unsigned char
byte_at(const char *hex, size_t index)
{
	return (unsigned char) strtol((char[]){hex[2 * index], hex[2 * index + 1], '\0'}, NULL, 16);
}

bool
ha_channel_server_open(HaChannelServer *server, const HaReach *reach, const HaMember *member, HaFault *fault)
{
	server->name = member != NULL ? member->name : "this server";
	server->limit_us = reach->limit_us;
	server->conn = ha_pgconn_open(ha_databases_target(reach, member, NULL, "pg_haops channel"), fault);
	if (!ha_pgconn_value(ha_pgconn_session(server->conn, server->limit_us), HA_SQL(KNOWS_SQL), reply, sizeof(reply),
						 fault))
		ha_fault_prefix(fault, "%s: ", server->name);
	else if (reply[0] != 't')
		ha_fault(fault, "add pg_haops to shared_preload_libraries, and restart the server",
				 "the server has not loaded this version of pg_haops");
	else if (request(server, "list", "", "", fault))
	{
		snprintf(server->list, sizeof(server->list), "%.*s", (int) sizeof(server->list) - 1, reply);
		return true;
	}
	ha_pgconn_close(server->conn);
	return false;
}

bool
ha_channel_server_read(const HaChannelServer *server, const char *name, HaChannelFile *file, HaFault *fault)
{
	if (!request(server, "read", name, "", fault))
		return false;
	file->exists = reply[0] == '+';
	file->length = strnlen(reply, (size_t) 2 * HA_CHANNEL_FILE_MAX) / 2;
	for (size_t i = 0; i < file->length; i++)
		file->bytes[i] = (char) byte_at(reply + 1, i);
	ha_secret_wipe(reply, sizeof(reply));
	return true;
}

bool
ha_channel_server_write(const HaChannelServer *server, const char *name, const HaChannelFile *file, HaFault *fault)
{
	char data[2 * HA_CHANNEL_FILE_MAX + 1] = "";

	if (!file->exists)
		return request(server, "remove", name, "", fault);
	if (!request(server, "pad", "", "", fault))
		return false;
	if (strlen(reply) < 2 * file->length)
		return ha_fault(fault, NULL,
						"could not send the channel's settings to %s: that node's reply did not contain a "
						"valid encryption key",
						server->name);
	for (size_t i = 0; i < file->length; i++)
		snprintf(data + 2 * i, 3, "%02x", (unsigned char) file->bytes[i] ^ byte_at(reply, i));
	ha_secret_wipe(reply, sizeof(reply));
	return request(server, "write", name, data, fault);
}

bool
ha_channel_server_test(const HaChannelServer *server, const char *name, HaFault *fault)
{
	if (!request(server, "test", name, "", fault))
		return false;
	if (reply[0] != '+')
		return ha_fault(fault, NULL, "%s: test of %s failed: %s", server->name, name, reply + (reply[0] == '-'));
	printf("%s: test of %s delivered: %s\n", server->name, name, reply + 1);
	return true;
}
