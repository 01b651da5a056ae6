/*
 * alerts_queue.c: notifications on their way: claims, requests, what the receiver does with them, answers; see
 * alerts.h.
 *
 * What claim() does is what haops_internal.alert_claim() has to do, in the same order.
 */
#include "test/sim/alerts.h"

#include <stddef.h>
#include <string.h>

#include "notify/channel.h"

#define FALLBACK_US (120 * ALERTS_S)
#define TIMEOUT_US (10 * ALERTS_S)

/* ---- The table of notifications ---- */

/* What was said, and of which nothing can come any more, is left out. */
static void
compact(AlertTable *table)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < table->notification_count; i++)
	{
		const AlertNotification *notification = &table->notification[i];
		bool needed = notification->state == ALERT_QUEUED || notification->state == ALERT_SENDING ||
			table->row[notification->alert].id == notification->id;

		for (uint32_t j = 0; j < table->notification_count && !needed; j++)
			needed = table->notification[j].id == notification->id && table->notification[j].state < ALERT_SENT;
		if (needed)
			table->notification[kept++] = *notification;
	}
	table->notification_count = kept;
}

/* Most of a table is empty. */
void
alerts_queue_copy(AlertTable *to, const AlertTable *from)
{
	memcpy(to, from, offsetof(AlertTable, notification) + from->notification_count * sizeof(from->notification[0]));
}

void
alerts_queue_add(AlertTable *table, const AlertNotification *notification)
{
	for (uint32_t i = 0; i < table->notification_count; i++)
	{
		if (table->notification[i].id == notification->id &&
			table->notification[i].transition == notification->transition)
			return;
	}
	if (table->notification_count >= 16)
		compact(table);
	if (table->notification_count < ALERTS_NOTIFICATIONS_MAX)
		table->notification[table->notification_count++] = *notification;
}

bool
alerts_queue_empty(const AlertWorld *w)
{
	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		if (w->table.notification[i].state == ALERT_QUEUED || w->table.notification[i].state == ALERT_SENDING)
			return false;
	}
	return true;
}

static void
answered(AlertWorld *w, uint64_t claim, bool taken)
{
	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		AlertNotification *notification = &w->table.notification[i];

		if (notification->claim == claim && notification->state == ALERT_SENDING)
			notification->state = taken ? ALERT_SENT : ALERT_QUEUED;
	}
}

void
alerts_queue_reclaim(AlertWorld *w)
{
	const AlertMember *m = &w->member[w->leader];

	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		AlertNotification *notification = &w->table.notification[i];
		bool under_way = false;

		for (uint32_t c = 0; c < ALERTS_WAYS; c++)
			under_way = under_way || (m->way[c].busy && m->way[c].claim == notification->claim);
		if (notification->state == ALERT_SENDING && !under_way)
			notification->state = ALERT_QUEUED;
	}
}

/* ---- Claims ---- */

/* Only the newest notifications of an alert are worth a message; they say too what nobody was told before. */
static void
merge(AlertWorld *w, AlertNotification *newest)
{
	bool untold = newest->kind == ALERT_FIRING || newest->kind == ALERT_LATE;
	bool told = false;

	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		AlertNotification *notification = &w->table.notification[i];

		if (notification->id != newest->id || notification == newest)
			continue;
		told = told || notification->state == ALERT_SENT;
		if (notification->state != ALERT_QUEUED)
			continue;
		untold = untold || notification->kind == ALERT_FIRING || notification->kind == ALERT_LATE;
		notification->state = ALERT_MERGED;
		w->counts.merged++;
	}
	if (untold && !told && newest->kind == ALERT_RESOLVED)
		newest->kind = ALERT_LATE;
	else if (untold && !told && newest->kind == ALERT_REPEAT)
		newest->kind = ALERT_FIRING;
}

/* False when newer notifications of its alert wait, or older ones are under way: their answer decides what this one
 * says. */
static bool
is_due(const AlertTable *table, const AlertNotification *notification)
{
	if (notification->state != ALERT_QUEUED)
		return false;
	for (uint32_t i = 0; i < table->notification_count; i++)
	{
		const AlertNotification *other = &table->notification[i];

		if (other->id != notification->id)
			continue;
		if (other->state == ALERT_QUEUED && other->transition > notification->transition)
			return false;
		if (other->state == ALERT_SENDING && !HA_MUTANT(NOTIFICATION_OVERTAKE))
			return false;
	}
	return true;
}

