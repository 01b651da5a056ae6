/*
 * cmd_config.c: `pg_haops config`: what the members' files say, where they differ, and the cluster's own settings.
 */
#include <stdio.h>
#include <string.h>

#include "operate/change.h"
#include "cli/commands.h"
#include "operate/compare.h"
#include "cli/json_output.h"
#include "cli/operate/config_history.h"
#include "cli/operate/config_rules.h"
#include "common/path.h"
#include "pgtools/conffile.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true};
static const char *of_member;
static HaChange change = {.reach = &reach};
static char changes[HA_LEDGER_SIZE];
static long undone;
static bool as_json;
static HaAuthFileKind rules_of = HA_AUTH_FILE_KINDS; /* This is the value while the command is about settings. */

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"member", HA_OPTION_TEXT, &of_member, "NAME",
									"show, diff: only this member; not for hba and ident"},
								   {"force", HA_OPTION_FLAG, &change.force, NULL,
									"apply settings even if a member does not answer,\n"
									"and rules even if they would lock out a client"},
								   {"json", HA_OPTION_FLAG, &as_json, NULL, "show, diff, history: print JSON"},
								   {0}};

static const HaCommand command = {"config",
								  "set|reset|edit|history|undo|show|diff|hba ... [OPTION]...",
								  "  set NAME=VALUE...  applies settings on all nodes, if each accepts them\n"
								  "  reset NAME...      removes settings, so each node's own files apply again\n"
								  "  edit               sets and resets settings in your editor\n"
								  "  history            lists the changes, and who made them\n"
								  "  undo [VERSION]     reverts a change; by default the last one\n"
								  "  show               shows the settings in the leader's files, secrets masked\n"
								  "  diff               shows differences from the leader; exit code 3 if any\n"
								  "  hba show           shows the shared and the local rules of pg_hba.conf\n"
								  "  hba edit           edits the shared rules; each node must accept them\n"
								  "  hba set FILE       replaces the shared rules with FILE; - is standard input\n"
								  "  hba reset          stops sharing, and restores each node's earlier rules\n"
								  "  hba history        lists the changes of the shared rules\n"
								  "  hba undo [VERSION]  reverts a change of the rules; by default the last one\n"
								  "  ident WHAT         does the same for pg_ident.conf",
								  options,
								  true,
								  1};

static bool
show(const HaMember *member, HaFault *fault)
{
	json_t *files = json_pack("{}");
	HaShown shown;
	bool ok = ha_bring_read(&reach.contact.key, member, true, &shown, fault);

	for (int file = 0; ok && file < HA_SHOWN_COUNT; file++)
	{
		const char *rest = shown.text[file];
		json_t *lines = json_array();
		char words[1024];

		json_object_set_new(files, ha_shown_names[file], lines);
		if (!as_json)
			printf("%s# %s of %s\n", file > 0 ? "\n" : "", ha_shown_names[file], member->name);
		for (HaSpan line; ha_conf_next(&rest, &line);)
		{
			ha_bring_words(line.at, line.length, words, sizeof(words));
			if (file == HA_SHOWN_SETTINGS && ha_conf_find(rest, ha_conf_name(line)).length > 0)
				continue;
			if (as_json)
				json_array_append_new(lines, ha_json_output_text(words));
			else
				puts(words);
		}
	}
	if (ok && as_json)
		ha_json_output_print(json_pack("{sssO}", "member", member->name, "files", files));
	json_decref(files);
	ha_bring_free(&shown);
	return ok;
}

typedef struct Listing
{
	const HaMember *member;
	json_t *differences;
} Listing;

static void
print_difference(void *self, HaShownFile file, HaSpan setting, const char *sentence)
{
	const Listing *listing = self;

	if (!as_json)
		printf("%s: %s\n", ha_shown_names[file], sentence);
	json_array_append_new(listing->differences,
						  json_pack("{sssssoso}", "member", listing->member->name, "file", ha_shown_names[file],
									"setting",
									setting.length > 0 ?
										ha_json_output_text(ha_path("%.*s", setting.length, setting.at).text) :
										json_null(),
									"text", ha_json_output_text(sentence)));
}

