/*
 * cmd_config.c: `pg_haops config show` and `config diff`: what the members' files say, and where they differ.
 */
#include <stdio.h>
#include <string.h>

#include "cli/commands.h"
#include "cli/compare.h"
#include "ops/conf.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S};
static const char *of_member;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"member", HA_OPTION_TEXT, &of_member, "NAME", "only this member", 0, 0},
								   {NULL, HA_OPTION_FLAG, NULL, NULL, NULL, 0, 0}};

static const HaCommand command = {"config",
								  "show|diff [OPTION]...",
								  "show: the leader's postgresql.conf, pg_hba.conf and pg_ident.conf, with what\n"
								  "they include and with ALTER SYSTEM. diff: where other members differ from it,\n"
								  "but for what belongs to a machine; exit code 3 if one does.",
								  options,
								  false,
								  1};

static bool
show(const HaMember *member, HaFault *fault)
{
	HaShown shown;
	bool ok = ha_bring_read(&reach.contact.key, member, true, &shown, fault);

	for (int file = 0; ok && file < HA_SHOWN_COUNT; file++)
	{
		const char *rest = shown.text[file];
		char words[1024];

		printf("%s# %s of %s\n", file > 0 ? "\n" : "", ha_shown_names[file], member->name);
		for (HaSpan line; ha_conf_next(&rest, &line);)
		{
			ha_bring_words(line.at, line.length, words, sizeof(words));
			if (file != HA_SHOWN_SETTINGS || ha_conf_find(rest, ha_conf_name(line)).length == 0)
				puts(words);
		}
	}
	ha_bring_free(&shown);
	return ok;
}

static void
print_difference(void *self, HaShownFile file, const char *sentence)
{
	(void) self;
	printf("%s: %s\n", ha_shown_names[file], sentence);
}

static HaExit
diff(const HaConfig *config, const HaMember *leader, const HaMember *only)
{
	HaExit code = HA_EXIT_OK;
	int differences = 0;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		const HaMember *member = &config->member[i];
		HaFault fault = {.text = ""};
		int count;

		if (member == leader || (member->flags & HA_MEMBER_DATA) == 0 || (only != NULL && member != only))
			continue;
		if (ha_compare(&reach.contact.key, leader, member, print_difference, NULL, &count, &fault))
			differences += count;
		else
			code = ha_command_fail(&command, &fault);
	}
	if (code == HA_EXIT_OK && differences == 0)
		printf("no difference from %s, which leads\n", leader->name);
	return code == HA_EXIT_OK && differences > 0 ? HA_EXIT_UNHEALTHY : code;
}

static HaExit
run(bool shows)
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
		ha_fault(&fault, NULL, leader == NULL ? "the leader is just leaving" : "a witness has no such files");
		return ha_command_fail(&command, &fault);
	}
	if (!shows)
		return diff(&status.config, leader, named);
	return show(named != NULL ? named : leader, &fault) ? HA_EXIT_OK : ha_command_fail(&command, &fault);
}

int
ha_cmd_config(int argc, char **argv)
{
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code))
		return code;
	if (strcmp(argv[operand], "show") != 0 && strcmp(argv[operand], "diff") != 0)
		return ha_command_misuse(&command,
								 "say show or diff; settings are changed on each member, see docs/runbooks.md");
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	code = run(strcmp(argv[operand], "show") == 0);
	ha_reach_close(&reach);
	return code;
}