/* The most severe first: the alert's number. */
static void
claim(AlertWorld *w, uint32_t member, uint32_t c)
{
	AlertWay *way = &w->member[member].way[c];

	memset(way, 0, sizeof(*way));
	way->claim = ++w->claims;
	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		if (is_due(&w->table, &w->table.notification[i]))
			merge(w, &w->table.notification[i]);
	}
	for (uint32_t a = 0; a < ALERTS; a++)
	{
		for (uint32_t i = 0; i < w->table.notification_count && way->count < ALERTS_BATCH_MAX; i++)
		{
			AlertNotification *notification = &w->table.notification[i];

			if (notification->alert != a || !is_due(&w->table, notification))
				continue;
			notification->state = HA_MUTANT(CLAIM_IS_SENT) ? ALERT_SENT : ALERT_SENDING;
			notification->claim = way->claim;
			notification->era = w->failovers;
			way->notification[way->count++] = *notification;
		}
	}
	way->busy = way->ready = way->count > 0;
	if (way->busy)
		alerts_check_claim(w, member, c);
	w->counts.digests += way->count > 1;
}

/* ---- Requests ---- */

/* What becomes of it. */
static void
decide(AlertWorld *w, AlertWay *way, AlertWeather weather, bool plain)
{
	if (weather == ALERT_FLAKY)
		weather = (AlertWeather) ha_prng_below(&w->prng, ALERT_FLAKY);
	way->ready = false;
	way->retry_after_s = 0;
	way->arrives = weather == ALERT_WORKS || weather == ALERT_LOSES_ANSWERS || (weather == ALERT_NO_CARDS && plain);
	way->verdict = way->arrives ? HA_VERDICT_DELIVERED : HA_VERDICT_RETRY;
	way->arrives_us = w->now_us + 20000 + ha_prng_below(&w->prng, 300000);
	way->answered_us = way->arrives_us + 20000 + ha_prng_below(&w->prng, 300000);
	if (weather == ALERT_LOSES_ANSWERS)
	{
		way->verdict = HA_VERDICT_RETRY;
		way->answered_us = w->now_us + TIMEOUT_US;
		way->arrives_us = w->now_us + ha_prng_below(&w->prng, (uint32_t) TIMEOUT_US);
	}
	else if (weather == ALERT_THROTTLES)
	{
		way->verdict = HA_VERDICT_THROTTLE;
		way->retry_after_s = ha_prng_below(&w->prng, 2) * ha_prng_below(&w->prng, 60);
	}
	else if (weather == ALERT_REFUSES)
		way->verdict = HA_VERDICT_BROKEN;
	else if (weather == ALERT_NO_CARDS && !plain)
		way->verdict = HA_VERDICT_PLAIN;
}

static void
send(AlertWorld *w, uint32_t member, uint32_t c)
{
	AlertMember *m = &w->member[member];

	alerts_check_send(w, member, c);
	decide(w, &m->way[c], w->weather[c], m->queue[c].plain);
	ha_queue_sent(&m->queue[c], w->now_us);
	alerts_tell(w, "member %u, channel %u: sends claim %llu with %u notifications, the first transition %u of %016llx",
				member, c, (unsigned long long) m->way[c].claim, m->way[c].count, m->way[c].notification[0].transition,
				(unsigned long long) m->way[c].notification[0].id);
}

static void
arrive(AlertWorld *w, AlertWay *way)
{
	way->arrives = false;
	alerts_tell(w, "claim %llu is taken", (unsigned long long) way->claim);
	for (uint32_t i = 0; i < way->count && w->failed == NULL; i++)
		alerts_check_taken(w, &way->notification[i]);
}

static void
conclude(AlertWorld *w, uint32_t member, uint32_t c)
{
	AlertMember *m = &w->member[member];
	AlertWay *way = &m->way[c];
	bool again = way->verdict == HA_VERDICT_PLAIN && !m->queue[c].plain;

	alerts_check_answer(w, member, c, way->verdict, way->retry_after_s);
	(void) ha_queue_result(&m->queue[c], way->verdict, way->retry_after_s, w->now_us);
	way->ready = again;
	if (again)
		return;
	way->busy = false;
	if (member == w->leader)
		answered(w, way->claim, way->verdict == HA_VERDICT_DELIVERED);
}

/* An event of the cluster. */
static void
tell_event(AlertWorld *w, uint32_t member, uint32_t c)
{
	HaQueue *queue = &w->member[member].queue[c];
	AlertWay way = {0};

	alerts_tell(w, "member %u, channel %u: sends an event", member, c);
	alerts_check_send(w, member, c);
	decide(w, &way, w->weather[c], queue->plain);
	ha_queue_sent(queue, w->now_us);
	alerts_check_answer(w, member, c, way.verdict, way.retry_after_s);
	(void) ha_queue_result(queue, way.verdict, way.retry_after_s, w->now_us);
}

