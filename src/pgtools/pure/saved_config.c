/*
 * saved_config.c: see saved_config.h.
 */
#include "pgtools/pure/saved_config.h"

#include <string.h>

#define DIGITS_MAX 9

const char *const ha_saved_headings[HA_SAVED_PART_COUNT] = {"[cluster]",		 "[members]",
															"[postgresql.conf]", "[postgresql.auto.conf]",
															"[pg_hba.conf]",	 "[pg_ident.conf]"};

static int
part_of_heading(HaSpan line)
{
	for (int part = 0; part < HA_SAVED_PART_COUNT; part++)
	{
		if (strlen(ha_saved_headings[part]) == (size_t) line.length &&
			memcmp(line.at, ha_saved_headings[part], (size_t) line.length) == 0)
			return part;
	}
	return -1;
}

HaSpan
ha_saved_section(const char *text, HaSavedPart part)
{
	const char *begin = NULL;

	for (HaSpan line; ha_conf_next(&text, &line);)
	{
		int heading = part_of_heading(line);

		if (heading >= 0 && begin != NULL)
			return (HaSpan){begin, (int) (line.at - begin)};
		if (heading == (int) part)
			begin = text;
	}
	return (HaSpan){begin != NULL ? begin : text, begin != NULL ? (int) (text - begin) : 0};
}

/* A word ends at a space, which is skipped, or at the end of its line. */
static bool
read_word(const char **at, char *word, size_t size)
{
	size_t length = strcspn(*at, " \n");

	if (length >= size)
		return false;
	memcpy(word, *at, length);
	word[length] = '\0';
	*at += length + ((*at)[length] == ' ' ? 1 : 0);
	return true;
}

static bool
read_number(const char **at, uint32_t max, uint32_t *number)
{
	char word[DIGITS_MAX + 1];

	*number = 0;
	if (!read_word(at, word, sizeof(word)) || word[0] == '\0' || word[strspn(word, "0123456789")] != '\0')
		return false;
	for (const char *digit = word; *digit != '\0'; digit++)
		*number = *number * 10 + (uint32_t) (*digit - '0');
	return *number <= max;
}

bool
ha_saved_next_member(const char **lines, HaMember *member)
{
	for (HaSpan line; ha_conf_next(lines, &line);)
	{
		const char *at = line.at;
		uint32_t sql_port;
		uint32_t peer_port;

		memset(member, 0, sizeof(*member));
		if (read_word(&at, member->name, sizeof(member->name)) && ha_name_valid(member->name) &&
			read_number(&at, UINT16_MAX, &member->priority) && read_number(&at, UINT16_MAX, &member->flags) &&
			read_number(&at, UINT16_MAX, &sql_port) && read_number(&at, UINT16_MAX, &peer_port) &&
			read_word(&at, member->peer_host, sizeof(member->peer_host)) &&
			read_word(&at, member->sql_host, sizeof(member->sql_host)))
		{
			member->sql_port = (uint16_t) sql_port;
			member->peer_port = (uint16_t) peer_port;
			return true;
		}
	}
	return false;
}

bool
ha_saved_find_member(const char *lines, const char *name, HaMember *member)
{
	while (ha_saved_next_member(&lines, member))
	{
		if (strcmp(member->name, name) == 0)
			return true;
	}
	return false;
}

bool
ha_saved_add_piece(char *text, size_t *length, const char *piece)
{
	uint32_t offset;
	uint32_t total;
	size_t before = *length;

	*length = 0;
	if (!read_number(&piece, HA_SAVED_SIZE - 1, &offset) || !read_number(&piece, HA_SAVED_SIZE - 1, &total) ||
		*piece++ != '\n' || (offset != 0 && offset != before) || offset + strlen(piece) > total)
		return false;
	memcpy(text + offset, piece, strlen(piece) + 1);
	*length = offset + strlen(piece);
	return *length == total;
}
