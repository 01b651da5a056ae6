/*
 * config_history.h: lists the changes of the cluster's settings and rules, and finds what takes one back.
 */
#ifndef HA_CLI_OPERATE_CONFIG_HISTORY_H
#define HA_CLI_OPERATE_CONFIG_HISTORY_H

#include "common/fault.h"
#include "pgtools/pure/auth_rules.h"

/* With `only` of HA_AUTH_FILE_KINDS, these functions cover every change, and else those of that file. */
extern void ha_config_history_show(const char *ledger, HaAuthFileKind only, bool as_json);

/* A `version` of 0 means the newest one. */
extern bool ha_config_history_undo(const char *ledger, HaAuthFileKind only, int version, char changes[HA_LEDGER_SIZE],
								   HaFault *fault);

#endif
