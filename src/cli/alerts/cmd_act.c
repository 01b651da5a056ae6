/*
 * cmd_act.c: `pg_haops act`: does one thing with an alert for the page (web/action.h), and prints the result as JSON.
 *
 * A failure to log in is only on standard error. "show" gives the repair that is running, or else its plan.
 */
#include "cli/alerts/alert_command.h"
#include "cli/json_output.h"

static HaReach reach = HA_ALERT_REACH;
static const char *language;
static const char *login;
static const char *plan_id;
static const char *verb;
static long number;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"login", HA_OPTION_TEXT, &login, "NAME", "who is logged in to the page"},
								   {"plan", HA_OPTION_TEXT, &plan_id, "ID", "fix: the plan that was confirmed"},
								   HA_LANGUAGE_OPTION(language),
								   {0}};

static const HaCommand command = {"act",
								  "show|fix|progress|silence NUMBER [OPTION]...",
								  "Internal command: acts on an alert for an operator of the page.",
								  options,
								  false,
								  2};

static json_t *
show(HaAlertClient *client, HaFault *fault)
{
	json_t *repair = ha_alert_client_progress(client, number, fault);

	if (repair == NULL || strcmp(ha_alert_client_text(repair, "state"), "running") == 0)
		return repair;
	json_decref(repair);
	return ha_alert_client_plan(client, number, fault);
}

static json_t *
result_of(HaAlertClient *client, HaFault *fault)
{
	if (strcmp(verb, "silence") == 0)
		return ha_alert_client_silence(client, number, HA_ALERT_SILENCE_S, NULL, fault);
	if (!ha_alert_client_move_to(client, number, fault))
		return NULL;
	if (strcmp(verb, "show") == 0)
		return show(client, fault);
	if (strcmp(verb, "fix") == 0 && !ha_alert_client_begin(client, number, plan_id, fault))
		return NULL;
	return ha_alert_client_progress(client, number, fault);
}

static HaExit
act(HaAlertClient *client, HaFault *fault)
{
	static HaPath actor;
	json_t *result;

	actor = ha_path("%s (page)", login);
	client->actor = actor.text;
	result = result_of(client, fault);
	if (result == NULL)
		result = json_pack("{ss so}", "state", "refused", "error",
						   ha_json_output_text(ha_translated(fault->text, ha_command_language).text));
	ha_json_output_print(result);
	return HA_EXIT_OK;
}

int
ha_cmd_act(int argc, char **argv)
{
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code) ||
		!ha_command_set_language(&command, language, false, &code))
		return code;
	verb = argv[operand];
	if (login == NULL)
		return ha_command_misuse(&command, "only the page can start this command");
	if (!ha_alert_command_number(&command, argv[operand + 1], &number))
		return HA_EXIT_USAGE;
	return ha_alert_command_run(&command, &reach, act);
}
