/*
 * trend.h: some figures over the last six hours, in a fixed number of columns. Pure.
 *
 * A column begins as one second. When all are used, two become one, until they cover six hours; then the oldest goes.
 */
#ifndef HA_WEB_PURE_TREND_H
#define HA_WEB_PURE_TREND_H

#include "common/pure/types.h"

#define HA_TREND_COLUMNS 360

typedef enum HaTrendSeries
{
	HA_TREND_TPS,
	HA_TREND_CONNECTIONS,
	HA_TREND_RUNNING, /* active sessions, by what they wait for */
	HA_TREND_STANDBY,
	HA_TREND_IO,
	HA_TREND_LOCK,
	HA_TREND_OTHER,
	HA_TREND_LAG_MS, /* of this one a column holds the greatest value, of the others the mean */
	HA_TREND_SERIES
} HaTrendSeries;

typedef struct HaTrendCell
{
	double value;
	uint32_t count;
} HaTrendCell;

/* All zero = empty. */
typedef struct HaTrend
{
	int64_t from_s; /* since 1970 */
	int64_t step_s;
	uint32_t count;
	HaTrendCell cell[HA_TREND_COLUMNS][HA_TREND_SERIES];
} HaTrend;

/* A negative value is not known. When the clock has been set back to before the first column, all begins anew. */
extern void ha_trend_add(HaTrend *trend, int64_t now_s, const double value[HA_TREND_SERIES]);

/* Negative = not known. */
static inline double
ha_trend_value(const HaTrend *trend, uint32_t column, HaTrendSeries series)
{
	return trend->cell[column][series].count > 0 ? trend->cell[column][series].value : -1;
}

#endif
