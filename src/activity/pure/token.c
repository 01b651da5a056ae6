/*
 * token.c: see token.h.
 */
#include "activity/pure/token.h"

#include <string.h>

static bool
is_letter(char c)
{
	return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || (unsigned char) c >= 0x80;
}

size_t
ha_token_comment(const char *at)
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
size_t
ha_token_string(const char *at)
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

size_t
ha_token_dollar_string(const char *at)
{
	size_t tag = 1;

	if (at[0] != '$' || ha_token_is_digit(at[1]))
		return 0;
	while (is_letter(at[tag]) || ha_token_is_digit(at[tag]))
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

size_t
ha_token_word(const char *at)
{
	size_t length = 1;

	if (at[0] == '"')
	{
		length += strcspn(at + 1, "\"");
		return length + (at[length] != '\0');
	}
	if (at[0] == '$')
		return 1 + strspn(at + 1, HA_TOKEN_DIGITS);
	while ((is_letter(at[0]) || ha_token_is_digit(at[0])) &&
		   (is_letter(at[length]) || ha_token_is_digit(at[length]) ||
			at[length] == (ha_token_is_digit(at[0]) ? '.' : '$')))
		length++;
	return length;
}

bool
ha_token_is(const char *at, size_t length, const char *keyword)
{
	size_t same = 0;

	while (same < length && (is_letter(at[same]) ? at[same] | 0x20 : at[same]) == keyword[same])
		same++;
	return same == length && keyword[same] == '\0';
}
