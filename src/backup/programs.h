/*
 * programs.h: finds the programs of one major version of PostgreSQL, where several are installed side by side.
 */
#ifndef HA_BACKUP_PROGRAMS_H
#define HA_BACKUP_PROGRAMS_H

#include <limits.h>
#include <stdbool.h>

/*
 * This function looks in `usual`, in that path with another version number, in PATH, and where the Debian and RPM
 * packages install. NULL stands for the result of ha_pgdata_find_programs(). `programs` is empty after a failure.
 */
extern bool ha_programs_search(const char *usual, int major, char programs[PATH_MAX]);

#endif