static HaExit
diff(const HaConfig *config, const HaMember *leader, const HaMember *only)
{
	HaExit code = HA_EXIT_OK;
	json_t *list = json_array();
	int differences = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];
		HaFault fault = {.text = ""};
		int count;

		if (member == leader || (member->flags & HA_MEMBER_DATA) == 0 || (only != NULL && member != only))
			continue;
		if (ha_compare(&reach.contact.key, leader, member, print_difference, &(Listing){member, list}, &count, &fault))
			differences += count;
		else
			code = ha_command_fail(&command, &fault);
	}
	if (as_json)
		ha_json_output_print(json_pack("{sssO}", "leader", leader->name, "differences", list));
	else if (code == HA_EXIT_OK && differences == 0)
		printf("no difference from the leader, %s\n", leader->name);
	json_decref(list);
	return code == HA_EXIT_OK && differences > 0 ? HA_EXIT_UNHEALTHY : code;
}

static bool
work_on_ledger(const char *verb, HaFault *fault)
{
	bool of_rules = rules_of != HA_AUTH_FILE_KINDS;

	if (!ha_change_read(&change, fault))
		return false;
	if (strcmp(verb, "show") == 0)
		return ha_config_rules_show(&change, rules_of, as_json, fault);
	if (strcmp(verb, "edit") == 0)
		return of_rules ? ha_config_rules_edit(&change, rules_of, fault) : ha_change_edit(&change, changes, fault);
	if (strcmp(verb, "undo") == 0)
		return ha_config_history_undo(change.ledger, rules_of, (int) undone, changes, fault) &&
			ha_change_apply(&change, changes, fault);
	if (strcmp(verb, "history") != 0)
		return of_rules ? ha_config_rules_set(&change, rules_of, changes, fault) :
						  ha_change_apply(&change, changes, fault);
	ha_config_history_show(change.ledger, rules_of, as_json);
	return true;
}

