/*
 * auth_rules.c: see auth_rules.h.
 */
#include "pgtools/pure/auth_rules.h"

#include <stdio.h>
#include <string.h>

#define SHARED_BEGIN "# ---- pg_haops: the cluster's rules; change them with pg_haops config; local rules go above ----"
#define SHARED_END "# ---- pg_haops: end of the cluster's rules ----"
#define REPLACED "#replaced# "
#define INTRODUCTION_MIN 1000

static const char *const ledger_names[HA_AUTH_FILE_KINDS] = {HA_LEDGER_HBA, HA_LEDGER_IDENT};

const char *
ha_auth_rules_name(HaAuthFileKind kind)
{
	return ledger_names[kind] + strlen("#");
}

/* ---- In the ledger ---- */

HaSpan
ha_auth_rules_find(HaAuthFileKind kind, const char *ledger)
{
	return ha_ledger_find(ledger, (HaSpan){ledger_names[kind], (int) strlen(ledger_names[kind])});
}

HaAuthFileKind
ha_auth_rules_kind(HaSpan line)
{
	HaAuthFileKind kind = 0;

	while (kind < HA_AUTH_FILE_KINDS && !ha_conf_is(ha_ledger_name(line), ledger_names[kind]))
		kind++;
	return kind;
}

/* The line is ASCII, so it passes through a database of any encoding. It has no tab, which separates the history. */
bool
ha_auth_rules_add(HaAuthFileKind kind, const char *rules, char changes[HA_LEDGER_SIZE])
{
	char value[HA_AUTH_RULES_SIZE + sizeof("\\000")] = "";
	size_t used = strlen(changes);
	size_t length = 0;

	for (const unsigned char *c = (const unsigned char *) rules; *c != '\0' && length < HA_AUTH_RULES_SIZE; c++)
	{
		if (*c == '\n' || *c == '\t')
			length += (size_t) snprintf(value + length, sizeof(value) - length, "\\%c", *c == '\n' ? 'n' : 't');
		else
			length += (size_t) snprintf(value + length, sizeof(value) - length,
										*c < ' ' || *c > '~' || *c == '\\' || *c == '\'' ? "\\%03o" : "%c", *c);
	}
	return length < HA_AUTH_RULES_SIZE &&
		snprintf(changes + used, HA_LEDGER_SIZE - used, "%s = '%s'\n", ledger_names[kind], value) <
		(int) (HA_LEDGER_SIZE - used);
}

bool
ha_auth_rules_decode(HaSpan line, char rules[HA_AUTH_RULES_SIZE])
{
	const char *at = line.length > 0 ? memchr(line.at, '\'', (size_t) line.length) : NULL;
	const char *end = at != NULL ? line.at + line.length : NULL;
	size_t length = 0;

	while (at != NULL && ++at < end && *at != '\'' && length + 1 < HA_AUTH_RULES_SIZE)
	{
		if (*at != '\\' || end - at < 2)
			rules[length++] = *at;
		else if (strspn(at + 1, "01234567") < 3)
			rules[length++] = *++at == 'n' ? '\n' : '\t';
		else
		{
			rules[length++] = (char) ((at[1] - '0') * 64 + (at[2] - '0') * 8 + (at[3] - '0'));
			at += 3;
		}
	}
	rules[length] = '\0';
	return at != NULL;
}

/* ---- In a node's file ---- */

typedef enum Part
{
	LOCAL,
	MEMBERS,
	SHARED,
	SHARED_MARK
} Part;

static bool
begins_with(HaSpan line, const char *text)
{
	return (size_t) line.length >= strlen(text) && memcmp(line.at, text, strlen(text)) == 0;
}

bool
ha_auth_rules_names_member(HaSpan line)
{
	for (HaSpan rest = line; rest.length > 0 && rest.at[0] != '#'; rest.at++, rest.length--)
	{
		if (begins_with(rest, "haops_replicator") || begins_with(rest, "haops_backup"))
			return true;
	}
	return false;
}

/* This function returns the part that the line is in. `open` is the part that the next line will be in. */
static Part
part_of(HaSpan line, Part *open)
{
	Part part = *open;

	if (begins_with(line, SHARED_BEGIN) || begins_with(line, SHARED_END))
	{
		*open = begins_with(line, SHARED_BEGIN) ? SHARED : LOCAL;
		return SHARED_MARK;
	}
	if (part == LOCAL && begins_with(line, HA_CONF_MARK_BEGIN))
		part = *open = MEMBERS;
	else if (part == MEMBERS && begins_with(line, HA_CONF_MARK_END))
		*open = LOCAL;
	return part == LOCAL && ha_auth_rules_names_member(line) ? MEMBERS : part;
}

