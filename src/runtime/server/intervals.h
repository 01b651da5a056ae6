/*
 * intervals.h: the workers' long rescan and hold intervals, which tests can shorten.
 *
 * PG_HAOPS_TEST_<NAME>_MS in the postmaster's environment replaces one. Leases and deadlines do not belong here.
 */
#ifndef HA_RUNTIME_SERVER_INTERVALS_H
#define HA_RUNTIME_SERVER_INTERVALS_H

#include "common/pure/types.h"

/* Name and milliseconds. */
#define HA_INTERVALS(X) \
	X(EXTENSION_SCAN, 10000) /* has the extension been created? */ \
	X(DATABASE_SCAN, 10000)	 /* the monitor's list of databases */ \
	X(HISTORY_FLUSH, 10000)	 /* the shortest interval of the session history */ \
	X(CHANNEL_SCAN, 5000)	 /* the directory of channels */ \
	X(LOGIN_CHECK, 60000)	 /* would this standby admit the leader's clients? */ \
	X(TIMELINE_CHECK, 60000) /* has a copy archived the next timeline? */ \
	X(PREWARM, 60000)		 /* has the leader's cache changed? */ \
	X(UPKEEP, 3600000)		 /* the page's tables and findings */ \
	X(JOB_REST, 400000)		 /* a kind of job rests so long for each second on the processor */ \
	X(WORKER_LACK, 60000)	 /* after this, a lack of background workers is reported */ \
	X(STABLE_LEADER, 30000)	 /* after this, a leader itself reports that it is fenced */

typedef enum HaInterval
{
#define X(name, ms) HA_INTERVAL_##name,
	HA_INTERVALS(X)
#undef X
} HaInterval;

extern HaUs ha_interval_us(HaInterval interval);

#endif
