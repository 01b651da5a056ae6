/*
 * alert_command.h: what the commands on alerts share.
 */
#ifndef HA_CLI_ALERTS_ALERT_COMMAND_H
#define HA_CLI_ALERTS_ALERT_COMMAND_H

#include "cli/commands.h"
#include "repair/client.h"

#define HA_ALERT_SILENCE_S (2L * 3600)
#define HA_ALERT_REACH {.timeout_s = HA_REACH_TIMEOUT_S, .needs_sql = true, .allows_standalone = true}

/* This function reads the number of an alert. It returns false after reporting a wrong one. */
extern bool ha_alert_command_number(const HaCommand *command, const char *word, long *number);

/*
 * This function finds the cluster, logs in, has `work` done, and returns its exit code. A failure is reported here.
 * The actor is the person at the terminal, unless `work` sets another.
 */
extern HaExit
ha_alert_command_run(const HaCommand *command, HaReach *reach, HaExit (*work)(HaAlertClient *client, HaFault *fault));

/* This function prints text that users have chosen, without its control characters. */
extern void ha_alert_command_put(const char *before, const char *text, const char *after);

#endif
