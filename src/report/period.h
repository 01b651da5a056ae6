/*
 * period.h: the period of a report, as people type it.
 */
#ifndef HA_REPORT_PERIOD_H
#define HA_REPORT_PERIOD_H

#include "common/moment.h"

typedef struct HaReportPeriod
{
	int64_t from_us; /* since 1970 */
	int64_t to_us;
} HaReportPeriod;

/*
 * Takes the times of common/typed_time.h. `to` NULL, or in the future, is now.
 */
extern bool
ha_report_period_parse(const char *from, const char *to, int64_t now_us, HaReportPeriod *period, HaFault *fault);

#endif
