/*
 * queue.c: see queue.h.
 */
#include <assert.h>
#include <string.h>

#include "notify/pure/queue.h"

#define SECOND_US (INT64_C(1000) * 1000)
#define RETRY_FIRST_S 1
#define RETRY_MAX_S 60
#define BROKEN_FIRST_S 2 /* it may have refused only the words of one alert */
#define BROKEN_MAX_S 300
#define THROTTLE_FIRST_S 5
#define ASKED_MAX_S 3600
#define AHEAD_US (2 * SECOND_US)

/* A single failure is not reported. */
#define TELL_AFTER 3

void
ha_queue_start(HaQueue *queue, HaUs gap_us, HaUs hold_us, uint64_t seed, HaUs now_us)
{
	assert(gap_us > 0 && hold_us >= 0);
	memset(queue, 0, sizeof(*queue));
	queue->gap_us = gap_us;
	queue->spaced_us = now_us;
	queue->hold_us = hold_us;
	ha_prng_seed(&queue->prng, seed);
	queue->events_last = ha_prng_below(&queue->prng, 2) == 1;
}

HaUs
ha_queue_next_us(const HaQueue *queue)
{
	HaUs spaced_us = queue->spaced_us + queue->gap_us;

	return spaced_us > queue->pause_us ? spaced_us : queue->pause_us;
}

HaUs
ha_queue_wait_us(const HaQueue *queue, HaUs now_us)
{
	HaUs next_us = ha_queue_next_us(queue);

	return next_us > now_us ? next_us - now_us : 0;
}

HaUs
ha_queue_claim_wait_us(HaUs next_us, HaUs now_us)
{
	HaUs claim_us = next_us - AHEAD_US;

	return claim_us > now_us ? claim_us - now_us : 0;
}

HaQueueLoad
ha_queue_choose(HaQueue *queue, bool events, bool alerts)
{
	bool again = queue->plain && (queue->events_last ? events : alerts);

	if (!events && !alerts)
		return HA_QUEUE_NOTHING;
	if (!again)
		queue->events_last = events && !(alerts && queue->events_last);
	return queue->events_last ? HA_QUEUE_EVENTS : HA_QUEUE_ALERTS;
}

void
ha_queue_sent(HaQueue *queue, HaUs now_us)
{
	queue->under_way = true;
	ha_queue_keep_distance(queue, now_us);
}

void
ha_queue_set_gap(HaQueue *queue, HaUs gap_us)
{
	assert(gap_us > 0);
	queue->gap_us = gap_us;
}

void
ha_queue_keep_distance(HaQueue *queue, HaUs now_us)
{
	queue->spaced_us = now_us;
}

void
ha_queue_changed(HaQueue *queue)
{
	if (queue->state == HA_QUEUE_HELD)
		return;
	queue->failures = 0;
	queue->pause_us = 0;
}

/* Doubles with each failure between first and most, and varies randomly by half. */
static HaUs
back_off(HaQueue *queue, int64_t first_s, int64_t most_s)
{
	int64_t base_s = first_s;

	for (uint32_t i = 1; i < queue->failures && base_s < most_s; i++)
		base_s *= 2;
	if (base_s > most_s)
		base_s = most_s;
	return base_s * SECOND_US / 2 + (HaUs) ha_prng_below(&queue->prng, (uint32_t) (base_s * SECOND_US));
}

static HaUs
pause_after(HaQueue *queue, HaVerdict verdict, int64_t retry_after_s)
{
	HaUs asked_us = (retry_after_s < ASKED_MAX_S ? retry_after_s : ASKED_MAX_S) * SECOND_US;
	HaUs us = 0;

	if (verdict == HA_VERDICT_RETRY)
		us = back_off(queue, RETRY_FIRST_S, RETRY_MAX_S);
	else if (verdict == HA_VERDICT_THROTTLE)
		us = queue->hold_us > 0 ? queue->hold_us : back_off(queue, THROTTLE_FIRST_S, RETRY_MAX_S);
	else if (verdict == HA_VERDICT_BROKEN)
		us = back_off(queue, BROKEN_FIRST_S, BROKEN_MAX_S);
	return us > asked_us ? us : asked_us;
}

static HaQueueState
state_after(HaVerdict verdict)
{
	switch (verdict)
	{
		case HA_VERDICT_THROTTLE:
			return HA_QUEUE_HELD;
		case HA_VERDICT_BROKEN:
			return HA_QUEUE_BROKEN;
		default:
			return HA_QUEUE_FAILING;
	}
}

bool
ha_queue_result(HaQueue *queue, HaVerdict verdict, int64_t retry_after_s, HaUs now_us)
{
	bool tell = false;
	HaUs pause_us;

	assert(retry_after_s >= 0);
	queue->under_way = false;
	if (verdict == HA_VERDICT_PLAIN && queue->plain)
		verdict = HA_VERDICT_BROKEN;
	queue->plain = verdict == HA_VERDICT_PLAIN;
	if (verdict == HA_VERDICT_DELIVERED)
	{
		tell = queue->told;
		queue->told = false;
		if (queue->state != HA_QUEUE_HELD)
			queue->pause_us = 0; /* the reason for the pause has ended */
		queue->failures = 0;
		queue->failing_since_us = 0;
		queue->state = HA_QUEUE_WORKING;
	}
	else if (verdict != HA_VERDICT_PLAIN)
	{
		queue->failures++;
		if (queue->failing_since_us == 0)
			queue->failing_since_us = now_us > 0 ? now_us : 1;
		queue->state = state_after(verdict);
		tell = !queue->told && (verdict == HA_VERDICT_BROKEN || queue->failures >= TELL_AFTER);
		queue->told |= tell;
	}
	ha_queue_keep_distance(queue, now_us);
	pause_us = pause_after(queue, verdict, retry_after_s);
	if (pause_us > 0 && now_us + pause_us > queue->pause_us)
		queue->pause_us = now_us + pause_us;
	return tell;
}

bool
ha_queue_gave_up(const HaQueue *queue, HaUs fallback_us, HaUs now_us)
{
	bool rests = queue->under_way || ha_queue_next_us(queue) > now_us;

	return queue->failing_since_us != 0 && now_us - queue->failing_since_us >= fallback_us && rests;
}

const char *
ha_queue_state_name(HaQueueState state)
{
	static const char *const name[] = {
		[HA_QUEUE_WORKING] = "working",
		[HA_QUEUE_FAILING] = "failing",
		[HA_QUEUE_HELD] = "held",
		[HA_QUEUE_BROKEN] = "broken",
	};

	return name[state];
}
