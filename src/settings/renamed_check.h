/*
 * renamed_check.h: finds the old names of settings that could keep a running node from starting with this release.
 *
 * The start carries over what stands in the cluster's settings and in postgresql.auto.conf (server/renamed_lines.h).
 * Whether it can write the DBA's own files cannot be seen from here, so a line in one of them counts as an obstacle.
 */
#ifndef HA_SETTINGS_RENAMED_CHECK_H
#define HA_SETTINGS_RENAMED_CHECK_H

#include "pgtools/member_query.h"

/* A node that has no other release installed than the one that it runs passes. The fault names the line. */
[[nodiscard]] extern bool ha_renamed_check_node(const HaKey *key, const HaMember *member, HaFault *fault);

#endif
