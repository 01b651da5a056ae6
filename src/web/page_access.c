/*
 * page_access.c: see page_access.h.
 */
#include "web/page_access.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "common/socket.h"
#include "peer/address.h"
#include "pgtools/pure/ledger.h"

#define NAME_CHARACTERS "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ._-@"
#define NAME_BYTES_MAX 63
#define BETWEEN ", \t\""

static void
replace_bytes(char *text, char from, char to)
{
	while ((text = strchr(text, from)) != NULL)
		*text = to;
}

bool
ha_page_access_parse(HaPageAccess *access, const char *text)
{
	HaSpan line = ha_ledger_find(text, (HaSpan){HA_LEDGER_PAGE, (int) strlen(HA_LEDGER_PAGE)});
	char copy[HA_PAGE_LOGINS_SIZE + 32];
	unsigned long port;
	char *rest;

	if (line.length == 0)
		return false;
	snprintf(copy, sizeof(copy), "%.*s", line.length, line.at);
	port = strtoul(copy + strlen(HA_LEDGER_PAGE), &rest, 10);
	rest += strspn(rest, " ");
	access->port = port <= UINT16_MAX && *rest != '\0' ? (uint16_t) port : 0;
	snprintf(access->logins, sizeof(access->logins), "%s%s", access->port != 0 ? rest : "",
			 access->port != 0 ? " " : "");
	replace_bytes(access->logins, ' ', '\n');
	return true;
}

static bool
has_changed(struct stat *known, const char *path)
{
	struct stat before = *known;

	if (stat(path, known) != 0)
		memset(known, 0, sizeof(*known));
	return before.st_ino != known->st_ino || before.st_size != known->st_size ||
		memcmp(&before.st_ctim, &known->st_ctim, sizeof(before.st_ctim)) != 0;
}

/* A file that exists and cannot be read closes the page, and is tried again. */
void
ha_page_access_refresh(HaPageAccess *access, const char *data, bool is_member)
{
	const HaPath path[] = {ha_path("%s/%s", data, is_member ? HA_LEDGER_FILE : HA_LEDGER_PAGE_FILE),
						   ha_path("%s/%s", data, is_member ? HA_LEDGER_PAGE_FILE : HA_LEDGER_FILE)};
	bool changed = has_changed(&access->file[0], path[0].text);
	bool is_settled = false;

	if (!has_changed(&access->file[1], path[1].text) && !changed)
		return;
	access->port = 0;
	access->logins[0] = '\0';
	for (int i = 0; i < 2 && !is_settled; i++)
	{
		char *text = ha_files_read(path[i].text, HA_LEDGER_SIZE, NULL);

		is_settled = text != NULL ? ha_page_access_parse(access, text) : access->file[i].st_ino != 0;
		access->file[i].st_ino = text != NULL ? access->file[i].st_ino : 0;
		free(text);
	}
}

void
ha_page_access_line(const HaPageAccess *access, char line[HA_PAGE_LOGINS_SIZE + 32])
{
	size_t length = strlen(access->logins);

	if (length == 0)
		memcpy(line, HA_LEDGER_PAGE, sizeof(HA_LEDGER_PAGE));
	else
		snprintf(line, HA_PAGE_LOGINS_SIZE + 32, HA_LEDGER_PAGE " %u %.*s", access->port, (int) length - 1,
				 access->logins);
	replace_bytes(line, '\n', ' ');
}

bool
ha_page_access_is_name(const char *name)
{
	return name[0] != '\0' && name[strspn(name, NAME_CHARACTERS)] == '\0' && strlen(name) <= NAME_BYTES_MAX;
}

/* This function returns the offset of the line, or that of the end. */
static size_t
find_line(const char *logins, const char *name)
{
	const char *line = logins;

	while (*line != '\0' && !(strncmp(line, name, strlen(name)) == 0 && line[strlen(name)] == ':'))
		line += strcspn(line, "\n"), line += *line == '\n';
	return (size_t) (line - logins);
}

static bool
remove_line(HaPageAccess *access, const char *name)
{
	char *line = access->logins + find_line(access->logins, name);
	size_t length = strcspn(line, "\n");

	length += line[length] == '\n';
	memmove(line, line + length, strlen(line + length) + 1);
	return length > 0;
}

static bool
add_line(HaPageAccess *access, const char *name, const char *value, HaFault *fault)
{
	size_t used = strlen(access->logins);

	if (used + strlen(name) + strlen(value) + strlen(":\n") >= sizeof(access->logins))
		return ha_fault(fault, "remove a login first", "the page has no room for another login");
	snprintf(access->logins + used, sizeof(access->logins) - used, "%s:%s\n", name, value);
	return true;
}

bool
ha_page_access_set(HaPageAccess *access, const char *name, const char *hash, HaFault *fault)
{
	(void) remove_line(access, ha_path("#%s", name).text);
	if (!remove_line(access, name) && hash == NULL)
		return ha_fault(fault, "run pg_haops page to list the logins", "the page has no login \"%s\"", name);
	return hash == NULL || add_line(access, name, hash, fault);
}

bool
ha_page_access_make_operator(HaPageAccess *access, const char *name, HaFault *fault)
{
	return add_line(access, ha_path("#%s", name).text, "operator", fault);
}

bool
ha_page_access_is_operator(const HaPageAccess *access, const char *name)
{
	return access->logins[find_line(access->logins, ha_path("#%s", name).text)] != '\0';
}

uint16_t
ha_page_access_port(const HaPageAccess *access, const HaConfig *config, HaId member)
{
	const HaMember *self = config != NULL ? ha_config_member(config, member) : NULL;
	unsigned port = access->port;

	for (uint32_t i = 0; self != NULL && i < config->member_count; i++)
		port += config->member[i].id < member && (config->member[i].flags & HA_MEMBER_DATA) != 0 &&
			strcmp(config->member[i].sql_host, self->sql_host) == 0;
	return access->port != 0 && port <= UINT16_MAX && (config == NULL || self != NULL) ? (uint16_t) port : 0;
}

void
ha_page_access_host(const char *listen_addresses, char host[HA_HOST_SIZE])
{
	const char *at = listen_addresses;
	int outside = 0;

	snprintf(host, HA_HOST_SIZE, "127.0.0.1");
	for (size_t length; at += strspn(at, BETWEEN), (length = strcspn(at, BETWEEN)) > 0; at += length)
	{
		HaPath one = ha_path("%.*s", (int) length, at);

		if (strcmp(one.text, "localhost") == 0 || strcmp(one.text, "127.0.0.1") == 0 || strcmp(one.text, "::1") == 0)
			continue;
		snprintf(host, HA_HOST_SIZE, "%.*s", HA_HOST_SIZE - 1,
				 outside++ > 0 || strcmp(one.text, "*") == 0 || ha_address_is_name(one.text) ? ha_socket_any_host() :
																							   one.text);
	}
}

HaPath
ha_page_access_url(const char *host, uint16_t port, bool has_tls)
{
	return ha_path(strchr(host, ':') != NULL ? "http%s://[%s]:%u" : "http%s://%s:%u", has_tls ? "s" : "", host, port);
}
