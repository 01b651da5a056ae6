/*
 * cmd_silence.c: `pg_haops silence`: stops the notifications of one alert for a time.
 */
#include <stdio.h>

#include "cli/alerts/alert_command.h"

#define LENGTH_MAX_S (366L * 24 * 3600)

static HaReach reach = HA_ALERT_REACH;
static long length_s = HA_ALERT_SILENCE_S;
static const char *comment;
static const char *language;
static long number;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"for", HA_OPTION_NUMBER, &length_s, "SECONDS", "how long, such as 30min or 1d (2h)",
									1, LENGTH_MAX_S},
								   {"comment", HA_OPTION_TEXT, &comment, "TEXT", "the reason, for haops.silences"},
								   HA_LANGUAGE_OPTION(language),
								   {0}};

static const HaCommand command = {"silence",
								  "NUMBER [--for TIME] [OPTION]...",
								  "Stops the notifications of an alert, and of later ones with the same labels.\n"
								  "A warning that becomes critical is still sent.",
								  options,
								  false,
								  1};

static HaExit
silence(HaAlertClient *client, HaFault *fault)
{
	json_t *made = ha_alert_client_silence(client, number, length_s, comment, fault);

	if (made == NULL)
		return HA_EXIT_FAILED;
	puts(ha_command_text("alert %ld is silenced until %s; to end that earlier: SELECT haops.unsilence(%ld)", number,
						 ha_alert_client_text(made, "until"), (long) json_integer_value(json_object_get(made, "id")))
			 .text);
	json_decref(made);
	return HA_EXIT_OK;
}

int
ha_cmd_silence(int argc, char **argv)
{
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code) ||
		!ha_command_set_language(&command, language, false, &code))
		return code;
	if (!ha_alert_command_number(&command, argv[operand], &number))
		return HA_EXIT_USAGE;
	return ha_alert_command_run(&command, &reach, silence);
}
