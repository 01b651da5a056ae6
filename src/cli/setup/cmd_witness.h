/*
 * cmd_witness.h: `pg_haops witness`: a member that votes and keeps the configuration, and has no data.
 */
#ifndef HA_CLI_SETUP_CMD_WITNESS_H
#define HA_CLI_SETUP_CMD_WITNESS_H

#include "cli/command.h"

/* Runs until SIGTERM or SIGINT. Returns the program's exit code. */
extern int ha_cmd_witness(int argc, char **argv);

/* This function makes the witness in `state`, which has joined, a service. */
extern int ha_cmd_witness_service(const HaCommand *asked_by, const char *state);

#endif
