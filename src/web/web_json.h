/*
 * web_json.h: the answers in JSON, with the keys of Patroni's REST API. Each returns a new reference.
 */
#ifndef HA_WEB_WEB_JSON_H
#define HA_WEB_WEB_JSON_H

#include <jansson.h>

#include "web/pure/snapshot.h"

/* The body of a health check. It names nobody, as it needs no password. */
extern json_t *ha_web_json_health(const HaSnapshot *snapshot);
extern void ha_web_json_add_details(json_t *health, const HaSnapshot *snapshot, const char *cluster);

extern json_t *ha_web_json_cluster(const HaSnapshot *snapshot, const char *cluster);

/* For each timeline that has ended: its number, its end, and why. */
extern json_t *ha_web_json_history(const HaSnapshot *snapshot);

#endif
