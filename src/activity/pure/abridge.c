/*
 * abridge.c: see abridge.h.
 */
#include "activity/pure/abridge.h"

#include <string.h>

#include "activity/pure/token.h"

#define OMITTED_ITEMS ", ..."
#define OMITTED_MIDDLE " ... "

static size_t
token_length(const char *at)
{
	size_t string = ha_token_string(at) + ha_token_dollar_string(at);

	return string > 0 ? string : ha_token_word(at);
}

static void
flatten(char *sql)
{
	char *to = sql;

	for (const char *at = sql; *at != '\0';)
	{
		size_t blank = strspn(at, HA_TOKEN_SPACE) + ha_token_comment(at);
		size_t length = blank > 0 ? blank : token_length(at);

		for (size_t i = 0; blank == 0 && i < length; i++)
			*to++ = (char) ((unsigned char) at[i] < ' ' ? ' ' : at[i]);
		at += length;
		if (blank > 0 && to > sql && to[-1] != ' ')
			*to++ = ' ';
	}
	to[to > sql && to[-1] == ' ' ? -1 : 0] = '\0';
}

static bool
begins_clause(const char *at, size_t length)
{
	static const char *const keyword[] = {"from",	"where",  "group",	"having", "order",	   "limit",
										  "offset", "for",	  "on",		"union",  "returning", "join",
										  "select", "insert", "update", "delete"};

	for (size_t i = 0; i < sizeof(keyword) / sizeof(keyword[0]); i++)
	{
		if (ha_token_is(at, length, keyword[i]))
			return true;
	}
	return false;
}

/* The end of the list that goes on after this comma. */
static const char *
list_end(const char *at)
{
	for (int depth = 0; *at != '\0'; at += token_length(at))
	{
		if (depth == 0 &&
			(*at == ')' || *at == ']' || *at == ';' ||
			 (*at == ' ' && at[1] != '\0' && begins_clause(at + 1, token_length(at + 1)))))
			break;
		depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
	}
	return at;
}

static void
omit_items(char *sql)
{
	char *to = sql;

	for (const char *at = sql; *at != '\0';)
	{
		size_t length = *at == ',' ? (size_t) (list_end(at) - at) : token_length(at);
		bool omits = *at == ',' && length > 2 * strlen(OMITTED_ITEMS);
		size_t kept = omits ? strlen(OMITTED_ITEMS) : length;

		memmove(to, omits ? OMITTED_ITEMS : at, kept);
		to += kept;
		at += length;
	}
	*to = '\0';
}

static void
omit_qualifiers(char *sql)
{
	char *to = sql;

	for (const char *at = sql; *at != '\0';)
	{
		size_t length = token_length(at);

		if (length > 1 && at[length] == '.')
			length++;
		else
		{
			memmove(to, at, length);
			to += length;
		}
		at += length;
	}
	*to = '\0';
}

static bool
continues_character(char byte)
{
	return ((unsigned char) byte & 0xC0) == 0x80;
}

static void
omit_middle(char *sql, size_t most)
{
	size_t head = (most - strlen(OMITTED_MIDDLE)) * 2 / 5;
	const char *tail = sql + strlen(sql) - (most - strlen(OMITTED_MIDDLE) - head);

	while (head > 0 && continues_character(sql[head]))
		head--;
	while (continues_character(*tail))
		tail++;
	memmove(sql + head + strlen(OMITTED_MIDDLE), tail, strlen(tail) + 1);
	for (size_t i = 0; OMITTED_MIDDLE[i] != '\0'; i++)
		sql[head + i] = OMITTED_MIDDLE[i];
}

void
ha_abridge(char *sql, size_t most)
{
	flatten(sql);
	if (strlen(sql) > most)
		omit_items(sql);
	if (strlen(sql) > most)
		omit_qualifiers(sql);
	if (strlen(sql) > most)
		omit_middle(sql, most);
}
