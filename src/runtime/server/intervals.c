/*
 * intervals.c: see intervals.h.
 */
#include "runtime/server/compat.h"

#include "runtime/server/intervals.h"

static const struct
{
	const char *variable;
	long default_ms;
} intervals[] = {
#define X(name, ms) {"PG_HAOPS_TEST_" #name "_MS", ms},
	HA_INTERVALS(X)
#undef X
};

HaUs
ha_interval_us(HaInterval interval)
{
	const char *text = getenv(intervals[interval].variable);
	long default_ms = intervals[interval].default_ms;
	long ms = text != NULL ? strtol(text, NULL, 10) : 0;

	return (ms > 0 && ms < default_ms ? ms : default_ms) * HA_US_PER_MS;
}
