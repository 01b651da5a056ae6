/*
 * configuration.h: are the configuration files of this server free of errors?
 *
 * After a misspelled setting PostgreSQL runs on, and nobody notices. But from then on it reads nothing of its
 * configuration, not what the ha worker writes either (E40); and it does not start again. Recovery must then get its
 * orders in another way (orders.h), and a leader must not hand over, because that restarts its server. So the files are
 * tried whenever they have changed, by the server program itself: it names the line.
 */
#ifndef HA_SETTINGS_SERVER_CONFIGURATION_H
#define HA_SETTINGS_SERVER_CONFIGURATION_H

#include "runtime/server/compat.h"

#include "common/child.h"
#include "lib/stringinfo.h"
#include "utils/guc.h"

/*
 * Of the maintenance worker, every turn; `reloaded`: it has just read the files, or has tried to. Tells
 * ha_replication_shmem->misconfigured, and an event when that changes.
 */
extern void ha_configuration_look(bool reloaded);

/* Of any process: would the server not start again as a member? See fitness.h, too. */
extern bool ha_configuration_prevents_start(void);

/* Of a session: has the files tried now, and waits some seconds for that. Included ones are else tried once a minute.
 */
extern void ha_configuration_refresh(void);

/* Has this process not read the last settings that the ha worker has written? */
extern bool ha_configuration_lacks_orders(void);

/*
 * Of the maintenance worker, every turn: HA_BLOCK_NOT_IN_CHARGE when those settings have not been in force for some
 * seconds, with HA_BLOCK_NO_RELOAD if that is the cause; else 0. Tells an event when that changes.
 */
extern uint32 ha_configuration_order_blocks(void);

/* The settings on the server's command line, which count more than any file. Only name, value and next are set. */
extern const ConfigVariable *ha_configuration_command_line(void);

/* One line of a configuration file. */
extern void ha_configuration_add_setting(StringInfo text, const char *name, const char *value);

/* Starts postgres to ask it something, with messages in English and ten seconds of time. */
extern bool ha_configuration_begin_child(HaChild *child, char *const argv[]);

#endif
