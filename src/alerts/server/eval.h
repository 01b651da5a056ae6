/*
 * eval.h: evaluates the rules that are due on this node. Part of the rules worker.
 *
 * It keeps the last result of each rule, and publishes them all as JSON for haops_internal.alert_observed(), which the
 * leader's alerts worker asks on every node:
 *
 *     [{"rule": "disk_used", "at_us": 123, "known": true, "partial": false, "why": null,
 *       "rows": [{"value": "91", "key": 4711, "level": 4, "since_us": 0, "labels": {"path": "/data"}}]}]
 *
 * at_us is this node's BOOTTIME when the result was published: what is new has a higher one than all before.
 */
#ifndef HA_ALERTS_SERVER_EVAL_H
#define HA_ALERTS_SERVER_EVAL_H

#include "runtime/server/compat.h"

#include "common/pure/types.h"
#include "nodes/pg_list.h"

/*
 * Evaluates the rules (HaRule) that are due, each in a transaction of its own: on the leader those for the leader and
 * for every node, else those for standbys and for every node. False when none was due. Returns after
 * about a second, though others may be due. `*wait_us` is set to the time until the next one is.
 */
extern bool ha_eval_due(List *rules, bool leads, HaUs *wait_us);

/* Makes all rules due, after a change of role. */
extern void ha_eval_all_due(void);

/* Publishes the results. Each has its share of the room; one that is larger than that becomes unknown. */
extern void ha_eval_publish(void);

#endif
