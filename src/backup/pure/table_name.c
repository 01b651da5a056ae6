/*
 * table_name.c: see table_name.h.
 */
#include <string.h>

#include "backup/pure/table_name.h"

static char
lower(char c)
{
	return (char) (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Returns what follows the identifier, or NULL if there is none. */
static const char *
read_identifier(const char *at, char identifier[HA_IDENTIFIER_SIZE])
{
	bool quoted = *at == '"';
	size_t length = 0;

	for (at += quoted; *at != '\0' && length < HA_IDENTIFIER_SIZE - 1; at++)
	{
		if (quoted ? at[0] == '"' && at[1] != '"' : strchr(".\" ", *at) != NULL)
			break;
		at += quoted && *at == '"';
		identifier[length++] = (char) (quoted ? *at : lower(*at));
	}
	identifier[length] = '\0';
	return length == 0 || (quoted && *at != '"') ? NULL : at + quoted;
}

bool
ha_table_name_parse(const char *text, HaTableName *name)
{
	const char *rest = read_identifier(text, name->table);

	name->schema[0] = '\0';
	if (rest != NULL && *rest == '.')
	{
		memcpy(name->schema, name->table, sizeof(name->schema));
		rest = read_identifier(rest + 1, name->table);
	}
	return rest != NULL && *rest == '\0';
}

bool
ha_table_name_matches(const HaTableName *wanted, const HaTableName *name)
{
	return strcmp(wanted->table, name->table) == 0 &&
		(wanted->schema[0] == '\0' || strcmp(wanted->schema, name->schema) == 0);
}

bool
ha_table_name_resembles(const char *text, const char *table)
{
	size_t given = strlen(text);
	size_t left = strlen(table);

	for (;; given--, left--)
	{
		while (given > 0 && strchr("\"'`", text[given - 1]) != NULL)
			given--;
		while (left > 0 && strchr("\"'`", table[left - 1]) != NULL)
			left--;
		if (left == 0 || given == 0 || lower(text[given - 1]) != lower(table[left - 1]))
			return left == 0 && (given == 0 || text[given - 1] == '.');
	}
}

static void
add_identifier(HaText *text, const char *identifier)
{
	const char *quote = "";

	for (const char *c = identifier; *c != '\0'; c++)
	{
		if ((unsigned char) *c < 0x80 && strchr("abcdefghijklmnopqrstuvwxyz0123456789_", *c) == NULL)
			quote = "\"";
	}
	ha_text_add(text, quote);
	while (*identifier != '\0')
	{
		size_t length = strcspn(identifier, "\"");

		ha_text_add_foreign(text, identifier, length);
		identifier += length;
		if (*identifier == '"')
		{
			ha_text_add(text, "\"\"");
			identifier++;
		}
	}
	ha_text_add(text, quote);
}

void
ha_table_name_add(HaText *text, const HaTableName *name)
{
	add_identifier(text, name->schema);
	ha_text_add(text, name->schema[0] != '\0' ? "." : "");
	add_identifier(text, name->table);
}
