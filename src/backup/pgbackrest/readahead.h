/*
 * readahead.h: fetches a stanza's WAL ahead of a scan, reports the progress, and tells when the scan has gone far
 * enough. For the built-in engine these functions do nothing.
 */
#ifndef HA_BACKUP_PGBACKREST_READAHEAD_H
#define HA_BACKUP_PGBACKREST_READAHEAD_H

#include "backup/pgbackrest/archive.h"

typedef struct HaReadahead
{
	const HaArchive *archive;
	int64_t until_us;  /* This is 0 if the scan has no time limit. */
	HaLsn expected;	   /* The scan will probably need all segments before this position. */
	int wanted;		   /* So many of those had not been fetched at the beginning. */
	int fetched;	   /* The scan has needed so many files that were not kept. */
	int late_segments; /* So many segments in a row have ended after until_us. */
	bool tells;
	HaUs began_us;
	HaUs told_us;
} HaReadahead;

/* The limits are those of HaScan. */
extern void
ha_readahead_begin(HaReadahead *ahead, const HaArchive *archive, HaLsn from, HaLsn until_lsn, int64_t until_us);

/* The caller is about to load the segment that begins at this position. */
extern void ha_readahead_advance(HaReadahead *ahead, HaLsn segment);

/*
 * The caller has read this segment to its end, and passes the time of the last commit so far. The result is true if no
 * later segment has a commit up to the time limit.
 */
extern bool ha_readahead_is_past_time(HaReadahead *ahead, HaLsn segment, int64_t commit_us);

#endif
