/*
 * cmd_doctor.c: `pg_haops doctor`: finds what would prevent a failover, or this member's return, and says what to do.
 */
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "cli/commands.h"
#include "doctor/findings.h"
#include "pgtools/pgconn_pool.h"

static struct
{
	HaReach reach;
	bool json;
	bool quiet;
	const char *language;
} given = {.reach = {.timeout_s = HA_REACH_TIMEOUT_S, .reports_silence = true}};

static const HaOption options[] = {HA_REACH_OPTIONS(given.reach),
								   {"json", HA_OPTION_FLAG, &given.json, NULL, "print one JSON object"},
								   {"quiet", HA_OPTION_FLAG, &given.quiet, NULL, "show only problems"},
								   HA_LANGUAGE_OPTION(given.language),
								   {0}};

static const HaCommand command = {"doctor", "[--data DIR | --through HOST:PORT --key FILE] [OPTION]...",
								  "Checks all members, and reports what would prevent a failover and how to fix\n"
								  "it. Exit code 3: such a problem was found.",
								  options, false};

static const char *const words[][HA_LANGUAGE_COUNT] = {{"good", "正常"}, {"warning", "警告"}, {"BAD", "严重"}};

static void
show_text(const HaFindings *findings)
{
	for (int i = 0; i < findings->count; i++)
	{
		const HaFinding *finding = &findings->finding[i];
		const char *level = words[finding->level][ha_command_language];

		if (given.quiet && finding->level == HA_FINDING_GOOD)
			continue;
		ha_command_print(9, "%-*s %s\n", ha_command_field_width(level, 8), level,
						 ha_command_text("%s", finding->text).text);
		if (finding->remedy[0] != '\0')
			ha_command_print(9, "         -> %s\n", ha_command_text("%s", finding->remedy).text);
	}
}

static void
show_json(const HaFindings *findings)
{
	json_t *object = json_pack("{}");
	json_t *list = json_array();

	for (int i = 0; i < findings->count; i++)
	{
		const HaFinding *finding = &findings->finding[i];
		json_t *one = json_pack("{}");

		json_object_set_new(one, "level",
							json_string(finding->level == HA_FINDING_BAD ? "bad" :
																		   words[finding->level][HA_LANGUAGE_EN]));
		json_object_set_new(one, "text", json_string(finding->text));
		json_object_set_new(one, "remedy", finding->remedy[0] != '\0' ? json_string(finding->remedy) : json_null());
		json_array_append_new(list, one);
	}
	json_object_set_new(object, "verdict",
						findings->has_verdict ? json_string(ha_verdict_word(findings->verdict)) : json_null());
	json_object_set_new(object, "findings", list);
	json_dumpf(object, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(object);
}

int
ha_cmd_doctor(int argc, char **argv)
{
	static HaFindings findings;
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) ||
		!ha_command_set_language(&command, given.language, given.json, &code) ||
		!ha_reach_open(&given.reach, &command, &code))
		return code;
	if (given.reach.is_local)
		ha_doctor_local(&given.reach, &findings);
	ha_pgconn_pool_begin();
	ha_doctor_cluster(&given.reach, &findings);
	ha_pgconn_pool_end();
	ha_reach_close(&given.reach);
	if (given.json)
		show_json(&findings);
	else
		show_text(&findings);
	for (int i = 0; i < findings.count; i++)
	{
		if (findings.finding[i].level != HA_FINDING_BAD)
			continue;
		ha_command_name_help_page();
		return HA_EXIT_UNHEALTHY;
	}
	return HA_EXIT_OK;
}
