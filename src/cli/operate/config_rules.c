/*
 * config_rules.c: see config_rules.h.
 */
#include "cli/operate/config_rules.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/json_output.h"
#include "common/file_fault.h"
#include "operate/rules_change.h"
#include "common/pure/bom.h"
#include "pgtools/member_query.h"
#include "settings/bring.h"
#include "settings/settings.h"
#include "common/pure/text.h"

#define FILE_SIZE (256 * 1024)
#define WORDS_SIZE 2048

/* ---- The user's text ---- */

/* The members' usual rules, as in a copy of a node's file, are left out without a word. */
static bool
check_members(const char *text, HaFault *fault)
{
	for (HaSpan line; ha_conf_next(&text, &line);)
	{
		if (ha_auth_rules_names_member(line) &&
			memmem(line.at, (size_t) line.length, HA_SETTINGS_ROLES, strlen(HA_SETTINGS_ROLES)) == NULL)
			return ha_fault(fault, "remove that rule; each node keeps its rules for these roles at the top of its file",
							"a rule names a role of pg_haops, and could lock out members");
	}
	return true;
}

static bool
has_rule(const char *rules)
{
	for (HaSpan line; ha_conf_next(&rules, &line);)
	{
		if (ha_auth_rules_is_rule(line))
			return true;
	}
	return false;
}

/* PostgreSQL compares names as bytes, so a rule in another encoding would never apply. */
[[nodiscard]] static bool
check_encoding(const char *text, size_t length, HaFault *fault)
{
	int line = 1;

	for (size_t at = 0, bytes; at < length; at += bytes)
	{
		bytes = ha_text_char_bytes(text + at, length - at);
		if (bytes == 0)
			return ha_fault(fault, "save the file as UTF-8", "line %d is not valid UTF-8", line);
		line += text[at] == '\n';
	}
	return true;
}

static bool
take_text(HaAuthFileKind kind, char *text, size_t length, char changes[HA_LEDGER_SIZE], HaFault *fault)
{
	static char rules[FILE_SIZE + 2];

	if (ha_bom_is_utf16(text, length))
		return ha_fault(fault, "save the file as UTF-8", "the file is in UTF-16");
	if (length < FILE_SIZE && strlen(text) != length)
		return ha_fault(fault, NULL, "the file is not a text file");
	if (length < FILE_SIZE && !check_encoding(text, length, fault))
		return false;
	for (char *c = strchr(text, '\n') == NULL ? text : NULL; c != NULL && (c = strchr(c, '\r')) != NULL;)
		*c = '\n';
	if (length < FILE_SIZE)
		ha_auth_rules_extract(text + ha_bom_length(text, length), true, rules);
	if (length >= FILE_SIZE || !ha_auth_rules_add(kind, ha_auth_rules_skip_introduction(rules), changes))
		return ha_fault(fault, "remove comments, or combine rules by using group roles and wider networks",
						"the rules are longer than %d bytes (each non-ASCII byte counts as four)", HA_AUTH_RULES_SIZE);
	return check_members(text, fault) &&
		(kind != HA_AUTH_HBA || has_rule(rules) ||
		 ha_fault(fault, NULL, "the file has no rule, so no client could log in"));
}

bool
ha_config_rules_read(HaAuthFileKind kind, const char *path, char changes[HA_LEDGER_SIZE], HaFault *fault)
{
	static char text[FILE_SIZE + 1];
	FILE *stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	size_t length = stream != NULL ? fread(text, 1, FILE_SIZE, stream) : 0;
	bool ok = (stream != NULL && !ferror(stream)) || ha_file_fault(fault, HA_FILE_READ, path);

	if (stream != NULL && stream != stdin)
		(void) fclose(stream);
	text[length] = '\0';
	return ok && take_text(kind, text, length, changes, fault);
}

/* ---- The nodes' files ---- */

/* The caller frees the result. */
static char *
read_from(const HaChange *change, const HaMember *member, HaAuthFileKind kind, bool with_shared, HaFault *fault)
{
	PGresult *result = ha_pgconn_query(ha_member_target(&change->reach->contact.key, member),
									   HA_SQL(kind == HA_AUTH_HBA ? "SHOW pg_haops.shown_hba_text" :
																	"SHOW pg_haops.shown_ident_text"),
									   fault);
	size_t length = 0;
	unsigned char *bytes = PQunescapeBytea((const unsigned char *) ha_pgconn_text(result, 0, 0), &length);
	char *file = result != NULL && bytes != NULL ? strndup((char *) bytes, length) : NULL;
	char *copy = file != NULL ? malloc(length + 2) : NULL;

	if (copy != NULL)
		ha_auth_rules_extract(file, with_shared, copy);
	else if (result != NULL)
		ha_fault(fault, NULL, "out of memory");
	free(file);
	PQfreemem(bytes);
	PQclear(result);
	return copy;
}

static bool
is_shared(const HaChange *change, HaAuthFileKind kind)
{
	HaSpan line = ha_auth_rules_find(kind, change->ledger);

	return ha_ledger_name(line).length < line.length;
}

/* Until rules are shared, the leader's file stands for them. The caller frees the result. */
static char *
present_rules(const HaChange *change, HaAuthFileKind kind, HaFault *fault)
{
	static char rules[HA_AUTH_RULES_SIZE];
	char *text;

	if (ha_auth_rules_decode(ha_auth_rules_find(kind, change->ledger), rules))
		return strdup(rules);
	text = read_from(change, ha_config_member(&change->leader->config, change->leader->id), kind, true, fault);
	if (text != NULL)
		memmove(text, ha_auth_rules_skip_introduction(text), strlen(ha_auth_rules_skip_introduction(text)) + 1);
	return text;
}

