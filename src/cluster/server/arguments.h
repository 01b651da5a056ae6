/*
 * arguments.h: the postmaster's command line, by which the server is started again in the same process (preflight.h).
 */
#ifndef HA_CLUSTER_SERVER_ARGUMENTS_H
#define HA_CLUSTER_SERVER_ARGUMENTS_H

#define HA_ARGUMENTS_MAX 256

/*
 * Of the postmaster, once. Fills `arguments`, and returns how many; they are never freed. The server has left the
 * directory in which it was started, so what names a file relative to that is made absolute, also in PGDATA.
 */
extern int ha_arguments_load(char *arguments[HA_ARGUMENTS_MAX + 1], char *config_directory);

#endif
