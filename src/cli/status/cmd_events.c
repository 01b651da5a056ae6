/*
 * cmd_events.c: `pg_haops events`: what has happened in the cluster, as any member knows it.
 */
#include <stdio.h>

#include "cli/commands.h"
#include "cli/status/status_view.h"
#include "common/clock.h"
#include "common/moment.h"
#include "common/path.h"
#include "status/pure/glossary.h"
#include "common/typed_time.h"

static HaReach reach = {.timeout_s = HA_REACH_TIMEOUT_S, .reports_silence = true};
static const char *since;
static const char *language;
static bool json;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"since", HA_OPTION_TEXT, &since, "WHEN",
									"'2026-12-24 18:30', or an age: 10min, 2h, 1d"},
								   {"json", HA_OPTION_FLAG, &json, NULL, "print one JSON object per line"},
								   HA_LANGUAGE_OPTION(language),
								   {0}};

static const HaCommand command = {"events", "[--since WHEN] [OPTION]...",
								  "Shows the cluster's events, oldest first. The newest 256 events are kept.", options,
								  false};

static bool
show(int64_t since_us, HaFault *fault)
{
	static HaStatusView view;
	bool ok = ha_contact_any(&reach.contact, &view.told, reach.limit_us, fault) &&
		ha_contact_events(&reach.contact, &reach.contact.address[0], view.event, &view.event_count, reach.limit_us,
						  fault);

	if (ok && since != NULL && view.event_count == HA_EVENTS_KEPT && view.event[0].key.wall_us > since_us)
		ha_command_say("events before %s can be found only in the members' logs",
					   ha_moment_text(view.event[0].key.wall_us).text);
	for (uint32_t i = 0; ok && i < view.event_count; i++)
	{
		const HaEventRecord *event = &view.event[i];
		const char *origin = ha_members_name(&view.told, event->key.origin);

		if (event->key.wall_us >= since_us && json)
			ha_status_show_event_json(&view, event);
		else if (event->key.wall_us >= since_us)
			printf(ha_command_language == HA_LANGUAGE_ZH ? "%s  %s  %s：%s\n" : "%s  %s  %s: %s\n",
				   ha_moment_text(event->key.wall_us).text, origin != NULL ? origin : "?",
				   ha_glossary_translate(ha_event_name(event->kind), ha_command_language),
				   ha_event_message(event, ha_command_language).text);
	}
	return ok;
}

int
ha_cmd_events(int argc, char **argv)
{
	HaFault fault = {.text = ""};
	int64_t since_us = 0;
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) ||
		!ha_command_set_language(&command, language, json, &code))
		return code;
	if (since != NULL && !ha_typed_time_past(since, ha_clock_wall_us(), &since_us, &fault))
		return ha_command_misuse(&command, "--since: %s", fault.text);
	if (!ha_reach_open(&reach, &command, &code))
		return code;
	return ha_reach_end(&reach, &command, show(since_us, &fault), &fault);
}
