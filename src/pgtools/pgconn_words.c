/*
 * pgconn_words.c: of pgconn.h, the writing of a conninfo.
 */
#include <libpq-fe.h>
#include <string.h>

#include "pgtools/pgconn.h"
#include "common/pure/text.h"

bool
ha_pgconn_add(char *conninfo, size_t size, const char *name, const char *value)
{
	size_t used = strlen(conninfo);
	HaText text = ha_text(conninfo + used, size - used);

	if (value == NULL || value[0] == '\0')
		return true;
	ha_text_format(&text, " %s='", name);
	for (; *value != '\0'; value++)
		ha_text_format(&text, *value == '\'' || *value == '\\' ? "\\%c" : "%c", *value);
	ha_text_add(&text, "'");
	return !text.cut;
}

bool
ha_pgconn_add_server(char *conninfo, size_t size, const PGconn *conn)
{
	return ha_pgconn_add(conninfo, size, "host", PQhost(conn)) &&
		ha_pgconn_add(conninfo, size, "hostaddr", PQhostaddr(conn)) &&
		ha_pgconn_add(conninfo, size, "port", PQport(conn)) && ha_pgconn_add(conninfo, size, "user", PQuser(conn));
}

static bool
is_per_host(const PQconninfoOption *option)
{
	return option->val != NULL && strchr(option->val, ',') != NULL &&
		(strcmp(option->keyword, "host") == 0 || strcmp(option->keyword, "hostaddr") == 0 ||
		 strcmp(option->keyword, "port") == 0);
}

int
ha_pgconn_later_hosts(PGconn *conn, char *conninfo, size_t size)
{
	PQconninfoOption *options = PQconninfo(conn);
	const char *list = "";
	int count = 0;

	for (const PQconninfoOption *option = options; option != NULL && option->keyword != NULL; option++)
		list = is_per_host(option) ? option->val : list;
	for (; *list != '\0'; list++)
		count += *list == ',';
	conninfo[0] = '\0';
	for (const PQconninfoOption *option = options; count > 0 && option->keyword != NULL; option++)
	{
		const char *value = is_per_host(option) ? strchr(option->val, ',') + 1 : option->val;

		if (!ha_pgconn_add(conninfo, size, option->keyword, value))
			count = 0;
	}
	PQconninfoFree(options);
	return count;
}