static HaExit
run(const char *verb)
{
	static HaStatus status;
	const HaMember *named = NULL;
	const HaMember *leader;
	HaFault fault = {.text = ""};

	if (!ha_contact_leader(&reach.contact, &status, NULL, reach.limit_us, &fault) ||
		(of_member != NULL && (named = ha_reach_named(&status.config, of_member, &fault)) == NULL))
		return ha_command_fail(&command, &fault);
	leader = ha_config_member(&status.config, status.id);
	if (leader == NULL || (named != NULL && (named->flags & HA_MEMBER_DATA) == 0))
	{
		ha_fault(&fault, NULL,
				 leader == NULL ? "the leader is leaving the cluster" :
								  "a witness has no PostgreSQL configuration files");
		return ha_command_fail(&command, &fault);
	}
	change.leader = &status;
	if (strcmp(verb, "diff") == 0)
		return diff(&status.config, leader, named);
	if (strcmp(verb, "show") != 0 || rules_of != HA_AUTH_FILE_KINDS)
		return work_on_ledger(verb, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
	return show(named != NULL ? named : leader, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
}

static bool
read_change(const char *word, bool sets)
{
	size_t length = strcspn(word, "=");
	size_t used = strlen(changes);
	char name[64];

	snprintf(name, sizeof(name), "%.*s", (int) length, word);
	if (length >= sizeof(name) || !ha_conffile_name_valid(name, length) || (word[length] == '=') != sets ||
		strpbrk(word, "\t\r") != NULL)
		return false;
	if (sets && (word[length + 1] != '\'' || word[strlen(word) - 1] != '\'' || strchr(word, '\n') != NULL))
		return ha_conffile_add(changes, sizeof(changes), name, word + length + 1);
	/* A value in quotes is written as in postgresql.conf. */
	return snprintf(changes + used, sizeof(changes) - used, "%s%s%s\n", name, sets ? " = " : "", word + length + sets) <
		(int) (sizeof(changes) - used);
}

static HaExit
read_words(const char *verb, int count, char **word)
{
	bool sets = strcmp(verb, "set") == 0;
	bool looks = strcmp(verb, "show") == 0 || strcmp(verb, "diff") == 0;
	bool ok = count > 0;

	if (of_member != NULL && !looks)
		return ha_command_misuse(&command,
								 "--member can be used only with show and diff: a change applies to all members");
	if (sets || strcmp(verb, "reset") == 0)
	{
		for (int i = 0; ok && i < count; i++)
		{
			bool apart = sets && i + 2 < count && strcmp(word[i + 1], "=") == 0;

			if (strpbrk(word[i + (apart ? 2 : 0)], "\t\r\n") != NULL)
				return ha_command_misuse(&command, "a setting cannot contain a tab or a line break");
			ok = read_change(apart ? ha_path("%s=%s", word[i], word[i + 2]).text : ha_command_setting(word[i]), sets);
			i += apart ? 2 : 0;
		}
		return ok ? HA_EXIT_OK :
					ha_command_misuse(&command,
									  sets ? "set requires arguments of the form NAME=VALUE" :
											 "reset requires names of settings, without values");
	}
	if (strcmp(verb, "undo") == 0 && count == 1)
		return ha_command_number(&command, "VERSION", word[0], 1, 999999999, &undone) ? HA_EXIT_OK : HA_EXIT_USAGE;
	if (count == 0 && (looks || strcmp(verb, "edit") == 0 || strcmp(verb, "history") == 0 || strcmp(verb, "undo") == 0))
		return HA_EXIT_OK;
	return ha_command_misuse(&command,
							 "unknown subcommand or extra argument: expected set, reset, edit, history, undo, show, "
							 "diff, hba or ident");
}

static HaExit
read_rules_words(const char *verb, int count, char **word)
{
	HaFault fault = {.text = ""};

	if (of_member != NULL)
		return ha_command_misuse(&command, "--member cannot be used with hba and ident, which apply to all nodes");
	if (strcmp(verb, "set") == 0 && count == 1)
		return ha_config_rules_read(rules_of, word[0], changes, &fault) ? HA_EXIT_OK :
																		  ha_command_fail(&command, &fault);
	if (strcmp(verb, "reset") == 0 && count == 0)
	{
		snprintf(changes, sizeof(changes), "%s\n", rules_of == HA_AUTH_HBA ? HA_LEDGER_HBA : HA_LEDGER_IDENT);
		return HA_EXIT_OK;
	}
	if ((strcmp(verb, "undo") == 0 && count <= 1) ||
		(count == 0 && (strcmp(verb, "show") == 0 || strcmp(verb, "edit") == 0 || strcmp(verb, "history") == 0)))
		return read_words(verb, count, word);
	return ha_command_misuse(&command, "after hba or ident, specify show, edit, set FILE, reset, history or undo");
}

int
ha_cmd_config(int argc, char **argv)
{
	const char *verb;
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	verb = argv[operand++];
	if (strcmp(verb, "hba") == 0 || strcmp(verb, "ident") == 0)
	{
		rules_of = verb[0] == 'h' ? HA_AUTH_HBA : HA_AUTH_IDENT;
		verb = operand < argc ? argv[operand++] : "";
	}
	if (as_json && strcmp(verb, "show") != 0 && strcmp(verb, "diff") != 0 && strcmp(verb, "history") != 0)
		return ha_command_misuse(&command, "--json can be used only with show, diff and history");
	code = (rules_of != HA_AUTH_FILE_KINDS ? read_rules_words : read_words)(verb, argc - operand, argv + operand);
	if (code != HA_EXIT_OK)
		return code;

	/* Rules can hold the password of a directory server. */
	if (rules_of == HA_AUTH_HBA && strcmp(verb, "show") == 0 && !as_json)
		ha_command_protect_output();
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	code = run(verb);
	ha_reach_close(&reach);
	return code;
}
