/*
 * trend.h: the peaks of one figure over the last six hours, in a fixed number of columns. Pure.
 *
 * A column begins as one second. When all are used, two become one, until they cover six hours; then the oldest goes.
 */
#ifndef HA_WEB_PURE_TREND_H
#define HA_WEB_PURE_TREND_H

#include "common/pure/types.h"

#define HA_TREND_COLUMNS 360

/* All zero = empty. */
typedef struct HaTrend
{
	int64_t from_s; /* since 1970 */
	int64_t step_s;
	uint32_t count;
	double peak[HA_TREND_COLUMNS]; /* of the first `count`; negative = not known */
} HaTrend;

/* A negative value is not known. When the clock has been set back to before the first column, all begins anew. */
extern void ha_trend_add(HaTrend *trend, int64_t now_s, double value);

#endif