/* This function returns 0 or 2 for a sound file. */
static int
count_marks(const char *file)
{
	Part open = LOCAL;
	int count = 0;

	for (HaSpan line; ha_conf_next(&file, &line);)
	{
		if (part_of(line, &open) == SHARED_MARK && open != (++count == 1 ? SHARED : LOCAL))
			return -1;
	}
	return open == LOCAL ? count : -1;
}

bool
ha_auth_rules_is_rule(HaSpan line)
{
	int indent = (int) strspn(line.at, " \t\r");

	return indent < line.length && line.at[indent] != '#';
}

static char *
append(char *to, const char *text, size_t length)
{
	memcpy(to, text, length);
	to[length] = '\0';
	return to + length;
}

static char *
put(char *to, const char *prefix, HaSpan line)
{
	return append(append(append(to, prefix, strlen(prefix)), line.at, (size_t) line.length), "\n", 1);
}

static char *
put_shared(char *to, const char *rules)
{
	const HaSpan nothing = {"", 0};
	bool ends_line = rules[0] == '\0' || rules[strlen(rules) - 1] == '\n';

	to = append(put(to, SHARED_BEGIN, nothing), rules, strlen(rules));
	return put(to, ends_line ? SHARED_END : "\n" SHARED_END, nothing);
}

bool
ha_auth_rules_has_marks(const char *file)
{
	return strstr(file, SHARED_BEGIN) != NULL;
}

size_t
ha_auth_rules_merged_size(const char *file)
{
	return (strlen(file) + 1) * sizeof(REPLACED) + HA_AUTH_RULES_SIZE + sizeof(SHARED_BEGIN SHARED_END) + 3;
}

bool
ha_auth_rules_merge(const char *file, const char *rules, char *merged)
{
	const int prefix = (int) strlen(REPLACED);
	int marks = count_marks(file);
	Part open = LOCAL;

	memcpy(merged, file, strlen(file) + 1);
	if (marks != 2 && (marks != 0 || rules == NULL))
		return rules == NULL && !ha_auth_rules_has_marks(file);
	*merged = '\0';
	for (HaSpan line; ha_conf_next(&file, &line);)
	{
		Part part = part_of(line, &open);

		if (part == SHARED_MARK && open == SHARED && rules != NULL)
			merged = put_shared(merged, rules);
		else if (part == LOCAL && rules == NULL && begins_with(line, REPLACED))
			merged = put(merged, "", (HaSpan){line.at + prefix, line.length - prefix});
		else if (part == LOCAL || part == MEMBERS)
			merged = put(merged, part == LOCAL && marks == 0 && ha_auth_rules_is_rule(line) ? REPLACED : "", line);
	}
	if (marks == 0)
		(void) put_shared(merged, rules);
	return true;
}

void
ha_auth_rules_remove_marks(char *file)
{
	const char *rest = file;

	for (HaSpan line; ha_conf_next(&rest, &line);)
	{
		if (begins_with(line, SHARED_BEGIN) || begins_with(line, SHARED_END))
			continue;
		memmove(file, line.at, (size_t) (rest - line.at));
		file += rest - line.at;
	}
	*file = '\0';
}

void
ha_auth_rules_extract(const char *file, bool with_shared, char *copy)
{
	Part open = LOCAL;

	*copy = '\0';
	for (HaSpan line; ha_conf_next(&file, &line);)
	{
		Part part = part_of(line, &open);

		while (line.length > 0 && line.at[line.length - 1] == '\r')
			line.length--;
		if ((part == LOCAL || (part == SHARED && with_shared)) && !begins_with(line, REPLACED))
			copy = put(copy, "", line);
	}
}

/* The comments that stand right above the first rule are kept. */
const char *
ha_auth_rules_skip_introduction(const char *text)
{
	const char *paragraph = text;
	const char *rest = text;

	for (HaSpan line; ha_conf_next(&rest, &line) && !ha_auth_rules_is_rule(line);)
		paragraph = line.length == 0 ? rest : paragraph;
	return paragraph - text >= INTRODUCTION_MIN ? paragraph : text;
}
