/*
 * redact.c: see redact.h.
 */
#include "activity/pure/redact.h"

#include <string.h>

#define SPACE " \t\n\r\f\v"
#define DIGITS "0123456789"

static bool
is_letter(char c)
{
	return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || (unsigned char) c >= 0x80;
}

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Each of these returns the length of the token that starts here, or 0. An unfinished one takes the rest. */

static size_t
comment_length(const char *at)
{
	size_t length = 2;
	int depth = 1;

	if (strncmp(at, "--", 2) == 0)
		return strcspn(at, "\n\r");
	if (strncmp(at, "/*", 2) != 0)
		return 0;
	while (depth > 0 && at[length] != '\0')
	{
		int change = (strncmp(at + length, "/*", 2) == 0) - (strncmp(at + length, "*/", 2) == 0);

		depth += change;
		length += change != 0 ? 2 : 1;
	}
	return length;
}

/* Whether a quote after a backslash ends a string depends on the session's settings, so all the rest goes. */
static size_t
string_length(const char *at)
{
	size_t length = 0;

	while (at[length] == '\'')
	{
		length += 1 + strcspn(at + length + 1, "'");
		if (at[length] == '\0' || at[length - 1] == '\\')
			return strlen(at);
		length++;
	}
	return length;
}

static size_t
dollar_string_length(const char *at)
{
	size_t tag = 1;

	if (at[0] != '$' || is_digit(at[1]))
		return 0;
	while (is_letter(at[tag]) || is_digit(at[tag]))
		tag++;
	if (at[tag++] != '$')
		return 0;
	for (const char *end = strchr(at + tag, '$'); end != NULL; end = strchr(end + 1, '$'))
	{
		if (strncmp(end, at, tag) == 0)
			return (size_t) (end - at) + tag;
	}
	return strlen(at);
}

/* A name, a number, a parameter, or one other character. */
static size_t
word_length(const char *at)
{
	size_t length = 1;

	if (at[0] == '"')
	{
		length += strcspn(at + 1, "\"");
		return length + (at[length] != '\0');
	}
	if (at[0] == '$')
		return 1 + strspn(at + 1, DIGITS);
	while ((is_letter(at[0]) || is_digit(at[0])) &&
		   (is_letter(at[length]) || is_digit(at[length]) || at[length] == (is_digit(at[0]) ? '.' : '$')))
		length++;
	return length;
}

static bool
is_keyword(const char *at, size_t length, const char *keyword)
{
	size_t same = 0;

	while (same < length && (at[same] | 0x20) == keyword[same])
		same++;
	return same == length && keyword[same] == '\0';
}

static bool
is_query(const char *at)
{
	static const char *const keyword[] = {"select", "insert", "update", "delete", "merge", "with", "values", "table"};

	for (size_t skip = 1; skip > 0; at += skip)
		skip = strspn(at, SPACE "(") + comment_length(at);
	for (size_t k = 0; *at != '\0' && k < sizeof(keyword) / sizeof(keyword[0]); k++)
	{
		if (is_keyword(at, word_length(at), keyword[k]))
			return true;
	}
	return false;
}

/* What the tokens so far say about the next one. */
typedef enum Place
{
	AT_START, /* of a statement */
	IN_OTHER,
	AT_ORDINAL, /* after BY, or after an ordinal and a comma */
	AFTER_ORDINAL,
	IN_DEFINITION, /* CREATE or ALTER, which may have a SET clause */
	IN_SET,
	IN_VALUE /* of a setting: there a word or a quoted name is a constant, too */
} Place;

static Place
place_after(Place place, const char *at, size_t length)
{
	if (*at == ';')
		return AT_START;
	if (place == AT_START && (is_keyword(at, length, "alter") || is_keyword(at, length, "create")))
		return IN_DEFINITION;
	if ((place == AT_START || place == IN_DEFINITION) && is_keyword(at, length, "set"))
		return IN_SET;
	if (place == IN_SET && (*at == '=' || is_keyword(at, length, "to")))
		return IN_VALUE;
	if (place >= IN_DEFINITION)
		return place;
	if (is_keyword(at, length, "by") || (place == AFTER_ORDINAL && *at == ','))
		return AT_ORDINAL;
	if (place == AFTER_ORDINAL && (is_keyword(at, length, "asc") || is_keyword(at, length, "desc")))
		return place;
	return place == AT_ORDINAL && is_digit(*at) && length <= 2 ? AFTER_ORDINAL : IN_OTHER;
}

void
ha_redact(const char *sql, bool normalized, char *result, size_t size)
{
	bool query = normalized && is_query(sql);
	Place place = AT_START;
	bool masked = false; /* the value of this setting has its "?" */
	size_t used = 0;

	while (*sql != '\0' && used + 1 < size)
	{
		size_t comment = comment_length(sql);
		size_t string = string_length(sql) + dollar_string_length(sql);
		size_t length = comment + string > 0 ? comment + string : word_length(sql);
		bool blank = comment > 0 || strchr(SPACE, *sql) != NULL;
		bool value = place == IN_VALUE && *sql != ';';

		place = blank ? place : place_after(place, sql, length);
		masked = masked && value;
		if (masked || (blank && !query))
		{
			if (!masked && used > 0 && result[used - 1] != ' ')
				result[used++] = ' ';
		}
		else if (value || string > 0 || (is_digit(*sql) && !(query && place == AFTER_ORDINAL)))
		{
			result[used++] = '?';
			masked = value;
		}
		else
		{
			size_t kept = length < size - 1 - used ? length : size - 1 - used;

			memcpy(result + used, sql, kept);
			used += kept;
		}
		sql += length;
	}
	result[used] = '\0';
}
