/*
 * cmd_create.h: `pg_haops create` for other commands.
 */
#ifndef HA_CLI_SETUP_CMD_CREATE_H
#define HA_CLI_SETUP_CMD_CREATE_H

/* Runs the command on a directory that was just restored, whose configuration is that of another machine. */
extern int ha_cmd_create_restored(int argc, char **argv);

#endif
