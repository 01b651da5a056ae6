/*
 * cmd_create.h: `pg_haops create` for other commands.
 */
#ifndef HA_CLI_SETUP_CMD_CREATE_H
#define HA_CLI_SETUP_CMD_CREATE_H

/* Runs the command for a caller that has already called ha_server_prepare(), and has become the server's owner. */
extern int ha_cmd_create_as_owner(int argc, char **argv);

#endif
