/*
 * own_lines.h: the lines of the DBA's files that the block of pg_haops or the cluster's settings override.
 *
 * Every extension's manual says to edit shared_preload_libraries, so a change of that line is carried into the block.
 * The state file "own_libraries" has the value that was seen last.
 */
#ifndef HA_SETTINGS_SERVER_OWN_LINES_H
#define HA_SETTINGS_SERVER_OWN_LINES_H

#include "runtime/server/compat.h"

#include "utils/guc.h"

/* The postmaster calls this before it uses any library. It executes itself again if the block has changed. */
extern void ha_own_lines_follow_at_start(char *const *arguments);

/* This function tells whether the line stands in our block of postgresql.conf. */
extern bool ha_own_lines_is_in_block(const ConfigVariable *line);

/* The maintenance worker calls this in every turn. It logs each overridden line once. */
extern void ha_own_lines_look(bool reloaded);

/*
 * This function gives pg_haops.shown_overridden: a line for each overridden setting, with its place. The line begins
 * with "!" if the DBA asks for more than is in force, and otherwise with a blank.
 */
extern const char *ha_own_lines_show(void);

#endif
