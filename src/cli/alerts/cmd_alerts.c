/*
 * cmd_alerts.c: `pg_haops alerts`: lists the alerts that fire, with the numbers that fix and silence take.
 */
#include "cli/alerts/alert_command.h"
#include "cli/json_output.h"
#include "notify/pure/amount.h"
#include "status/pure/repair_kind.h"
#include "status/pure/glossary.h"

static HaReach reach = HA_ALERT_REACH;
static const char *language;
static bool as_json;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"json", HA_OPTION_FLAG, &as_json, NULL, "print JSON"},
								   HA_LANGUAGE_OPTION(language),
								   {0}};

static const HaCommand command = {"alerts", "[OPTION]...",
								  "Lists the alerts that fire, with their numbers and their repairs.\n"
								  "It also works on a server without a cluster.",
								  options, false};

static void
print_alert(const json_t *alert)
{
	HaRepairKind repair = ha_repair_kind(ha_alert_client_text(alert, "repair"));
	long number = (long) json_integer_value(json_object_get(alert, "number"));
	const char *state = ha_alert_client_text(alert, "state");
	const char *suppressed = ha_alert_client_text(alert, "suppressed_by");
	char age[HA_ASKER_SIZE];
	HaText text = ha_text(age, sizeof(age));

	ha_amount_add(&text, (double) json_integer_value(json_object_get(alert, "seconds")), HA_UNIT_SECONDS,
				  ha_command_language);
	printf("%-5ld %s, %s, %s", number,
		   ha_glossary_translate(ha_alert_client_text(alert, "severity"), ha_command_language),
		   ha_alert_client_text(alert, "rule"), age);
	if (strcmp(state, "firing") != 0)
		printf(", %s", ha_glossary_translate(state, ha_command_language));
	if (suppressed[0] != '\0')
		ha_alert_command_put(" (", suppressed, ")");
	ha_alert_command_put("\n      ", ha_alert_client_text(alert, "summary"), "\n");
	if (repair != HA_REPAIR_NONE && strcmp(state, "resolving") != 0)
		printf("      %s\n",
			   ha_command_text("to %s, run pg_haops fix %ld", ha_repair_words(repair)->action[ha_command_language],
							   number)
				   .text);
}

static HaExit
list(HaAlertClient *client, HaFault *fault)
{
	json_t *alerts = ha_alert_client_list(client, fault);

	if (alerts == NULL)
		return HA_EXIT_FAILED;
	if (as_json)
		ha_json_output_print(json_incref(alerts));
	else if (json_array_size(alerts) == 0)
		puts(ha_command_text("no alert is firing").text);
	for (size_t i = 0; !as_json && i < json_array_size(alerts); i++)
		print_alert(json_array_get(alerts, i));
	json_decref(alerts);
	return HA_EXIT_OK;
}

int
ha_cmd_alerts(int argc, char **argv)
{
	HaExit code;

	if (!ha_command_read(&command, argc, argv, NULL, &code) ||
		!ha_command_set_language(&command, language, as_json, &code))
		return code;
	return ha_alert_command_run(&command, &reach, list);
}