/* ---- show ---- */

/* A comment may hold an old password, so it is masked too. */
static json_t *
masked_lines(const char *text, bool with_comments)
{
	json_t *lines = json_array();

	for (HaSpan line; ha_conf_next(&text, &line);)
	{
		char words[WORDS_SIZE];

		ha_bring_words(line.at, line.length, words, sizeof(words));
		if (with_comments || ha_auth_rules_is_rule(line))
			json_array_append_new(lines, ha_json_output_text(words));
	}
	return lines;
}

/* A node that does not answer has null. */
static json_t *
local_rules(const HaChange *change, HaAuthFileKind kind)
{
	const HaConfig *config = &change->leader->config;
	json_t *nodes = json_pack("{}");

	for (const HaMember *member = config->member; member < config->member + config->member_count; member++)
	{
		char *text;

		if ((member->flags & HA_MEMBER_DATA) == 0)
			continue;
		text = read_from(change, member, kind, false, HA_FAULT_IGNORED);
		json_object_set_new(nodes, member->name, text != NULL ? masked_lines(text, false) : json_null());
		free(text);
	}
	return nodes;
}

static void
tell_local_rules(const HaChange *change, HaAuthFileKind kind)
{
	json_t *nodes = local_rules(change, kind);
	const char *name;
	json_t *lines;

	json_object_foreach(nodes, name, lines)
	{
		if (json_is_null(lines))
			ha_command_say("%s does not answer, so its local rules are not known", name);
		for (size_t i = 0; i < json_array_size(lines); i++)
			ha_command_say("%s also has the local rule: %s", name, json_string_value(json_array_get(lines, i)));
	}
	json_decref(nodes);
}

/* Output to a file is whole, so that it can be changed and given to `set`. */
bool
ha_config_rules_show(const HaChange *change, HaAuthFileKind kind, bool as_json, HaFault *fault)
{
	char *rules = present_rules(change, kind, fault);
	json_t *lines;

	if (rules == NULL)
		return false;
	lines = masked_lines(rules, !as_json);
	if (as_json)
		ha_json_output_print(json_pack("{sbsOso}", "shared", is_shared(change, kind), "rules", lines, "local",
									   local_rules(change, kind)));
	else if (!isatty(STDOUT_FILENO))
		fputs(rules, stdout);
	for (size_t i = 0; !as_json && isatty(STDOUT_FILENO) && i < json_array_size(lines); i++)
		puts(json_string_value(json_array_get(lines, i)));
	json_decref(lines);
	free(rules);
	fflush(stdout);
	if (!as_json && is_shared(change, kind))
		tell_local_rules(change, kind);
	else if (!as_json)
		ha_command_say("these are the leader's rules; each node has its own rules until you share them with edit "
					   "or set");
	return true;
}

/* ---- set and edit ---- */

static bool
is_stored(const HaChange *change, HaAuthFileKind kind, const char *changes)
{
	static char stored[HA_AUTH_RULES_SIZE];
	static char given[HA_AUTH_RULES_SIZE];

	return ha_auth_rules_decode(ha_auth_rules_find(kind, change->ledger), stored) &&
		ha_auth_rules_decode(ha_auth_rules_find(kind, changes), given) && strcmp(stored, given) == 0;
}

/* A node whose file was replaced waits for a new line in the ledger, so the same rules get a suffix. */
bool
ha_config_rules_set(HaChange *change, HaAuthFileKind kind, char changes[HA_LEDGER_SIZE], HaFault *fault)
{
	const HaConfig *config = &change->leader->config;
	bool was_shared = is_shared(change, kind);
	bool is_needed = !is_stored(change, kind, changes);
	size_t end = strlen(changes) - 1;

	if (!is_needed)
		snprintf(changes + end, HA_LEDGER_SIZE - end, " again after %d\n", ha_ledger_version(change->ledger));
	for (const HaMember *member = config->member; !is_needed && member < config->member + config->member_count;
		 member++)
		is_needed = (member->flags & HA_MEMBER_DATA) != 0 && ha_rules_change_is_needed(change->reach, member, changes);
	if (!is_needed)
		return puts("nothing to change") >= 0;
	if (!ha_change_apply(change, changes, fault))
		return false;
	if (!was_shared && is_shared(change, kind))
		printf("Each node's earlier rules stay in its %s as comments; reset restores them.\n"
			   "A rule that you add above the cluster's rules applies only to that node.\n",
			   ha_auth_rules_name(kind));
	return true;
}

bool
ha_config_rules_edit(HaChange *change, HaAuthFileKind kind, HaFault *fault)
{
	static char changes[HA_LEDGER_SIZE];
	char *before = present_rules(change, kind, fault);
	HaEditor editor = {0};
	bool ok = before != NULL && ha_editor_run(&editor, before, fault);

	/* Leaving the editor without saving must not replace every node's file. */
	if (ok && strcmp(editor.text, before) == 0)
		puts("the text is unchanged, so nothing was changed");
	else if (ok)
		ok = take_text(kind, editor.text, editor.length, changes, fault) &&
			ha_config_rules_set(change, kind, changes, fault);
	ha_editor_end(&editor, ok);
	free(before);
	return ok;
}
