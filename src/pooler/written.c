/*
 * written.c: see written.h.
 */
#include "pooler/written.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"
#include "common/path.h"

#define WRITTEN_FILE "%s/pooler_addresses"

/* The file is an array of these. It never leaves its machine, and one of another size is ignored. */
typedef struct Written
{
	char file[HA_POOLER_VALUE_SIZE];
	char host[HA_HOST_SIZE];
	uint16_t port;
} Written;

static Written saved[HA_POOLERS_MAX];

void
ha_written_load(const char *state_directory, const HaPoolerList *list, HaSteering *steering)
{
	size_t size;
	char *bytes = ha_files_read(ha_path(WRITTEN_FILE, state_directory).text, 2 * sizeof(saved), &size);

	if (bytes != NULL && size == sizeof(saved))
		memcpy(saved, bytes, size);
	free(bytes);
	for (int i = 0; i < list->count; i++)
	{
		HaEndpoint *written = &steering->pooler[i].written;

		if (strncmp(saved[i].file, list->pooler[i].value[HA_POOLER_FILE], sizeof(saved[i].file)) != 0)
			continue;
		memcpy(written->host, saved[i].host, sizeof(written->host) - 1);
		written->port = saved[i].port;
	}
}

void
ha_written_save(const char *state_directory, const HaPoolerList *list, const HaSteering *steering)
{
	Written now[HA_POOLERS_MAX];
	bool changed = false;

	memset(now, 0, sizeof(now));
	for (int i = 0; i < list->count; i++)
	{
		const HaEndpoint *written = &steering->pooler[i].written;

		if (written->port == 0)
			continue;
		snprintf(now[i].file, sizeof(now[i].file), "%s", list->pooler[i].value[HA_POOLER_FILE]);
		snprintf(now[i].host, sizeof(now[i].host), "%s", written->host);
		now[i].port = written->port;
		changed |= now[i].port != saved[i].port || strncmp(now[i].host, saved[i].host, sizeof(now[i].host)) != 0 ||
			strncmp(now[i].file, saved[i].file, sizeof(now[i].file)) != 0;
	}
	if (changed &&
		ha_files_write(ha_path(WRITTEN_FILE, state_directory).text, now, sizeof(now), 0600, HA_FAULT_IGNORED))
		memcpy(saved, now, sizeof(saved));
}

void
ha_written_forget(const char *state_directory)
{
	ha_files_discard(ha_path(WRITTEN_FILE, state_directory).text);
}
