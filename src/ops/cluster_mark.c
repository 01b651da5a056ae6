/*
 * cluster_mark.c: of cluster_event.h, reads the text of a mark.
 */
#include <string.h>

#include "ops/cluster_event.h"

/* Reads digits and the character after them. */
static bool
read_number(const char **from, char closing, uint64_t *number)
{
	int digits = 0;

	for (*number = 0; **from >= '0' && **from <= '9' && digits < 19; digits++)
		*number = *number * 10 + (uint64_t) (*(*from)++ - '0');
	return digits > 0 && *(*from)++ == closing;
}

bool
ha_cluster_event_mark_key(const HaEventRecord *record, const char *channel, HaEventKey *key)
{
	static const char head[] = "sent to ";
	static const char middle[] = ", event ";
	const char *from;
	uint64_t origin;

	memset(key, 0, sizeof(*key));
	if (record->kind != HA_EVENT_KIND_ALERT || record->severity != HA_SEVERITY_INFO ||
		strncmp(record->text, head, sizeof(head) - 1) != 0)
		return false;
	from = record->text + sizeof(head) - 1;
	if (channel != NULL && (strncmp(from, channel, strlen(channel)) != 0 || from[strlen(channel)] != ':'))
		return false;
	from = strstr(from, middle);
	if (from == NULL)
		return false;
	from += sizeof(middle) - 1;
	if (!read_number(&from, '/', &origin) || origin == 0 || origin > HA_ID_MAX || !read_number(&from, '/', &key->run) ||
		!read_number(&from, '\0', &key->number))
		return false;
	key->origin = (HaId) origin;
	return true;
}
