/*
 * cmd_fix.c: `pg_haops fix`: shows the repair of an alert, asks, has the server run it, and says whether it helped.
 *
 * The repair runs in the server, so this command only watches it. It has helped when the alert's own rule no longer
 * finds the problem.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/alerts/alert_command.h"
#include "common/clock.h"
#include "common/prompt.h"
#include "common/signals.h"

#define POLL_US (200 * HA_US_PER_MS)

/* A slowdown ends within three minutes of its cure. A rule that looks less often is not waited for. */
#define HELP_LIMIT_S 200
#define RULE_EVERY_MAX_S 120

static HaReach reach = HA_ALERT_REACH;
static const char *language;
static bool yes;
static bool dry_run;
static bool no_wait;
static long number;

static const HaOption options[] = {HA_REACH_OPTIONS(reach),
								   {"yes", HA_OPTION_FLAG, &yes, NULL, "do not ask"},
								   {"dry-run", HA_OPTION_FLAG, &dry_run, NULL, "only show what would be done"},
								   {"no-wait", HA_OPTION_FLAG, &no_wait, NULL, "do not wait for the alert to end"},
								   HA_LANGUAGE_OPTION(language),
								   {0}};

static const HaCommand command = {"fix",
								  "NUMBER [OPTION]...",
								  "Shows the repair of an alert, asks, runs it, and says whether it helped.\n"
								  "The exit code is 3 if the repair ran and the alert still fires.\n"
								  "It also works on a server without a cluster.",
								  options,
								  false,
								  1};

static bool
has_state(const json_t *result, const char *state)
{
	return strcmp(ha_alert_client_text(result, "state"), state) == 0;
}

static void
print_plan(const json_t *alert, const json_t *plan)
{
	const char *line = ha_alert_client_text(plan, "statements");

	ha_alert_command_put("", ha_alert_client_text(alert, "summary"), "\n\n");
	ha_alert_command_put("", ha_alert_client_text(plan, "action"), ": ");
	ha_alert_command_put("", ha_alert_client_text(plan, "subject"), "\n");
	while (*line != '\0')
	{
		int length = (int) strcspn(line, "\n");

		ha_alert_command_put("    ", ha_path("%.*s", length, line).text, "\n");
		line += length + (line[length] == '\n');
	}
	printf("%s\n%s\n", ha_alert_client_text(plan, "why"), ha_alert_client_text(plan, "risk"));
	if (ha_alert_client_text(plan, "note")[0] != '\0')
		ha_alert_command_put("", ha_command_text("note: %s", ha_alert_client_text(plan, "note")).text, "\n");
	(void) fflush(stdout);
}

static bool
is_confirmed(HaFault *fault)
{
	if (yes)
		return true;
	if (!isatty(STDIN_FILENO))
		return ha_fault(fault, "add --yes", "nothing was done, because there is no terminal to ask on");
	return ha_prompt_confirm(ha_command_text("Run this repair?").text) || ha_fault(fault, NULL, "nothing was done");
}

static void
tell_progress(const json_t *repair)
{
	static HaTranslated told;
	HaTranslated line = ha_command_text("step %d of %d: %s", (int) json_integer_value(json_object_get(repair, "step")),
										(int) json_integer_value(json_object_get(repair, "steps")),
										ha_alert_client_text(repair, "progress"));

	if (ha_alert_client_text(repair, "progress")[0] != '\0' && strcmp(line.text, told.text) != 0)
		ha_command_say("%s", line.text);
	told = line;
}

static bool
fail_as_unknown(HaFault *fault)
{
	*fault = (HaFault){0};
	return ha_fault(fault, "see pg_haops events, and pg_haops alerts for what remains",
					"the connection was lost, so the outcome is unknown; a failover or a restart stops a repair");
}

/* Only the server's refusal proves that nothing has begun. */
static bool
begin_repair(HaAlertClient *client, const json_t *plan, HaFault *fault)
{
	if (ha_alert_client_begin(client, number, ha_alert_client_text(plan, "plan_id"), fault))
		return true;
	if (PQstatus(client->conn) != CONNECTION_OK)
		return fail_as_unknown(fault);
	return false;
}

