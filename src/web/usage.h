/*
 * usage.h: what this process uses, as the metrics process_... that every exporter gives.
 */
#ifndef HA_WEB_USAGE_H
#define HA_WEB_USAGE_H

#include "common/pure/text.h"

/* What the kernel does not tell is left out. */
extern void ha_usage_write(HaText *text);

/* Their part of docs/reference/metrics.md. */
extern void ha_usage_describe(HaText *text);

#endif
