/*
 * pgbackrest_config.c: see pgbackrest_config.h.
 */
#include "backup/pure/pgbackrest_config.h"

#include <stdio.h>
#include <string.h>

#define BLANKS " \t"
#define SHELL_CHARACTERS "|&;<>()$`\\*?~#\n"
#define DIGITS "0123456789"

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- The command ---- */

/* This function removes quotes as the shell does. It fails at the end, and for a word that is too long or not closed.
 */
static bool
read_word(const char **rest, char *word, size_t size)
{
	const char *c = *rest + strspn(*rest, BLANKS);
	size_t used = 0;
	char quote = '\0';

	*rest = c;
	for (; *c != '\0' && (quote != '\0' || strchr(BLANKS, *c) == NULL) && used + 1 < size; c++)
	{
		if (*c == quote)
			quote = '\0';
		else if (quote == '\0' && (*c == '"' || *c == '\''))
			quote = *c;
		else
			word[used++] = *c;
	}
	word[used] = '\0';
	if (c == *rest || quote != '\0' || used + 1 == size)
		return false;
	*rest = c;
	return true;
}

/* The value follows an equals sign, or is the next word. */
static bool
read_value(const char *after_name, const char **rest, char *value, size_t size)
{
	if (after_name[0] == '=')
		return snprintf(value, size, "%s", after_name + 1) < (int) size;
	return after_name[0] == '\0' && read_word(rest, value, size);
}

bool
ha_pgbackrest_parse_archive_push(const char *command, HaArchivePush *push)
{
	char word[sizeof(push->config)] = "";
	const char *name;
	bool pushes = false;
	bool ok;

	*push = (HaArchivePush){.program = ""};
	ok = strpbrk(command, SHELL_CHARACTERS) == NULL && read_word(&command, push->program, sizeof(push->program));
	name = push->program[0] == '/' ? strrchr(push->program, '/') + 1 : push->program;
	ok = ok && strcmp(name, "pgbackrest") == 0;
	while (ok && read_word(&command, word, sizeof(word)))
	{
		if (begins_with(word, "--stanza"))
			ok = read_value(word + strlen("--stanza"), &command, push->stanza, sizeof(push->stanza));
		else if (begins_with(word, "--config"))
			ok = read_value(word + strlen("--config"), &command, push->config, sizeof(push->config)) &&
				push->config[0] == '/';
		else if (strcmp(word, "archive-push") == 0)
			pushes = true;
		else
			ok = !begins_with(word, "--repo") && !begins_with(word, "--pg") && !begins_with(word, "--db") &&
				!begins_with(word, "--no-config");
	}
	return ok && pushes && command[0] == '\0' && push->stanza[0] != '\0';
}

/* ---- The file ---- */

static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + strspn(line, "\r\n" BLANKS);
}

/* A section can be for one command, as [prod:archive-push] is. */
static bool
is_section(const char *line, const char *name)
{
	return begins_with(line + 1, name) && (line[1 + strlen(name)] == ']' || line[1 + strlen(name)] == ':');
}

/* This function returns the value if the line sets pgN-OPTION, whose old name is db-OPTION, and otherwise NULL. */
static const char *
value_of(const char *line, const char *option, unsigned *number)
{
	if (!begins_with(line, "pg") && !begins_with(line, "db"))
		return NULL;
	line += 2;
	*number = strspn(line, DIGITS) == 0 ? 1 : 0;
	for (; *line >= '0' && *line <= '9'; line++)
		*number = *number * 10 + (unsigned) (*line - '0');
	if (line[0] != '-' || !begins_with(line + 1, option))
		return NULL;
	line += 1 + strlen(option);
	line += strspn(line, BLANKS);
	return line[0] == '=' ? line + 1 + strspn(line + 1, BLANKS) : NULL;
}

static const char *
find_option(const char *config, const char *stanza, const char *option, const char *from, unsigned *number)
{
	bool applies = false;

	for (const char *line = config + strspn(config, "\r\n" BLANKS); *line != '\0'; line = next_line(line))
	{
		const char *value = applies ? value_of(line, option, number) : NULL;

		if (line[0] == '[')
			applies = is_section(line, stanza) || is_section(line, "global");
		if (value != NULL && line >= from)
			return value;
	}
	return NULL;
}

static bool
has_host(const char *config, const char *stanza, unsigned wanted)
{
	const char *value = config;
	unsigned number = 0;

	while ((value = find_option(config, stanza, "host", value, &number)) != NULL && number != wanted)
		continue;
	return value != NULL;
}

const char *
ha_pgbackrest_find_data_path(const char *config, const char *stanza, const char *from, size_t *length)
{
	const char *value = from;
	unsigned number = 0;

	do
		value = find_option(config, stanza, "path", value, &number);
	while (value != NULL && has_host(config, stanza, number));
	*length = value != NULL ? strcspn(value, "\r\n") : 0;
	while (*length > 0 && strchr(BLANKS, value[*length - 1]) != NULL)
		(*length)--;
	return value;
}
