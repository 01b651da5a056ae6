/*
 * health.h: the health checks, by the paths of Patroni's REST API. Pure.
 *
 * docs/reference/http.md says what each means here.
 */
#ifndef HA_WEB_PURE_HEALTH_H
#define HA_WEB_PURE_HEALTH_H

#include "web/pure/snapshot.h"

/* With this tag set to true, a standby says no to the checks for readers, as under Patroni. */
#define HA_HEALTH_NO_LOAD_BALANCE "noloadbalance"

typedef enum HaHealth
{
	HA_HEALTH_UNKNOWN_PATH,
	HA_HEALTH_BAD_LAG, /* `lag` is no size */
	HA_HEALTH_YES,
	HA_HEALTH_NO
} HaHealth;

/* The arguments of a check. All zero: none. */
typedef struct HaHealthQuery
{
	const char *tags; /* of this server, as in pg_haops.web_tags; NULL = none */
	const char *lag;  /* how far a standby may be behind, such as "16MB" */
	const char *replication_state;
	bool received; /* mode=write: the lag is that of received WAL, not of replay */
	bool lacks_tag;
} HaHealthQuery;

/* Takes an argument of the URL, and may keep `value`. Unknown and empty ones are ignored. */
extern void ha_health_argument(HaHealthQuery *query, const char *name, const char *value);

extern HaHealth ha_health_check(const HaSnapshot *snapshot, const char *path, const HaHealthQuery *query);

/* Is it a list such as "dc=east, rack=4"? */
extern bool ha_health_tags_valid(const char *tags);

/* Does this standby get the present leader's WAL? */
extern bool ha_health_streams(const HaSnapshot *snapshot);

/* Does this standby get the leader's WAL, or is it in contact with members that have no leader either? */
extern bool ha_health_is_current(const HaSnapshot *snapshot);

/* Bytes that this standby has not replayed of what the leader had at its last heartbeat; -1 = not known. */
extern int64_t ha_health_lag_bytes(const HaSnapshot *snapshot);

#endif
