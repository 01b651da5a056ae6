/*
 * segment.h: the files of the activity history, named START.KIND.ORIGIN.
 *
 * A segment has the blocks of one kind and one server that end within its hour or day. START is in seconds since 1970.
 * Blocks are appended without a lock and without fsync: readers skip a torn one, and replay of WAL writes it again.
 */
#ifndef HA_ACTIVITY_SEGMENT_H
#define HA_ACTIVITY_SEGMENT_H

#include "activity/block.h"
#include "common/path.h"

#define HA_ACTIVITY_ORIGIN_SIZE 80

typedef struct HaActivitySegment
{
	int64_t start_ms;
	HaActivityKind kind;
	char origin[HA_ACTIVITY_ORIGIN_SIZE];
} HaActivitySegment;

/* The one for a block that ends at this time. */
extern HaActivitySegment ha_activity_segment(const char *origin, HaActivityKind kind, int64_t to_ms);
extern int64_t ha_activity_segment_end_ms(const HaActivitySegment *segment);
extern HaPath ha_activity_segment_path(const char *directory, const HaActivitySegment *segment);

/* All, in the order of their ends; to be freed. NULL with errno. */
extern HaActivitySegment *ha_activity_segment_list(const char *directory, size_t *count);

/* Its bytes, to be freed. NULL with errno. */
extern void *ha_activity_segment_read(const char *directory, const HaActivitySegment *segment, size_t *size);

/* The header of its first or last block, without `data`; all zero if there is none. */
extern HaActivityBlock ha_activity_segment_first(const char *directory, const HaActivitySegment *segment);
extern HaActivityBlock ha_activity_segment_last(const char *directory, const HaActivitySegment *segment);

/* False with errno. */
extern bool ha_activity_append(const char *directory, const char *origin, const HaActivityBlock *block);

/* Appends those of the blocks that are newer than what their segments have, so it may be repeated. */
extern bool ha_activity_receive(const char *directory, const char *origin, const void *blocks, size_t size);

/* Moves the segments of a copy that reach further than their namesakes. What cannot be moved is a gap. */
extern void ha_activity_adopt(const char *copy, const char *directory);

#endif
