/*
 * queue.h: when the next request of a channel can be sent, and what follows from the receiver's answer.
 *
 * There is always a gap between two requests, so that the receiver's limits hold even after a restart, when the last
 * request is not known: a queue starts with one gap. There are no bursts; what gathers meanwhile is sent in one
 * message. A receiver that throttles gets no request for as long as it asks, or as its vendor documents. A receiver
 * that refuses (wrong address, signature) is tried less and less often; meanwhile its fallback is used, after
 * `fallback_us`.
 *
 * Pure; monotonic times are arguments.
 */
#ifndef HA_NOTIFY_PURE_QUEUE_H
#define HA_NOTIFY_PURE_QUEUE_H

#include "common/pure/prng.h"
#include "common/pure/types.h"

/* What an answer means. */
typedef enum HaVerdict
{
	HA_VERDICT_DELIVERED,
	HA_VERDICT_RETRY,	 /* network, 5xx, an answer that makes no sense */
	HA_VERDICT_THROTTLE, /* the receiver's limit is reached */
	HA_VERDICT_PLAIN,	 /* the layout was refused: the same is sent as plain text, at once */
	HA_VERDICT_BROKEN	 /* address, signature, clock or keyword is wrong: somebody must correct it */
} HaVerdict;

typedef enum HaQueueState
{
	HA_QUEUE_WORKING,
	HA_QUEUE_FAILING, /* the last requests failed and are retried */
	HA_QUEUE_HELD,	  /* the receiver throttles */
	HA_QUEUE_BROKEN	  /* the receiver refuses requests */
} HaQueueState;

/* The contents of a request. */
typedef enum HaQueueLoad
{
	HA_QUEUE_NOTHING,
	HA_QUEUE_EVENTS, /* events of the cluster */
	HA_QUEUE_ALERTS	 /* alerts of rules */
} HaQueueLoad;

typedef struct HaQueue
{
	HaUs gap_us;		   /* between two requests */
	HaUs spaced_us;		   /* when the gap began: at the last request or answer, or at the start */
	HaUs hold_us;		   /* after a throttle, unless the receiver asks for more; 0 = grows with `failures` */
	HaUs pause_us;		   /* no request before this time, after a failure; 0 = none */
	HaUs failing_since_us; /* 0 = the last request succeeded */
	uint32_t failures;	   /* in a row */
	HaQueueState state;
	bool plain;		  /* the next request is to be plain text */
	bool told;		  /* an event says that the channel fails */
	bool under_way;	  /* a request was sent and not answered */
	bool events_last; /* the last request contained events of the cluster; random at the start */
	HaPrng prng;
} HaQueue;

/* `gap_us` > 0. The first request can be sent after one gap. */
extern void ha_queue_start(HaQueue *queue, HaUs gap_us, HaUs hold_us, uint64_t seed, HaUs now_us);

/* Earliest time of the next request. */
extern HaUs ha_queue_next_us(const HaQueue *queue);

/* Microseconds until the next request can be sent; 0 = now. */
extern HaUs ha_queue_wait_us(const HaQueue *queue, HaUs now_us);

/*
 * Microseconds until alerts are to be claimed for a queue whose next request can be sent at `next_us`; 0 = now. They
 * are claimed early enough to be ready then: otherwise events of the cluster would always come first.
 */
extern HaUs ha_queue_claim_wait_us(HaUs next_us, HaUs now_us);

/*
 * What the next request contains, when events or alerts wait. They take turns, so that neither holds up the other. A
 * message whose layout was refused is sent again first.
 */
extern HaQueueLoad ha_queue_choose(HaQueue *queue, bool events, bool alerts);

/* A request is sent now. */
extern void ha_queue_sent(HaQueue *queue, HaUs now_us);

/* Changes the gap, also the present one. */
extern void ha_queue_set_gap(HaQueue *queue, HaUs gap_us);

/* Another member may have sent a request now: the gap begins anew. */
extern void ha_queue_keep_distance(HaQueue *queue, HaUs now_us);

/* The channel's file has changed: it is tried at once, unless the receiver throttles. */
extern void ha_queue_changed(HaQueue *queue);

/*
 * Records an answer. True when an event is to be written: the channel fails (verdict not DELIVERED), or works again.
 * `retry_after_s`: as the receiver asked, 0 = it did not.
 */
extern bool ha_queue_result(HaQueue *queue, HaVerdict verdict, int64_t retry_after_s, HaUs now_us);

/*
 * True when the channel has failed for so long that its fallback is to be used. False when its next attempt is due, so
 * that the channel itself is tried again from time to time.
 */
extern bool ha_queue_gave_up(const HaQueue *queue, HaUs fallback_us, HaUs now_us);

extern const char *ha_queue_state_name(HaQueueState state); /* working failing held broken */

#endif
