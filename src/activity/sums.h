/*
 * sums.h: the rows of each finished segment, added up once, so that a long period is read quickly.
 *
 * A sum is a file in the folder "sums" with the name of its segment. It has the size and the time of that segment, and
 * counts only while these are unchanged. So sums can be lost or stale at any time, and are neither sent nor migrated.
 */
#ifndef HA_ACTIVITY_SUMS_H
#define HA_ACTIVITY_SUMS_H

#include "activity/segment.h"
#include "common/pure/types.h"

typedef struct HaActivitySum
{
	void *data; /* The caller frees it. */
	HaActivityBlock block;
	int64_t longest_ms; /* This is the longest interval of the segment. */
} HaActivitySum;

/* This function returns false if the segment has no sum that counts. */
extern bool ha_activity_sum_read(const char *directory, const HaActivitySegment *segment, HaActivitySum *sum);

/* Makes and removes sums, so that they take at most `room_bytes`. Returns false when there is more to do. */
extern bool ha_activity_sums_renew(const char *directory, int64_t room_bytes, int64_t now_ms, HaUs deadline_us);

#endif
