/*
 * format.h: versions of stored formats. What has no marker is format 1, and a newer one is refused before any change.
 */
#ifndef HA_COMMON_FORMAT_H
#define HA_COMMON_FORMAT_H

#include "common/fault.h"

/* All of a member's files that have no marker of their own; docs/reference/compatibility.md lists them. */
#define HA_FORMAT_MEMBER 1
#define HA_FORMAT_MEMBER_FILE "format" /* in the state directory */

#define HA_FORMAT_REPOSITORY 2 /* written only with a pgBackRest stanza */

/* `what` and `path` name the thing in the fault. A `found` below 1 stands for a damaged marker. */
extern bool ha_format_check(const char *what, const char *path, long long found, int supported, HaFault *fault);

extern bool ha_format_check_member(const char *state_directory, HaFault *fault);
extern bool ha_format_mark_member(const char *state_directory, HaFault *fault);

#endif
