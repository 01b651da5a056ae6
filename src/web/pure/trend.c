/*
 * trend.c: see trend.h.
 */
#include <string.h>

#include "web/pure/trend.h"

#define STEP_S_MAX 64

static double
greater(double a, double b)
{
	return a > b ? a : b;
}

static void
make_room(HaTrend *trend)
{
	for (; trend->count < HA_TREND_COLUMNS; trend->count++)
		trend->peak[trend->count] = -1;
	if (trend->step_s < STEP_S_MAX)
	{
		trend->count /= 2;
		for (size_t i = 0; i < trend->count; i++)
			trend->peak[i] = greater(trend->peak[2 * i], trend->peak[2 * i + 1]);
		trend->step_s *= 2;
	}
	else
	{
		trend->count--;
		memmove(trend->peak, trend->peak + 1, trend->count * sizeof(trend->peak[0]));
		trend->from_s += trend->step_s;
	}
}

void
ha_trend_add(HaTrend *trend, int64_t now_s, double value)
{
	int64_t column;

	if (trend->count == 0 || now_s < trend->from_s || now_s - trend->from_s > 2 * HA_TREND_COLUMNS * STEP_S_MAX)
		*trend = (HaTrend){.from_s = now_s, .step_s = 1};
	while ((column = (now_s - trend->from_s) / trend->step_s) >= HA_TREND_COLUMNS)
		make_room(trend);
	for (; trend->count <= column; trend->count++)
		trend->peak[trend->count] = -1;
	trend->count = (uint32_t) column + 1;
	trend->peak[column] = greater(trend->peak[column], value);
}
