/*
 * layout_parts.h: what the files of layout.h share.
 */
#ifndef HA_CLI_MAJOR_LAYOUT_PARTS_H
#define HA_CLI_MAJOR_LAYOUT_PARTS_H

#include "common/path.h"
#include "member/local.h"

/* These functions are those of layout.h for a server that pg_lsclusters lists. */
extern bool ha_layout_check_debian(const HaLocal *local, const char *programs, HaFault *fault);
extern bool ha_layout_switch_debian(HaLocal *local, const char *programs, HaFault *fault);

/* This function returns the first file that matches the pattern and names the path outside comments, or nothing. */
extern HaPath ha_layout_file_naming(const char *pattern, const char *path);

/* This function warns about the usual files of other programs that name a path which the upgrade outdates. */
extern void ha_layout_tell_outdated(const char *old_path, const char *new_path);

#endif
