/*
 * alert_command.c: see alert_command.h.
 */
#include "cli/alerts/alert_command.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool
ha_alert_command_number(const HaCommand *command, const char *word, long *number)
{
	return ha_command_number(command, "the number of the alert", word, 1, INT_MAX, number);
}

HaExit
ha_alert_command_run(const HaCommand *command, HaReach *reach, HaExit (*work)(HaAlertClient *client, HaFault *fault))
{
	static HaAlertClient client;
	static char actor[HA_ASKER_SIZE];
	HaFault fault = {0};
	HaExit code;

	ha_operator_account(actor); /* The program is about to become the server's user. */
	ha_fault_keeps_utf8 = true; /* A name must be readable before its repair is confirmed, in either language. */
	client.reach = reach;
	client.actor = actor;
	if (!ha_reach_open(reach, command, &code))
		return code;
	code = HA_EXIT_FAILED;
	if (ha_alert_client_open(&client, &fault))
		code = work(&client, &fault);
	ha_alert_client_close(&client);
	ha_reach_close(reach);
	(void) fflush(stdout);
	if (code == HA_EXIT_FAILED)
		return ha_command_fail(command, &fault);
	return code;
}

void
ha_alert_command_put(const char *before, const char *text, const char *after)
{
	char *copy = strdup(text);

	if (copy == NULL)
		return;
	ha_fault_clean(copy);
	printf("%s%s%s", before, copy, after);
	free(copy);
}
