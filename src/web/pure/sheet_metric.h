/*
 * sheet_metric.h: the samples of sampling.h as text for Prometheus (exposition format 0.0.4). Pure.
 *
 * A label is valid UTF-8 on one line, whatever the name held, and two names never give the same label: Prometheus
 * refuses a whole scrape for one series that comes twice.
 */
#ifndef HA_WEB_PURE_SHEET_METRIC_H
#define HA_WEB_PURE_SHEET_METRIC_H

#include "web/pure/sampling.h"

/* Writes whole lines only; what has no room is left out, and counted in haops_series_dropped. */
extern void ha_sheet_metric_write(const HaSheet sheet[HA_SAMPLE_COUNT], HaUs now_us, HaText *text);

/* Their part of docs/reference/metrics.md. */
extern void ha_sheet_metric_describe(HaText *text);

#endif
