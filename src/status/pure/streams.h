/*
 * streams.h: the standbys and the upstream of a server without a cluster, and the events about losing them.
 *
 * No configuration lists the standbys, so one is expected once it has streamed. Each stream has a member number, by
 * which its events are paired, silenced and sent like those of a cluster's member.
 */
#ifndef HA_STATUS_PURE_STREAMS_H
#define HA_STATUS_PURE_STREAMS_H

#include "status/pure/cluster_event.h"

#define HA_STREAM_SELF 1
#define HA_STREAM_UPSTREAM 2 /* higher numbers are standbys */
#define HA_STREAM_NAME_SIZE 128
#define HA_STREAM_FORGET_US (INT64_C(86400) * 1000 * 1000)

typedef struct HaStream
{
	char name[HA_STREAM_NAME_SIZE]; /* empty = unused */
	bool connected;
	bool lost;		   /* an event has said so */
	bool expected;	   /* of a standby: an event has announced it */
	bool cascaded;	   /* this server was a standby then */
	HaUs seen_us;	   /* BOOTTIME */
	HaUs expect_us;	   /* when it becomes expected */
	int64_t lag_bytes; /* not replayed; -1 = unknown */
} HaStream;

typedef struct HaStreams
{
	char server[HA_NAME_SIZE]; /* HOST:PORT */
	bool standby;
	HaStream stream[HA_ID_MAX + 1];
} HaStreams;

/* After a start, from the stored events. */
extern void ha_streams_restore(HaStreams *streams, HaEventLog log, HaUs now_us, int64_t wall_us);

/*
 * Marks a standby as connected; the caller clears `connected` before each round. Standbys of the same name are
 * numbered. A second one is expected only after `stale_us`, as it may be the first one's dead connection.
 */
extern void ha_streams_see_standby(HaStreams *streams, const char *name, int64_t lag_bytes, HaUs now_us, HaUs stale_us);

/* After a round: true if an event about this stream is due. The upstream's name is empty if none is configured. */
extern bool ha_streams_event(HaStreams *streams, HaId id, HaUs now_us, HaUs timeout_us, HaEventRecord *event);

extern HaSet ha_streams_lost(const HaStreams *streams);

#endif
