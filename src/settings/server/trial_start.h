/*
 * trial_start.h: finds out whether this server would start again, or with other settings, by trying.
 *
 * "postgres -C" of a setting that is computed at run time does all that a start does before it takes memory and ports:
 * it checks the settings against each other and against pg_control, loads the libraries and sets up TLS (15 to 19;
 * story 601 watches it). It wants a data directory for itself, and gets one with a copy of pg_control.
 */
#ifndef HA_SETTINGS_SERVER_TRIAL_START_H
#define HA_SETTINGS_SERVER_TRIAL_START_H

#include "runtime/server/compat.h"

#include "utils/guc.h"

/* `settings` take the place of the cluster's present ones. In a backend; an error has the words of the failed start. */
extern void ha_trial_start(const ConfigVariable *settings);

/* With its files and its command line as they are. The words of the failed start; NULL = none is known. */
extern const char *ha_trial_start_again(void);

#endif
