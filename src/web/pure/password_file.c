/*
 * password_file.c: see password_file.h.
 */
#include "web/pure/password_file.h"

#include <string.h>

#include "common/pure/bom.h"

#define APACHE_HASH "$apr1$"

int
ha_password_file_useless_line(const char *text)
{
	const char *line = text + ha_bom_length(text, strlen(text));

	for (int number = 1; *line != '\0'; number++)
	{
		const char *colon = line + strcspn(line, ":\n");

		if (line[0] != '#' && colon[0] == ':' &&
			(colon[1] != '$' || strncmp(colon + 1, APACHE_HASH, strlen(APACHE_HASH)) == 0))
			return number;
		line += strcspn(line, "\n");
		line += *line == '\n';
	}
	return 0;
}
