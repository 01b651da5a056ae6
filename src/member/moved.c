/*
 * moved.c: see moved.h.
 */
#include "member/moved.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/files.h"

#define MOVED_FILE "moved"
#define FILE_BYTES_MAX 64

static HaSet
still_kept(HaMoved moved, const HaHard *hard)
{
	const HaHistory *history = &hard->history;

	return history->count > 0 && history->entry[history->count - 1].term > moved.term ? 0 : moved.members;
}

HaMoved
ha_moved_read(const char *state)
{
	char path[PATH_MAX];
	char *text = ha_files_path(path, state, MOVED_FILE) ? ha_files_read(path, FILE_BYTES_MAX, NULL) : NULL;
	HaMoved moved;

	if (text == NULL || sscanf(text, "%" SCNu64 " %" SCNx32, &moved.term, &moved.members) != 2)
		moved = (HaMoved){0, 0};
	free(text);
	return moved;
}

bool
ha_moved_add(const char *state, const HaHard *hard, HaSet members, HaFault *fault)
{
	char text[FILE_BYTES_MAX];

	snprintf(text, sizeof(text), "%" PRIu64 " %" PRIx32, hard->term, members | still_kept(ha_moved_read(state), hard));
	return ha_files_write_line(state, MOVED_FILE, text, fault);
}

bool
ha_moved_keep(HaMoved moved, const HaHard *hard, HaConfig *received)
{
	bool changed = false;

	for (uint32_t i = 0; i < received->member_count; i++)
	{
		HaMember *member = &received->member[i];
		const HaMember *own = ha_config_member(&hard->config, member->id);

		if (!ha_set_has(still_kept(moved, hard), member->id) || own == NULL ||
			!ha_uuid_equal(&own->incarnation, &member->incarnation))
			continue;
		memcpy(member->peer_host, own->peer_host, sizeof(member->peer_host));
		memcpy(member->sql_host, own->sql_host, sizeof(member->sql_host));
		changed = true;
	}
	return changed;
}
