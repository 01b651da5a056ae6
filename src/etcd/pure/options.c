/*
 * options.c: see options.h.
 */
#include "etcd/pure/options.h"

#include <stdio.h>
#include <string.h>

#define SEPARATORS ", \t\r\n"
#define DIGITS "0123456789"
#define HOST_CHARACTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"
#define HOST_MAX 253
#define DEFAULT_PORT 2379

const HaEtcdOptionName ha_etcd_option_names[HA_ETCD_OPTION_COUNT] = {
#define NAME(arg, code, setting, option, argument, help, description) {"pg_haops." setting, option, description},
	HA_ETCD_OPTION_LIST(NAME, 0)
#undef NAME
};

static bool
skip(const char **text, const char *word)
{
	bool found = strncmp(*text, word, strlen(word)) == 0;

	*text += found ? strlen(word) : 0;
	return found;
}

static size_t
host_length(const char *text)
{
	size_t inner;

	if (text[0] != '[')
		return strspn(text, HOST_CHARACTERS);
	inner = strspn(text + 1, DIGITS "abcdefABCDEF:.");
	return inner > 0 && text[inner + 1] == ']' ? inner + 2 : 0;
}

const char *
ha_etcd_endpoints_parse(const char *text, bool tls, HaEtcdEndpoints *endpoints)
{
	endpoints->count = 0;
	if (strchr(text, '@') != NULL)
		return "an endpoint must not contain a user or a password";
	while (*(text += strspn(text, SEPARATORS)) != '\0')
	{
		bool secure = skip(&text, "https://") || (!skip(&text, "http://") && tls);
		const char *host = text;
		size_t length = host_length(host);
		long port = DEFAULT_PORT;

		text += length;
		if (skip(&text, ":"))
		{
			for (port = 0; *text >= '0' && *text <= '9' && port <= 65535; text++)
				port = port * 10 + (*text - '0');
		}
		(void) skip(&text, "/");
		if (length == 0 || length > HOST_MAX || port < 1 || port > 65535 || strchr(SEPARATORS, *text) == NULL)
			return "expected http://HOST:PORT or https://HOST:PORT, with commas between them";
		if (endpoints->count == HA_ETCD_ENDPOINTS_MAX)
			return "at most 9 endpoints are allowed";
		snprintf(endpoints->url[endpoints->count++], sizeof(endpoints->url[0]), "%s://%.*s:%ld",
				 secure ? "https" : "http", (int) length, host, port);
	}
	return endpoints->count > 0 ? NULL : "no endpoint is specified";
}
