/*
 * alike.c: see alike.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/path.h"
#include "settings/alike.h"
#include "peer/address.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/mac.h"
#include "common/process.h"

#define WEB_ADDRESS "pg_haops.web_address"
#define DIRECTORIES "unix_socket_directories"
#define PERMISSIONS "unix_socket_permissions"
#define GUARDS_SQL \
	"SELECT name FROM pg_settings WHERE name ~ '^pg_haops[.]web_(password_file|cert_file|parts)$'" \
	" AND setting <> boot_val"
#define CHANNELS_READ_US (7000 * HA_US_PER_MS) /* the leader reads its directory every five seconds */
#define CHANNEL_FILES \
	" FROM pg_ls_dir('" HA_LOCAL_STATE "/channels', true, false) f WHERE f ~ '^[a-z0-9_-]{1,31}[.]conf$'"
#define IS_USED "current_setting('pg_haops.shown_channels') ~ (' ' || left(f, -5) || '=')"
#define UNUSED_SQL "SELECT string_agg(f, ', ')" CHANNEL_FILES " AND NOT " IS_USED
#define CHANNELS_SQL \
	"SELECT f, encode(pg_read_binary_file('" HA_LOCAL_STATE "/channels/' || f), 'hex')" CHANNEL_FILES " AND " IS_USED

static HaPgTarget
leader_target(const HaAlike *alike)
{
	return ha_member_target(alike->key, ha_config_member(&alike->leader->config, alike->leader->id));
}

static void
tell(const HaAlike *alike, HaPath words)
{
	alike->teller.tell(alike->teller.self, words.text);
}

/* NULL = it was not given. */
static const char *
wish_for(const HaSettingsWishes *wishes, const char *name)
{
	for (int i = wishes->setting_count; i-- > 0;)
	{
		if (ha_conf_find(wishes->setting[i], (HaSpan){name, (int) strlen(name)}).length > 0)
			return strchr(wishes->setting[i], '=') + 1;
	}
	return NULL;
}

/* ---- Health checks ---- */

/* What is to this member as `host` is to the leader. NULL: not known, or they share a machine, and so the port. */
static const char *
own_host(const HaAlike *alike, const char *host)
{
	const HaMember *leader = ha_config_member(&alike->leader->config, alike->leader->id);
	const HaMember *self = alike->member;

	if (strcmp(self->sql_host, leader->sql_host) == 0)
		return NULL;
	if (strcmp(host, leader->sql_host) == 0)
		return self->sql_host;
	if (strcmp(host, leader->peer_host) == 0)
		return self->peer_host;
	return ha_address_is_any(host) || strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0 ? host : NULL;
}

/* The first setting that protects the leader's port, and that this server has not; empty = none. */
static bool
find_lacking_guard(const HaAlike *alike, const HaSettingsWishes *wishes, HaPath *lacking, HaFault *fault)
{
	PGresult *names = ha_pgconn_query(leader_target(alike), HA_SQL(GUARDS_SQL), fault);
	bool ok = names != NULL;

	*lacking = (HaPath){""};
	for (int row = 0; ok && lacking->text[0] == '\0' && row < PQntuples(names); row++)
	{
		const char *name = ha_pgconn_text(names, row, 0);
		char own[HA_PGDATA_VALUE_SIZE];

		ok = ha_local_setting_if_known(alike->local, name, own, fault);
		if (ok && own[0] == '\0' && wish_for(wishes, name) == NULL)
			*lacking = ha_path("%s", name);
	}
	PQclear(names);
	return ok;
}

bool
ha_alike_web(const HaAlike *alike, HaSettingsWishes *wishes, HaFault *fault)
{
	static char web[HA_HOST_SIZE + 16];
	char leaders[HA_PGDATA_VALUE_SIZE];
	char own[HA_PGDATA_VALUE_SIZE];
	char host[HA_HOST_SIZE];
	const char *mine;
	HaPath lacking;
	uint16_t port = 0;

	if (wishes->web[0] != '\0' || wish_for(wishes, WEB_ADDRESS) != NULL)
		return true;
	if (!ha_pgconn_value(leader_target(alike), HA_SQL("SHOW " WEB_ADDRESS), leaders, sizeof(leaders), fault))
		return false;
	if (!ha_address_split(leaders, host, &port))
		return true;
	if (!ha_local_setting_if_known(alike->local, WEB_ADDRESS, own, fault) ||
		!find_lacking_guard(alike, wishes, &lacking, fault))
		return false;
	if (own[0] == '\0' && lacking.text[0] != '\0')
	{
		tell(alike,
			 ha_path("health checks and metrics are NOT enabled; set %s as on the leader, then set " WEB_ADDRESS,
					 lacking.text));
		return true;
	}
	mine = own_host(alike, host);
	if (own[0] != '\0' && strcmp(own, leaders) != 0)
		snprintf(web, sizeof(web), "%.*s", (int) sizeof(web) - 1, own);
	else if (mine != NULL)
	{
		snprintf(web, sizeof(web), strchr(mine, ':') != NULL ? "[%s]:%u" : "%s:%u", mine, port);
		tell(alike, ha_path("serving health checks and metrics at %s, as the leader does", web));
	}
	else
		tell(alike, ha_path("health checks and metrics are NOT enabled, unlike on the leader; set " WEB_ADDRESS));
	wishes->web = web;
	return true;
}

