/*
 * reach_options.h: the options by which a command finds the cluster, and its etcd.
 */
#ifndef HA_CLI_REACH_OPTIONS_H
#define HA_CLI_REACH_OPTIONS_H

#include "cli/command.h"
#include "operate/reach.h"

/* The options of every such command, to be put into its table; `reach` is the name of its HaReach. */
#define HA_REACH_OPTIONS(reach) \
	{"data", HA_OPTION_TEXT, &(reach).places.data, "DIR", \
	 "directory of a member on this machine; default:\n" \
	 "PGDATA, or the server that pg_lsclusters shows"}, \
		{"through", HA_OPTION_TEXT, &(reach).through, "HOST[:PORT]", \
		 "peer address of any member, instead of --data;\n" \
		 "requires --key"}, \
		{"key", HA_OPTION_TEXT, &(reach).places.key, "FILE", "the cluster's key file"}, \
		{"config", HA_OPTION_TEXT, &(reach).places.config, "DIR", \
		 "where postgresql.conf is, when not in the data\n" \
		 "directory"}, \
		{"programs", HA_OPTION_TEXT, &(reach).places.programs, "DIR", "directory of PostgreSQL's programs"}, \
		{"timeout", HA_OPTION_NUMBER, &(reach).timeout_s, "SECONDS", "maximum time to wait (10)", 1, 3600}

/* Completes `places` by what this machine has (manager/machine.h). False with an exit code, after telling why. */
extern bool ha_reach_locate(HaLocalPlaces *places, const HaCommand *command, HaExit *code);

/* Finds the local member or the address, and reads the key. False with an exit code, after telling why. */
extern bool ha_reach_open(HaReach *reach, const HaCommand *command, HaExit *code);

/* This function closes the contact, and reports the fault unless the work was `ok`. */
extern HaExit ha_reach_end(HaReach *reach, const HaCommand *command, bool ok, const HaFault *fault);

/* An address of the command line, told of when it is none. default_port 0: the port must be there. */
extern bool ha_reach_address(const HaCommand *command, const char *option, const char *text, uint16_t default_port,
							 char host[HA_HOST_SIZE], uint16_t *port);

#define HA_ETCD_OPTION_ROW(options, code, setting, option, argument, help, description) \
	{option, HA_OPTION_TEXT, &(options).value[HA_ETCD_##code], argument, help, 0, 0},

/* The last rows of a table of options, with its end. */
#define HA_ETCD_OPTIONS_AND_END(options) HA_ETCD_OPTION_LIST(HA_ETCD_OPTION_ROW, options){0}

#endif
