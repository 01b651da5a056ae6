/*
 * retention.h: thins the activity history with age, and removes what is too old or too much. Thinning keeps all sums.
 */
#ifndef HA_ACTIVITY_RETENTION_H
#define HA_ACTIVITY_RETENTION_H

#include "common/pure/types.h"

typedef struct HaActivityRetention
{
	int64_t now_ms;
	int64_t keep_ms;
	int64_t max_bytes;
	HaUs deadline_us; /* BOOTTIME after which no further file is thinned */
} HaActivityRetention;

/*
 * How far back by the clock a retention of `keep_ms` reaches. A gap in the history counts as one day at the most: it
 * may be a jump of the clock, which must not expire everything.
 */
extern int64_t ha_activity_keep_ms(const char *directory, int64_t now_ms, int64_t keep_ms);

/* False when there is more to do. The size limit applies to what is left after thinning; sums get the rest. */
extern bool ha_activity_retain(const char *directory, const HaActivityRetention *retention);

#endif