/* Alerts that the channel may be sent, claimed or not. */
static bool
alerts_wait(const AlertWorld *w, const AlertWay *way)
{
	for (uint32_t i = 0; i < w->table.notification_count; i++)
	{
		if (is_due(&w->table, &w->table.notification[i]))
			return true;
	}
	return way->busy;
}

/* The sender: the channel is free. */
static void
serve(AlertWorld *w, uint32_t member, uint32_t c)
{
	AlertMember *m = &w->member[member];
	bool leads = member == w->leader;
	bool event = c == 0 && (leads ? w->flooded && !w->calm : w->chatty && ha_prng_below(&w->prng, 4) == 0);
	HaQueueLoad load = ha_queue_choose(&m->queue[c], event, m->way[c].busy);
	bool again = m->queue[c].plain;

	if (leads && load != HA_QUEUE_NOTHING && !again)
		alerts_check_turn(w, c, load == HA_QUEUE_EVENTS, alerts_wait(w, &m->way[c]));
	if (load == HA_QUEUE_EVENTS)
		tell_event(w, member, c);
	else if (load == HA_QUEUE_ALERTS)
		send(w, member, c);
}

static void
turn_of(AlertWorld *w, uint32_t member, uint32_t c)
{
	AlertMember *m = &w->member[member];
	AlertWay *way = &m->way[c];
	bool mine = member == w->leader && (c == 0 || ha_queue_gave_up(&m->queue[0], FALLBACK_US, w->now_us));

	if (way->busy && way->arrives && w->now_us >= way->arrives_us)
		arrive(w, way);
	if (way->busy && !way->ready && w->failed == NULL && w->now_us >= way->answered_us)
		conclude(w, member, c);
	if ((!way->busy || way->ready) && w->failed == NULL && ha_queue_wait_us(&m->queue[c], w->now_us) == 0)
		serve(w, member, c);
	/* The worker that claims is another process: when the channel is free, the sender comes first. */
	if (mine && !way->busy && w->failed == NULL &&
		ha_queue_claim_wait_us(ha_queue_next_us(&m->queue[c]), w->now_us) == 0)
		claim(w, member, c);
}

void
alerts_queue_turn(AlertWorld *w)
{
	for (uint32_t member = 0; member < ALERTS_MEMBERS; member++)
	{
		uint32_t first = ha_prng_below(&w->prng, ALERTS_WAYS);

		for (uint32_t c = 0; c < ALERTS_WAYS && w->failed == NULL; c++)
			turn_of(w, member, (first + c) % ALERTS_WAYS);
	}
}

void
alerts_queue_roles(AlertWorld *w, bool begins)
{
	for (uint32_t member = 0; member < ALERTS_MEMBERS; member++)
	{
		for (uint32_t c = 0; c < ALERTS_WAYS; c++)
		{
			HaChannelType type = (HaChannelType) w->channel_type[c];
			HaQueue *queue = &w->member[member].queue[c];

			if (member != w->leader && !HA_MUTANT(ALL_SEND_LIKE_ONE))
				ha_queue_set_gap(queue, ha_channel_beside_us(type, ALERTS_MEMBERS - 1));
			else
				ha_queue_set_gap(queue, ha_channel_gap_us(type));
			if (member == w->leader && begins && ha_channel_is_narrow(type) && !HA_MUTANT(ALL_SEND_LIKE_ONE))
				ha_queue_keep_distance(queue, w->now_us);
			if (member != w->leader)
				continue;
			if (begins)
				w->member[member].passed[c] = 0;
			alerts_check_lead(w, c);
		}
	}
}

/* A request that is cut off has been taken, or not. */
void
alerts_queue_start(AlertWorld *w, uint32_t member)
{
	AlertMember *m = &w->member[member];

	alerts_tell(w, "member %u: its sender starts", member);
	for (uint32_t c = 0; c < ALERTS_WAYS; c++)
	{
		HaChannelType type = (HaChannelType) w->channel_type[c];

		if (m->way[c].busy && m->way[c].arrives && !m->way[c].ready && ha_prng_below(&w->prng, 2) == 0)
			arrive(w, &m->way[c]);
		if (m->way[c].busy && member == w->leader)
			answered(w, m->way[c].claim, false);
		m->way[c].busy = false;
		m->sends[c].held_until_us = 0;
		m->passed[c] = 0;
		ha_queue_start(&m->queue[c], ha_channel_gap_us(type), ha_channel_hold_us(type), ha_prng_next(&w->prng),
					   w->now_us);
	}
	alerts_queue_roles(w, false);
}