/* ---- Channels ---- */

/* `hex` is the file's content, and is overwritten. */
static bool
write_channel(const HaAlike *alike, const char *name, char *hex, HaFault *fault)
{
	HaPath folder = ha_path("%s/channels", alike->local->state);
	HaPath path = ha_path("%s/%s", folder.text, name);
	size_t count = 0;

	if (strchr(name, '/') != NULL || ha_files_exists(path.text))
		return true;
	for (unsigned char byte; sscanf(hex + 2 * count, "%2hhx", &byte) == 1;)
		hex[count++] = (char) byte;
	if (!(ha_files_is_directory(folder.text) || ha_files_make_directory(folder.text, 0700, fault)) ||
		!ha_files_write(path.text, hex, count, 0600, fault))
		return false;
	tell(alike, ha_path("copied from the leader: alert channel %s", name));
	return true;
}

/* Only what the leader has accepted is copied, and a script may have written a file a moment ago. */
static void
await_channels(const HaAlike *alike)
{
	HaUs until_us = ha_clock_now().mono_us + CHANNELS_READ_US;
	char unused[256];

	while (ha_pgconn_value(leader_target(alike), HA_SQL(UNUSED_SQL), unused, sizeof(unused), HA_FAULT_IGNORED) &&
		   unused[0] != '\0')
	{
		if (ha_clock_now().mono_us < until_us && ha_process_pause(500 * HA_US_PER_MS))
			continue;
		tell(alike, ha_path("NOT copied: channel files that the leader does not use: %s", unused));
		return;
	}
}

bool
ha_alike_channels(const HaAlike *alike, HaFault *fault)
{
	char names[512];
	PGresult *files;
	bool ok;

	await_channels(alike);
	ok = ha_pgconn_value(leader_target(alike), HA_SQL("SHOW pg_haops.shown_channels"), names, sizeof(names), fault);
	if (!ok || names[0] == '\0')
		return ok;
	files = ha_pgconn_query(leader_target(alike), HA_SQL(CHANNELS_SQL), HA_FAULT_IGNORED);
	if (PQntuples(files) == 0)
		tell(alike,
			 ha_path("NOT copied: the leader's alert channels; copy them to this member with pg_haops channel copy"));
	for (int row = 0; row < PQntuples(files) && PQnfields(files) == 2; row++)
	{
		ok = ok && write_channel(alike, PQgetvalue(files, row, 0), PQgetvalue(files, row, 1), fault);
		ha_mac_wipe(PQgetvalue(files, row, 1), (size_t) PQgetlength(files, row, 1));
	}
	PQclear(files);
	return ok;
}

/* ---- Sockets ---- */

bool
ha_alike_sockets(const HaAlike *alike, const HaShown *shown, HaSettingsWishes *wishes, HaFault *fault)
{
	const HaLocal *local = alike->local;
	const char *given = wish_for(wishes, DIRECTORIES);
	char directories[HA_PGDATA_VALUE_SIZE];
	long mode;

	if (strstr(shown->places, "trusts") == NULL || wish_for(wishes, PERMISSIONS) != NULL)
		return true;
	if (!ha_pgdata_setting(local->programs, local->config, DIRECTORIES, directories, fault) ||
		!ha_pgdata_setting_number(local->programs, local->config, PERMISSIONS, &mode, fault))
		return false;
	if ((mode & S_IWOTH) == 0 || !ha_files_lets_others_in(given != NULL ? given : directories))
		return true;
	wishes->setting[wishes->setting_count++] = PERMISSIONS "=0700";
	tell(alike,
		 ha_path(
			 "setting " PERMISSIONS
			 " = 0700, because pg_hba.conf trusts local users and the leader's socket is closed to other accounts"));
	return true;
}
