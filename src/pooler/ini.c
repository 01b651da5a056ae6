/*
 * ini.c: see ini.h.
 */
#include "pooler/ini.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r"
#define INCLUDE "%include"
#define MORE ", ..."
#define POSTGRESQL_PORT 5432

/* A word includes its quotes. */
typedef struct Word
{
	const char *start;
	const char *end;
} Word;

typedef struct Entry
{
	Word name;
	Word host;
	Word port;
} Entry;

/* This function reads a word that is quoted, or that ends at one of `stops`. A doubled quote stands for itself. */
static Word
read_word(const char **at, const char *quotes, const char *stops)
{
	const char *start = *at + strspn(*at, BLANKS);
	const char *end = start + strcspn(start, stops);

	if (*start != '\0' && strchr(quotes, *start) != NULL)
	{
		for (end = start + 1; *end != '\0' && *end != '\n'; end++)
		{
			if (*end == *start && *++end != *start)
				break;
		}
	}
	*at = end + strspn(end, BLANKS);
	return (Word){start, end};
}

static void
unquote(Word word, char *text, size_t size)
{
	bool quoted = word.end - word.start >= 2 && (*word.start == '\'' || *word.start == '"');
	size_t length = 0;

	for (const char *c = word.start + quoted; c < word.end - quoted && length < size - 1; c++)
	{
		text[length++] = *c;
		if (quoted && *c == *word.start)
			c++;
	}
	text[length] = '\0';
}

static bool
is_word(Word word, const char *text)
{
	return (size_t) (word.end - word.start) == strlen(text) && memcmp(word.start, text, strlen(text)) == 0;
}

/* This function returns false for a line that is no entry. */
static bool
read_entry(const char *at, Entry *entry)
{
	*entry = (Entry){.name = read_word(&at, "'\"", BLANKS "=\n")};
	if (*at++ != '=' || strchr(";#%", *entry->name.start) != NULL)
		return false;
	for (;;)
	{
		Word key = read_word(&at, "", BLANKS "=\n");
		Word value;

		if (*at++ != '=')
			return true;
		value = read_word(&at, "'", BLANKS "\n");
		if (is_word(key, "host"))
			entry->host = value;
		else if (is_word(key, "port"))
			entry->port = value;
	}
}

static HaEndpoint
endpoint_of(const Entry *entry)
{
	HaEndpoint endpoint = {.port = POSTGRESQL_PORT};
	char port[16];

	if (entry->host.start != NULL)
		unquote(entry->host, endpoint.host, sizeof(endpoint.host));
	if (entry->port.start != NULL)
	{
		unsigned long number;

		unquote(entry->port, port, sizeof(port));
		number = strtoul(port, NULL, 10);
		endpoint.port = number <= UINT16_MAX ? (uint16_t) number : 0;
	}
	return endpoint;
}

static void
write_entry(FILE *out, Word line, const Entry *entry, const HaEndpoint *leader)
{
	for (const char *at = line.start; at < line.end;)
	{
		if (at == entry->host.start)
		{
			fputs(leader->host, out);
			if (entry->port.start == NULL && leader->port != POSTGRESQL_PORT)
				fprintf(out, " port=%u", (unsigned) leader->port);
			at = entry->host.end;
		}
		else if (at == entry->port.start)
		{
			fprintf(out, "%u", (unsigned) leader->port);
			at = entry->port.end;
		}
		else
			fputc(*at++, out);
	}
}

static void
note_stray(const Entry *entry, HaIniRewrite *rewrite)
{
	size_t length = strlen(rewrite->strays);
	size_t room = sizeof(rewrite->strays) - length;
	char name[HA_DATABASE_NAME_SIZE];

	unquote(entry->name, name, sizeof(name));
	if (length > 0 && rewrite->strays[length - 1] != '"')
		return;
	if (strlen(name) + strlen(", \"\"" MORE) < room)
		snprintf(rewrite->strays + length, room, "%s\"%s\"", length > 0 ? ", " : "", name);
	else
		snprintf(rewrite->strays + length, room, MORE);
}

/* This function returns true if it has written the line. */
static bool
rewrite_line(FILE *out, Word line, HaIniRewrite *rewrite)
{
	HaEndpoint endpoint;
	Entry entry;

	if (!read_entry(line.start, &entry))
		return false;
	endpoint = endpoint_of(&entry);
	if (endpoint.port == 0 || endpoint.host[0] == '\0' ||
		!(ha_endpoint_is_member(&endpoint, rewrite->config) || ha_endpoint_equal(&endpoint, &rewrite->previous)))
	{
		note_stray(&entry, rewrite);
		return false;
	}
	rewrite->followers++;
	if (!is_word(entry.name, "*"))
		unquote(entry.name, rewrite->sample, sizeof(rewrite->sample));
	if (ha_endpoint_equal(&endpoint, &rewrite->leader))
		return false;
	write_entry(out, line, &entry, &rewrite->leader);
	return true;
}

char *
ha_ini_rewrite(const char *text, HaIniRewrite *rewrite)
{
	bool in_databases = true;
	char *result = NULL;
	size_t size;
	FILE *out = open_memstream(&result, &size);

	rewrite->followers = 0;
	rewrite->sample[0] = '\0';
	rewrite->strays[0] = '\0';
	if (out == NULL)
		return NULL;
	for (Word line = {text, text}; *line.end != '\0'; line.start = line.end)
	{
		const char *first = line.start + strspn(line.start, BLANKS);

		line.end = strchrnul(line.start, '\n');
		line.end += *line.end == '\n';
		if (*first == '[')
			in_databases = strncmp(first, "[databases]", strlen("[databases]")) == 0;
		if (!in_databases || !rewrite_line(out, line, rewrite))
			fwrite(line.start, 1, (size_t) (line.end - line.start), out);
	}
	if (fclose(out) == 0)
		return result;
	free(result);
	return NULL;
}

bool
ha_ini_next_include(const char **at, char *path, size_t size)
{
	while (**at != '\0')
	{
		const char *start = *at + strspn(*at, BLANKS);
		const char *end = strchrnul(start, '\n');

		*at = end + (*end == '\n');
		if (strncmp(start, INCLUDE, strlen(INCLUDE)) != 0 || strspn(start + strlen(INCLUDE), " \t") == 0)
			continue;
		start += strlen(INCLUDE);
		start += strspn(start, BLANKS);
		while (end > start && strchr(BLANKS, end[-1]) != NULL)
			end--;
		snprintf(path, size, "%.*s", (int) (end - start), start);
		return true;
	}
	return false;
}
