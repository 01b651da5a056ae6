/*
 * trend.c: see trend.h.
 */
#include <string.h>

#include "web/pure/trend.h"

#define STEP_S_MAX 64

static HaTrendCell
merged(HaTrendCell a, HaTrendCell b, int series)
{
	uint32_t count = a.count + b.count;

	if (series == HA_TREND_LAG_MS || count == 0)
		return (HaTrendCell){a.value > b.value ? a.value : b.value, count};
	return (HaTrendCell){(a.value * a.count + b.value * b.count) / count, count};
}

static void
make_room(HaTrend *trend)
{
	uint32_t kept = trend->step_s < STEP_S_MAX ? HA_TREND_COLUMNS / 2 : HA_TREND_COLUMNS - 1;

	if (trend->step_s < STEP_S_MAX)
	{
		for (uint32_t i = 0; i < kept; i++)
			for (int series = 0; series < HA_TREND_SERIES; series++)
				trend->cell[i][series] = merged(trend->cell[2 * i][series], trend->cell[2 * i + 1][series], series);
		trend->step_s *= 2;
	}
	else
	{
		memmove(trend->cell, trend->cell + 1, kept * sizeof(trend->cell[0]));
		trend->from_s += trend->step_s;
	}
	memset(trend->cell + kept, 0, (HA_TREND_COLUMNS - kept) * sizeof(trend->cell[0]));
}

void
ha_trend_add(HaTrend *trend, int64_t now_s, const double value[HA_TREND_SERIES])
{
	int64_t column;

	if (trend->count == 0 || now_s < trend->from_s || now_s - trend->from_s > 2 * HA_TREND_COLUMNS * STEP_S_MAX)
	{
		memset(trend, 0, sizeof(*trend));
		trend->from_s = now_s;
		trend->step_s = 1;
	}
	while ((column = (now_s - trend->from_s) / trend->step_s) >= HA_TREND_COLUMNS)
		make_room(trend);
	trend->count = (uint32_t) column + 1;
	for (int series = 0; series < HA_TREND_SERIES; series++)
	{
		if (value[series] >= 0)
			trend->cell[column][series] = merged(trend->cell[column][series], (HaTrendCell){value[series], 1}, series);
	}
}
