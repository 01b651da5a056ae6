/*
 * pgconn_fault.c: see pgconn_fault.h.
 */
#include <libpq-fe.h>
#include <stdio.h>
#include <string.h>

#include "pgtools/pgconn_fault.h"

/* libpq's words on one line. */
static bool
words_fault(const char *message, const char *what, HaFault *fault)
{
	char text[512];
	size_t length = 0;

	/* Its line ends and tabs become one space each time. */
	for (const char *c = message; *c != '\0' && length < sizeof(text) - 1; c++)
	{
		if (*c != '\n' && *c != '\t')
			text[length++] = *c;
		else if (length > 0 && text[length - 1] != ' ')
			text[length++] = ' ';
	}
	while (length > 0 && text[length - 1] == ' ')
		length--;
	text[length] = '\0';
	ha_fault_clean(text);
	return ha_fault(fault, NULL, "%s: %s", what, text);
}

bool
ha_pgconn_fault(const PGconn *conn, const char *what, HaFault *fault)
{
	return words_fault(conn != NULL ? PQerrorMessage(conn) : "no memory", what, fault);
}

/* In "FATAL:  58P01: ...", where it begins; NULL = the line has none. */
static char *
find_sqlstate(char *line)
{
	char *code = strstr(line, ":  ");

	return code != NULL && strspn(code + 3, "0123456789ABCDEFHPXZ") == 5 && strncmp(code + 8, ": ", 2) == 0 ? code + 3 :
																											  NULL;
}

/* Only libpq's verbose message has the SQLSTATE of a failed login. That, and the place in the source, are taken out. */
bool
ha_pgconn_login_fault(const PGconn *conn, HaFault *fault)
{
	char verbose[1024];
	char plain[sizeof(verbose) + 1] = "";
	char *rest = verbose;
	bool broken = false;
	bool full;

	snprintf(verbose, sizeof(verbose), "%s", conn != NULL ? PQerrorMessage(conn) : "no memory");
	/* The limits of a database and of a role have the same code; the function's name is not translated. */
	full = strstr(verbose, " 53300: ") != NULL && strstr(verbose, "CheckMyDatabase") == NULL &&
		strstr(verbose, "InitializeSessionUserId") == NULL;
	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		char *code = find_sqlstate(line);
		const char *source = strstr(line, ".c:");

		if (code != NULL)
		{
			broken |= strncmp(code, "58", 2) == 0 || strncmp(code, "XX", 2) == 0 ||
				(strncmp(code, "53", 2) == 0 && strncmp(code, "53300", 5) != 0);
			memmove(code, code + 7, strlen(code + 7) + 1);
		}
		if (code != NULL || source == NULL || source[3 + strspn(source + 3, "0123456789")] != '\0')
			snprintf(plain + strlen(plain), sizeof(plain) - strlen(plain), "%s\n", line);
	}
	return words_fault(plain, broken ? HA_PGCONN_BROKEN : full ? HA_PGCONN_FULL : "no connection", fault);
}
