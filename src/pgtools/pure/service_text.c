/*
 * service_text.c: see service_text.h.
 */
#include "pgtools/pure/service_text.h"

#include <string.h>

static bool
is_part_of_name(char c)
{
	return (unsigned char) c > 127 || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		c == '_' || c == '-' || c == '.';
}

/* The path may follow an option such as -D directly, or the dash that is a prefix in systemd's settings. */
static bool
begins_word(const char *text, const char *at)
{
	if (at - text >= 2 && at[-2] == '-')
		at -= 2;
	else if (at > text && at[-1] == '-')
		at--;
	return at == text || !(is_part_of_name(at[-1]) || at[-1] == '/');
}

const char *
ha_service_text_find_path(const char *text, const char *from, const char *path)
{
	for (const char *at = from != NULL ? from : text; path[0] != '\0' && (at = strstr(at, path)) != NULL; at++)
	{
		if (begins_word(text, at) && !is_part_of_name(at[strlen(path)]))
			return at;
	}
	return NULL;
}

static const char *
behind(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

HaSpan
ha_service_text_program(const char *command)
{
	const char *word = behind(behind(command + strspn(command, " \t-@:+!"), HA_SERVICE_STOP_GUARD),
							  HA_SERVICE_LOG_SHELL);
	const char *end = word;
	char quote = '\0';

	for (; *end != '\0' && *end != '\n' && (quote != '\0' || (*end != ' ' && *end != '\t')); end++)
	{
		if (*end == '\\' && end[1] != '\0' && end[1] != '\n')
			end++;
		else if (*end == quote)
			quote = '\0';
		else if (quote == '\0' && (*end == '"' || *end == '\''))
			quote = *end;
	}
	return (HaSpan){word, quote == '\0' ? (int) (end - word) : 0};
}
