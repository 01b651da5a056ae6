/*
 * metric.h: the metrics of the cluster, as one table, and their text for Prometheus (exposition format 0.0.4). Pure.
 *
 * What is not known has no sample. Labels hold members' names and words of our own, so nothing needs an escape.
 */
#ifndef HA_WEB_PURE_METRIC_H
#define HA_WEB_PURE_METRIC_H

#include "web/pure/snapshot.h"
#include "common/pure/text.h"

#define HA_METRIC_TEXT_SIZE (32 * 1024) /* holds either text, with HA_MEMBERS_MAX members */

extern void ha_metric_write(const HaSnapshot *snapshot, HaText *text);

/* docs/reference/metrics.md. */
extern void ha_metric_describe(HaText *text);

#endif
