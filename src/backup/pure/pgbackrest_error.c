/*
 * pgbackrest_error.c: see pgbackrest_error.h.
 */
#include "backup/pure/pgbackrest_error.h"

#include <stdio.h>

#include "common/pure/foreign_message.h"

void
ha_pgbackrest_error(const char *said, char *cause, size_t size)
{
	const char *error = ha_foreign_after(said, HA_FOREIGN_PGBACKREST_ERROR);
	const char *first = error != NULL ? error : said;
	const char *quoted = ha_foreign_after(first, HA_FOREIGN_PGBACKREST_QUOTES_LINE);
	const char *code = strstr(first, "<Code>");
	const char *end = first + strcspn(first, "\n");

	if (ha_foreign_says(said, HA_FOREIGN_PGBACKREST_UNDECRYPTED))
	{
		snprintf(cause, size, "could not decrypt the repository: check the passphrase (cipher-pass) and cipher-type");
		return;
	}
	/* "unable to load ...:" has its reason on the next line; the sections of an HTTP error begin with stars. */
	if (end > first && end[-1] == ':' && *end == '\n' && end[strspn(end, "\n ")] != '*')
	{
		first = end + strspn(end, "\n ");
		end = first + strcspn(first, "\n");
	}
	if (strncmp(first, "repo", strlen("repo")) == 0 && memchr(first, '[', (size_t) (end - first)) != NULL)
		first = strchr(first, '['); /* after a long path */
	if (quoted != NULL && quoted < end)
		end = quoted < first ? first : quoted + strspn(quoted, "0123456789");
	code = code != NULL ? code + strlen("<Code>") : "";
	snprintf(cause, size, "%.*s%s%.*s", (int) (end - first), first, code[0] != '\0' ? " " : "",
			 (int) strcspn(code, "< \n"), code);
}
