/*
 * pgconn_words.c: of pgconn.h, the writing of a conninfo.
 */
#include <libpq-fe.h>
#include <string.h>

#include "io/pgconn.h"
#include "ops/text.h"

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
