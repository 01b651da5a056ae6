/*
 * version_order.h: tells which of two versions of pg_haops is the older one.
 *
 * Only an upgrade has a direction. All other code asks whether two versions are the same, and members that cannot work
 * together are refused when they connect (peer/legacy_peer.h).
 */
#ifndef HA_UPGRADE_VERSION_ORDER_H
#define HA_UPGRADE_VERSION_ORDER_H

#include <string.h>

static inline bool
ha_version_is_older(const char *version, const char *other)
{
	return strverscmp(version, other) < 0;
}

#endif
