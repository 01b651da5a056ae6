/*
 * outgoing.h: messages from the alerts worker to the sender, their answers, and the list of channels, in shared memory.
 *
 * The state of a message is FREE -> READY (written by the alerts worker) -> TAKEN (by the sender) -> DONE (with the
 * answer) -> FREE (the answer was recorded). After a crash the notifications are claimed again from the table, with the
 * same ids.
 */
#ifndef HA_NOTIFY_SERVER_OUTGOING_H
#define HA_NOTIFY_SERVER_OUTGOING_H

#include "runtime/server/compat.h"

#include "notify/pure/channel_type.h"
#include "notify/pure/outbox.h"
#include "notify/pure/queue.h"
#include "notify/pure/notification.h"
#include "port/atomics.h"

#define HA_OUTGOING_JSON_SIZE 65536
#define HA_OUTGOING_ANSWER_SIZE 320

typedef enum HaOutgoingState
{
	HA_OUTGOING_FREE,
	HA_OUTGOING_FILLING, /* a test that a backend prepares */
	HA_OUTGOING_READY,
	HA_OUTGOING_TAKEN,
	HA_OUTGOING_DONE
} HaOutgoingState;

typedef struct HaOutgoing
{
	pg_atomic_uint32 state;
	int64 number;						/* of the claim */
	char channel[HA_CHANNEL_NAME_SIZE]; /* through which it is sent */
	uint32 length;
	char json[HA_OUTGOING_JSON_SIZE]; /* see notify/message.h */

	/* The answer. */
	HaVerdict verdict;
	uint32 told; /* number of its notifications that the message contained, the first ones */
	char answer[HA_OUTGOING_ANSWER_SIZE];
} HaOutgoing;

/* A channel as others see it, without secrets. */
typedef struct HaChannelView
{
	char name[HA_CHANNEL_NAME_SIZE];
	HaChannelType type;
	HaSeverity severity;
	bool events;
	bool resolved;
	int32 escalate_after_s;
	bool usable; /* its file has no error */
	char fallback[HA_CHANNEL_NAME_SIZE];
	HaQueueState state;
	bool gave_up;						  /* its fallback is used */
	uint32 failures;					  /* since the last success */
	HaUs not_before_us;					  /* BOOTTIME */
	int64 tried_us;						  /* wall time; 0 = never by this process */
	char answer[HA_OUTGOING_ANSWER_SIZE]; /* the last answer, or the error in the file */
} HaChannelView;

typedef struct HaChannelViews
{
	uint32 count;
	HaChannelView channel[HA_CHANNELS_MAX];
} HaChannelViews;

#endif