static bool
await_repair(HaAlertClient *client, HaFault *fault)
{
	for (;;)
	{
		json_t *repair = ha_alert_client_progress(client, number, HA_FAULT_IGNORED);
		bool is_done = has_state(repair, "done");
		bool is_running = has_state(repair, "running");

		if (has_state(repair, "failed"))
			ha_fault(fault, NULL, "the repair failed: %s", ha_alert_client_text(repair, "error"));
		else if (is_running)
			tell_progress(repair);
		else if (!is_done)
			fail_as_unknown(fault);
		json_decref(repair);
		if (is_running)
			(void) ha_process_pause(POLL_US);
		if (!is_done && ha_process_interrupted())
			return ha_fault(fault, "haops.repairs has its progress and its pid, which pg_cancel_backend() takes",
							"interrupted; the repair continues in the server");
		if (!is_running)
			return is_done;
	}
}

/* The alert of a lock is unknown while the lock is held and nobody waits. */
static HaExit
await_help(HaAlertClient *client, HaFault *fault)
{
	HaUs until_us = ha_clock_boot_us() + HELP_LIMIT_S * 1000 * HA_US_PER_MS;

	while (ha_clock_boot_us() < until_us && !ha_process_interrupted())
	{
		json_t *alert = ha_alert_client_get(client, number, fault);
		bool fires = has_state(alert, "firing");
		bool is_unknown = has_state(alert, "unknown");

		if (alert == NULL)
			return HA_EXIT_FAILED;
		json_decref(alert);
		if (is_unknown)
			puts(
				ha_command_text("alert %ld no longer fires, but its rule cannot yet say that it is over", number).text);
		else if (!fires)
			puts(ha_command_text("it has helped: the condition of alert %ld is gone", number).text);
		if (!fires)
			return HA_EXIT_OK;
		(void) ha_process_pause(POLL_US);
	}
	puts(ha_command_text("alert %ld still fires; see pg_haops alerts", number).text);
	return HA_EXIT_UNHEALTHY;
}

static HaExit
carry_out(HaAlertClient *client, const json_t *alert, const json_t *plan, HaFault *fault)
{
	long every_s = (long) json_integer_value(json_object_get(alert, "every_s"));

	print_plan(alert, plan);
	if (dry_run)
		return HA_EXIT_OK;
	if (!is_confirmed(fault) || !begin_repair(client, plan, fault) || !await_repair(client, fault))
		return HA_EXIT_FAILED;
	puts(ha_command_text("the repair is done").text);
	(void) fflush(stdout);
	if (every_s > RULE_EVERY_MAX_S)
		puts(ha_command_text("the rule looks again within %ld minutes", every_s / 60).text);
	if (no_wait || every_s > RULE_EVERY_MAX_S)
		return HA_EXIT_OK;
	if (!ha_alert_client_move_back(client, fault))
		return HA_EXIT_FAILED;
	return await_help(client, fault);
}

static HaExit
fix(HaAlertClient *client, HaFault *fault)
{
	json_t *alert = ha_alert_client_get(client, number, fault);
	HaExit code = HA_EXIT_FAILED;
	json_t *plan = NULL;

	if (alert != NULL && ha_alert_client_move_to(client, number, fault))
		plan = ha_alert_client_plan(client, number, fault);
	if (plan != NULL)
		code = carry_out(client, alert, plan, fault);
	json_decref(plan);
	json_decref(alert);
	return code;
}

int
ha_cmd_fix(int argc, char **argv)
{
	HaExit code;
	int operand;

	if (!ha_command_read(&command, argc, argv, &operand, &code) ||
		!ha_command_set_language(&command, language, false, &code))
		return code;
	if (!ha_alert_command_number(&command, argv[operand], &number))
		return HA_EXIT_USAGE;
	return ha_alert_command_run(&command, &reach, fix);
}
