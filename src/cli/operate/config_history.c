/*
 * config_history.c: see config_history.h.
 */
#include "cli/operate/config_history.h"

#include "cli/command.h"
#include "cli/json_output.h"
#include "common/path.h"
#include "settings/bring.h"
#include "web/page_access.h"
#include "pgtools/pure/secret.h"

#define WORDS_SIZE 200

static bool
is_about(const HaLedgerEntry *entry, HaAuthFileKind only)
{
	return only == HA_AUTH_FILE_KINDS || ha_auth_rules_kind(entry->after) == only;
}

/* ---- history ---- */

static void
add_sides(void *difference, HaSpan removed, HaSpan added)
{
	const HaSpan side[] = {removed, added};

	for (int i = 0; i < 2; i++)
	{
		char words[WORDS_SIZE];

		ha_bring_words(side[i].at, side[i].length, words, sizeof(words));
		if (side[i].length > 0)
			json_array_append_new(json_object_get(difference, i == 0 ? "removed" : "added"),
								  ha_json_output_text(words));
	}
}

/* The line of the page has the hashes of passwords, which are not shown. */
static HaSpan
with_value(HaSpan line)
{
	static char sides[2][HA_PAGE_LOGINS_SIZE];
	static int side;
	HaSpan name = ha_ledger_name(line);
	HaSpan shown = {sides[side ^= 1], 0};
	bool is_hash = false;

	if (name.length == line.length || !ha_conf_is(name, HA_LEDGER_PAGE))
		return name.length < line.length ? line : (HaSpan){"", 0};
	for (int i = 1; i < line.length && shown.length < HA_PAGE_LOGINS_SIZE; i++)
	{
		is_hash = line.at[i] == ':' || (is_hash && line.at[i] != ' ');
		if (!is_hash)
			sides[side][shown.length++] = line.at[i];
	}
	return shown;
}

static json_t *
describe(const HaLedgerEntry *entry)
{
	static char before[HA_AUTH_RULES_SIZE];
	static char after[HA_AUTH_RULES_SIZE];
	HaAuthFileKind kind = ha_auth_rules_kind(entry->after);
	json_t *difference = json_pack("{sss[]s[]}", "file",
								   kind == HA_AUTH_FILE_KINDS ? "postgresql.conf" : ha_auth_rules_name(kind), "removed",
								   "added");

	if (kind == HA_AUTH_FILE_KINDS)
		add_sides(difference, with_value(entry->before), with_value(entry->after));
	else
	{
		(void) ha_auth_rules_decode(entry->before, before);
		(void) ha_auth_rules_decode(entry->after, after);
		(void) ha_conf_compare_rules(before, after, add_sides, difference);
	}
	return difference;
}

/* A stamp has the time, a comma and the account. That of a change which the program has taken back has no time. */
static json_t *
describe_version(int version, HaPath stamp, json_t *changes)
{
	char *comma = strstr(stamp.text, ", ");

	if (comma != NULL)
		*comma = '\0';
	return json_pack("{sisososo}", "version", version, "time",
					 comma != NULL ? ha_json_output_text(stamp.text) : json_null(), "account",
					 ha_json_output_text(comma != NULL ? comma + 2 : stamp.text), "changes", changes);
}

static void
print_difference(const json_t *difference, bool names_file)
{
	for (int side = 0; side < 2; side++)
	{
		const json_t *lines = json_object_get(difference, side == 0 ? "removed" : "added");

		for (size_t i = 0; i < json_array_size(lines); i++)
			printf("  %c %s%s%s\n", "-+"[side],
				   names_file ? json_string_value(json_object_get(difference, "file")) : "", names_file ? ": " : "",
				   json_string_value(json_array_get(lines, i)));
	}
}

void
ha_config_history_show(const char *ledger, HaAuthFileKind only, bool as_json)
{
	json_t *versions = json_array();
	json_t *changes = NULL;
	int version = -1;

	for (HaLedgerEntry entry; ha_ledger_next_entry(&ledger, &entry);)
	{
		HaPath stamp = ha_path("%.*s", entry.stamp.length, entry.stamp.at);
		json_t *difference;

		if (!is_about(&entry, only))
			continue;
		if (changes == NULL || entry.version != version)
		{
			changes = json_array();
			json_array_append_new(versions, describe_version(entry.version, stamp, changes));
			if (!as_json)
				printf("version %d: %s\n", entry.version, stamp.text);
		}
		version = entry.version;
		json_array_append_new(changes, difference = describe(&entry));
		if (!as_json)
			print_difference(difference, only != ha_auth_rules_kind(entry.after) && only == HA_AUTH_FILE_KINDS);
	}
	if (as_json)
		ha_json_output_print(json_incref(versions));
	else if (changes == NULL)
		printf("the cluster has no shared %s yet\n", only == HA_AUTH_FILE_KINDS ? "settings" : "rules");
	json_decref(versions);
}

/* ---- undo ---- */

static void
tell_undoing(const char *changes)
{
	for (HaSpan line; ha_conf_next(&changes, &line);)
	{
		HaAuthFileKind kind = ha_auth_rules_kind(line);
		bool has_value = with_value(line).length > 0;
		char words[WORDS_SIZE];

		ha_bring_words(line.at, line.length, words, sizeof(words));
		if (ha_conf_is(ha_ledger_name(line), HA_LEDGER_PAGE))
			ha_command_say("reverting to the earlier logins of the page");
		else if (kind != HA_AUTH_FILE_KINDS)
			ha_command_say(has_value ? "reverting to the earlier rules of %s" :
									   "reverting to each node's own rules of %s",
						   ha_auth_rules_name(kind));
		else
			ha_command_say("reverting to: %s%s", words, has_value ? "" : " as set in each node's own files");
	}
}

bool
ha_config_history_undo(const char *ledger, HaAuthFileKind only, int version, char changes[HA_LEDGER_SIZE],
					   HaFault *fault)
{
	const char *rest = ledger;
	bool exists = false;

	for (HaLedgerEntry entry; !exists && ha_ledger_next_entry(&rest, &entry);)
	{
		exists = is_about(&entry, only) && (version == 0 || entry.version == version);
		version = exists ? entry.version : version;
	}
	if (!exists)
		return ha_fault(fault,
						only == HA_AUTH_FILE_KINDS ?
							"run pg_haops config history to list the changes" :
							"run pg_haops config hba history, or config ident history, to list the changes",
						version == 0 ? "there is no change to undo" : "the history has no such change");
	ha_ledger_undoing(ledger, version, changes);
	if (strstr(changes, "= " HA_SECRET_NOT_KEPT) != NULL)
		return ha_fault(fault, "set the value that you want with pg_haops config set",
						"the earlier value may have held a secret, so the history has not kept it");
	for (HaLedgerEntry later; ha_ledger_next_entry(&ledger, &later) && later.version > version;)
	{
		HaSpan name = ha_ledger_name(later.after);
		int mark = name.at[0] == '#';

		if (ha_ledger_find(changes, name).length > 0)
			return ha_fault(fault,
							"set the value that you want with pg_haops config set, or the rules with "
							"pg_haops config hba set or ident set",
							"cannot undo this change: the later version %d also changed %.*s", later.version,
							name.length - mark, name.at + mark);
	}
	tell_undoing(changes);
	return true;
}
