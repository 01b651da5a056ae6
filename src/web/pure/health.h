/*
 * health.h: the health checks, by the paths of Patroni's REST API. Pure.
 *
 * docs/reference/http.md says what each means here.
 */
#ifndef HA_WEB_PURE_HEALTH_H
#define HA_WEB_PURE_HEALTH_H

#include "web/pure/snapshot.h"

typedef enum HaHealth
{
	HA_HEALTH_UNKNOWN_PATH,
	HA_HEALTH_BAD_LAG, /* `lag` is no size */
	HA_HEALTH_YES,
	HA_HEALTH_NO
} HaHealth;

/* `lag`: how far a standby's replay may be behind, such as "16MB"; NULL = any. */
extern HaHealth ha_health_check(const HaSnapshot *snapshot, const char *path, const char *lag);

/* Bytes that this standby has not replayed of what the leader had at its last heartbeat; -1 = not known. */
extern int64_t ha_health_lag_bytes(const HaSnapshot *snapshot);

#endif
