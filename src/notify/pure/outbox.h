/*
 * outbox.h: which event of the cluster this member sends next to a channel, and when.
 *
 * The leader sends at once. When there is no leader, the other members wait by their rank, so that one of them sends.
 * When the leader has not sent an event for a minute, it may not reach the receiver, and another member sends it. So an
 * event may be sent twice, but is never lost; both messages have the same id. A copy of a member that was not adopted
 * sends nothing.
 *
 * What happens during a silence is not sent; a state that outlasts the silence is sent at its end.
 *
 * See queue.h for the pace of requests. Pure; wall time is an argument.
 */
#ifndef HA_NOTIFY_PURE_OUTBOX_H
#define HA_NOTIFY_PURE_OUTBOX_H

#include "status/pure/cluster_event.h"
#include "notify/pure/notification.h"
#include "peer/pure/status.h"

#define HA_OUTBOX_DONE_MAX 64

#define HA_OUTBOX_RANK_US (INT64_C(10) * 1000 * 1000)
#define HA_OUTBOX_LEADERLESS_US (INT64_C(3) * 1000 * 1000) /* between members that all miss the leader */
#define HA_OUTBOX_STEP_IN_US (INT64_C(60) * 1000 * 1000)

#define HA_OUTBOX_SILENCES_MAX 64

/*
 * The silences that can concern events: patterns (notify/pure/suppress.h) for their name, member and severity. Wall
 * time.
 */
typedef struct HaOutboxSilences
{
	int64_t unread_since_us; /* the sender's start, while they have not been read since; else 0 */
	uint32_t count;
	struct
	{
		int64_t starts_us;
		int64_t ends_us;
		char pattern[3][HA_NOTIFICATION_NAME_SIZE];
	} silence[HA_OUTBOX_SILENCES_MAX];
} HaOutboxSilences;

/* A channel that fails, and has this one as its fallback. */
typedef struct HaOutboxCover
{
	const struct HaOutbox *outbox;
	const char *channel;
	HaSeverity least;
} HaOutboxCover;

#define HA_OUTBOX_COVERS_MAX 8

/* The events that were sent to one channel. */
typedef struct HaOutbox
{
	HaEventKey done[HA_OUTBOX_DONE_MAX]; /* sent by this process; the log may not have their marks yet */
	uint32_t done_count;				 /* since the start; the newest HA_OUTBOX_DONE_MAX are kept */
	const HaOutboxSilences *silences;	 /* NULL = none */
	int64_t since_us; /* wall time at which the channel came; of what was before, it gets only what lasts */
	bool no_ends;	  /* resolved = off */
	uint32_t cover_count;
	HaOutboxCover cover[HA_OUTBOX_COVERS_MAX]; /* what waits for these goes here, too */
} HaOutbox;

extern void ha_outbox_start(HaOutbox *outbox);

/*
 * The event to send now: the oldest, so that the last message tells the present, of those with at least the severity
 * `least` (good news: of all but critical channels) and the ends of what was sent.
 * log.channel is the outbox's channel. False when there is none; then `wait_us` says when
 * to ask again at the latest (HA_US_NEVER = when something changes).
 */
extern bool ha_outbox_next(const HaOutbox *outbox, HaEventLog log, HaSeverity least, const HaStatus *status,
						   int64_t wall_us, HaClusterEvent *event, HaUs *wait_us);

/* The receiver confirmed the event. */
extern void ha_outbox_done(HaOutbox *outbox, const HaEventKey *event);

#endif
