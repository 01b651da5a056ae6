/* sender_channels.h: the channels of the sender, each with its queue and its present request. */
#ifndef HA_NOTIFY_SERVER_SENDER_CHANNELS_H
#define HA_NOTIFY_SERVER_SENDER_CHANNELS_H

#include "runtime/server/compat.h"

#include "notify/notifier.h"
#include "notify/pure/outbox.h"
#include "notify/server/outgoing.h"

#define HA_SENDER_EVENTS_TOGETHER 12 /* in one message; each needs a mark (at most HA_SAYS_MAX) */

typedef struct HaSenderChannel
{
	HaChannelView view;	 /* what others see */
	bool used;			 /* this element is used */
	uint64 file_version; /* 0 = the file was not read yet */
	int32 heartbeat_s;
	int32 fallback_after_s;
	HaQueue queue;
	HaOutbox outbox;
	bool tested;	   /* its last request was a test */
	HaUs heartbeat_us; /* when the last heartbeat was sent (monotonic); 0 = none */

	/* Of the events that were sent last: they count until the log has them. */
	uint32 mark_count;
	HaEventRecord mark[HA_SENDER_EVENTS_TOGETHER];
	HaUs marked_us; /* monotonic */

	/* The present request. */
	HaNotifierWork work;							 /* HA_NOTIFIER_NOTHING: there is none */
	uint64 request;									 /* its number */
	uint32 event_count;								 /* HA_NOTIFIER_EVENTS */
	HaClusterEvent event[HA_SENDER_EVENTS_TOGETHER]; /* each points to its record */
	HaEventRecord record[HA_SENDER_EVENTS_TOGETHER];
	HaOutgoing *outgoing;
	int64 number; /* of the outgoing message */
} HaSenderChannel;

extern HaSenderChannel ha_sender_channel[HA_CHANNELS_MAX];

/* Called once. */
extern void ha_sender_channels_start(uint64_t seed);

/* Asks for the list of channels, when that is due or `at_once`. */
extern void ha_sender_channels_look(HaNow now, bool at_once);

/* True when the directory was read since it was last asked for. */
extern bool ha_sender_channels_known(void);

/* True when the answer was the list of channels: they are created, changed and dropped. */
extern bool ha_sender_channels_take(const HaNotifierAnswer *answer, HaNow now);

/* Publishes the state of the channels in shared memory, when it changed. */
extern void ha_sender_channels_publish(HaNow now);

#endif
