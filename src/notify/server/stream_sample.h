/*
 * stream_sample.h: reads the WAL senders and the WAL receiver from shared memory, without a database connection.
 */
#ifndef HA_NOTIFY_SERVER_STREAM_SAMPLE_H
#define HA_NOTIFY_SERVER_STREAM_SAMPLE_H

#include "status/pure/streams.h"

/* One round, about once a second. A connection counts from its second round on, so one that fails at once does not. */
extern void ha_stream_sample(HaStreams *streams, HaUs now_us);

#endif
