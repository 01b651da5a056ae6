/*
 * sender.c: see sender.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/sender.h"

#include "common/clock.h"
#include "fence/server/shmem.h"
#include "notify/server/shmem.h"
#include "runtime/server/intervals.h"
#include "notify/server/notifier.h"
#include "notify/server/sender_send.h"
#include "fence/server/gate.h"
#include "runtime/server/shmem.h"
#include "runtime/server/workers.h"

#define US_PER_S INT64CONST(1000000)
#define REST_MS 5000
#define LAST_WORDS_US (11000 * HA_US_PER_MS) /* less than two gaps of a narrow robot */

/*
 * A heartbeat is sent only while rules are evaluated (at least once since the last heartbeat, and within some seconds)
 * and critical notifications do not wait for long.
 */
#define ROUND_AGE_MIN_US ((HaUs) 15 * 1000 * HA_US_PER_MS)
#define WAITING_AGE_US (INT64CONST(300) * US_PER_S)

/* A message is given back when its channel must wait for longer than this. */
#define OUTGOING_WAIT_MAX_US ((HaUs) 15 * 1000 * HA_US_PER_MS)

static bool reload = true;
static HaOutboxSilences silences;

/* Gives back what the previous sender was sending: the result is unknown. */
static void
give_back(HaOutgoing *outgoing)
{
	uint32 expected = HA_OUTGOING_TAKEN;

	if (pg_atomic_read_u32(&outgoing->state) != HA_OUTGOING_TAKEN)
		return;
	outgoing->verdict = HA_VERDICT_RETRY;
	outgoing->told = HA_NOTIFICATIONS_MAX;
	strlcpy(outgoing->answer, "the sending process exited before the receiver answered", sizeof(outgoing->answer));
	pg_write_barrier();
	(void) pg_atomic_compare_exchange_u32(&outgoing->state, &expected, HA_OUTGOING_DONE);
}

void
ha_sender_start(uint64_t seed)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
		give_back(&ha_notify_shmem->outgoing[i]);
	give_back(&ha_notify_shmem->test);
	ha_notifier_start();
	ha_sender_channels_start(seed);
}

void
ha_sender_stop(void)
{
	ha_notifier_stop();
}

int
ha_sender_fd(void)
{
	return ha_notifier_fd();
}

void
ha_sender_reload(void)
{
	reload = true;
}

/* ---- What is next for a channel ---- */

/* The events of channels that fail go to their fallback. They get what is left to say when they work again. */
static void
cover_others(HaSenderChannel *channel)
{
	StaticAssertStmt(HA_OUTBOX_COVERS_MAX >= HA_CHANNELS_MAX, "one channel can be the fallback of all");
	channel->outbox.cover_count = 0;
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaSenderChannel *other = &ha_sender_channel[i];

		other->outbox.silences = &silences;
		if (other != channel && other->used && other->view.events && other->view.gave_up &&
			strcmp(other->view.fallback, channel->view.name) == 0)
			channel->outbox.cover[channel->outbox.cover_count++] = (HaOutboxCover){&other->outbox, other->view.name,
																				   other->view.severity};
	}
}

/*
 * The message of the alerts worker that is ready for this channel; NULL = none. It was claimed a moment ago, but this
 * machine may have stood still since, and another leader have sent its end: so the lease is looked at now.
 */
static HaOutgoing *
ready_outgoing(const HaSenderChannel *channel)
{
	HaGateView view;

	if (ha_preflight_member && ha_gate_look(&view) != HA_GATE_OPEN)
		return NULL;
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaOutgoing *outgoing = &ha_notify_shmem->outgoing[i];

		if (pg_atomic_read_u32(&outgoing->state) != HA_OUTGOING_READY)
			continue;
		pg_read_barrier();
		if (strcmp(outgoing->channel, channel->view.name) == 0)
			return outgoing;
	}
	return NULL;
}

/* See ROUND_AGE_MIN_US: a heartbeat must stop when alerts don't work. */
static void
next_heartbeat(HaSenderChannel *channel, const HaSenderTurn *turn)
{
	uint64 round_us = pg_atomic_read_u64(&ha_notify_shmem->alerts_round_us);
	uint64 waiting_us = pg_atomic_read_u64(&ha_notify_shmem->alerts_waiting_us);
	HaUs interval_us = (HaUs) channel->heartbeat_s * 1000 * HA_US_PER_MS;

	if (channel->heartbeat_s == 0 || round_us == 0 ||
		turn->now.boot_us - (HaUs) round_us > Max(interval_us, ROUND_AGE_MIN_US) ||
		(waiting_us != 0 && turn->wall_us - (int64) waiting_us > WAITING_AGE_US))
		return;
	if (channel->heartbeat_us != 0 && turn->now.mono_us - channel->heartbeat_us < interval_us)
		return;
	channel->heartbeat_us = turn->now.mono_us;
	ha_sender_send(channel, HA_NOTIFIER_HEARTBEAT, turn);
}

static void
next_work(HaSenderChannel *channel, HaSenderTurn *turn)
{
	HaOutgoing *outgoing = ready_outgoing(channel);

	channel->tested = false;
	cover_others(channel);
	switch (ha_queue_choose(&channel->queue, ha_sender_take_events(channel, turn), outgoing != NULL))
	{
		case HA_QUEUE_EVENTS:
			ha_sender_send(channel, HA_NOTIFIER_EVENTS, turn);
			break;
		case HA_QUEUE_ALERTS:
			ha_sender_send_alerts(channel, outgoing, turn);
			break;
		case HA_QUEUE_NOTHING:
			next_heartbeat(channel, turn);
			break;
	}
}

/* Sends an operator's test. It keeps the gap to the last request, but is not delayed by failures. */
static bool
next_test(HaSenderChannel *channel, HaUs queue_wait_us, const HaSenderTurn *turn)
{
	HaOutgoing *test = &ha_notify_shmem->test;
	char reason[HA_OUTGOING_ANSWER_SIZE];

	if (pg_atomic_read_u32(&test->state) != HA_OUTGOING_READY)
		return false;
	pg_read_barrier();
	if (strcmp(test->channel, channel->view.name) != 0 ||
		(queue_wait_us > 0 && channel->queue.state == HA_QUEUE_WORKING))
		return false;
	channel->outgoing = test;
	channel->number = test->number;
	pg_atomic_write_u32(&test->state, HA_OUTGOING_TAKEN);
	if (queue_wait_us > 0 && channel->queue.state == HA_QUEUE_HELD)
	{
		snprintf(reason, sizeof(reason), "the receiver's rate limit is reached: try again in " INT64_FORMAT " s",
				 (int64) (queue_wait_us / US_PER_S) + 1);
		ha_sender_answer(test, channel->number, HA_VERDICT_THROTTLE, 1, reason);
		ha_sender_wake_asker();
		return false;
	}
	channel->tested = true;
	ha_sender_send(channel, HA_NOTIFIER_TEST, turn);
	return true;
}

/* Sends the channel's next message when it is due. */
static void
serve(HaSenderChannel *channel, HaSenderTurn *turn)
{
	HaUs queue_wait_us;

	if (channel->work != HA_NOTIFIER_NOTHING || !channel->view.usable || !ha_notifier_ready())
		return;
	queue_wait_us = ha_queue_wait_us(&channel->queue, turn->now.mono_us);
	if (channel->tested && queue_wait_us == 0) /* tests get every other turn */
		next_work(channel, turn);
	if (channel->work == HA_NOTIFIER_NOTHING && !next_test(channel, queue_wait_us, turn) && queue_wait_us == 0)
		next_work(channel, turn);
	queue_wait_us = ha_queue_wait_us(&channel->queue, turn->now.mono_us);
	if (queue_wait_us > 0)
		turn->wait_us = Min(turn->wait_us, queue_wait_us);
}

/* ---- The helper ---- */

/* The helper has ended: it is unknown whether receivers got the messages, so they are sent again. */
static void
conclude_unanswered(const HaSenderTurn *turn)
{
	static HaNotifierAnswer answer = {.verdict = HA_VERDICT_RETRY, .told = HA_NOTIFICATIONS_MAX};

	strlcpy(answer.reason, "the sending process exited before the receiver answered", sizeof(answer.reason));
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (ha_sender_channel[i].work != HA_NOTIFIER_NOTHING)
			ha_sender_conclude(&ha_sender_channel[i], &answer, turn);
	}
}

static void
serve_helper(const HaSenderTurn *turn)
{
	static HaNotifierAnswer answer;

	while (ha_notifier_answer(&answer))
	{
		if (ha_sender_channels_take(&answer, turn->now))
			continue;
		for (int i = 0; i < HA_CHANNELS_MAX; i++)
		{
			HaSenderChannel *channel = &ha_sender_channel[i];

			if (channel->work != HA_NOTIFIER_NOTHING && channel->request == answer.number)
				ha_sender_conclude(channel, &answer, turn);
		}
	}
	if (ha_notifier_serve(turn->now))
	{
		conclude_unanswered(turn);
		reload = true;
	}
}

/* ---- All channels ---- */

static int64 last_test = 0;

/* A test usually follows an edit of the channel's file, so the files are read again first. */
static bool
test_is_new(void)
{
	HaOutgoing *test = &ha_notify_shmem->test;
	int64 before = last_test;

	if (pg_atomic_read_u32(&test->state) != HA_OUTGOING_READY)
		return false;
	pg_read_barrier();
	last_test = test->number;
	return last_test != before;
}

/* Answers a test of a channel that does not exist, or whose file has an error. */
static void
refuse_test(void)
{
	HaOutgoing *test = &ha_notify_shmem->test;
	const char *why = "this node has no such channel: see haops.alert_channel";

	if (pg_atomic_read_u32(&test->state) != HA_OUTGOING_READY || test->number != last_test ||
		(!ha_sender_channels_known() && ha_notifier_trouble() == NULL))
		return;
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (!ha_sender_channel[i].used || strcmp(ha_sender_channel[i].view.name, test->channel) != 0)
			continue;
		if (ha_sender_channel[i].view.usable)
			return;
		why = ha_sender_channel[i].view.answer;
	}
	if (ha_notifier_trouble() != NULL)
		why = ha_notifier_trouble();
	pg_atomic_write_u32(&test->state, HA_OUTGOING_TAKEN);
	ha_sender_answer(test, test->number, HA_VERDICT_BROKEN, 1, why);
	ha_sender_wake_asker();
}

/*
 * Gives back messages whose channel was dropped or must wait for long: they are claimed again, perhaps for the
 * fallback.
 */
static void
give_back_late(HaNow now)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaOutgoing *outgoing = &ha_notify_shmem->outgoing[i];
		bool waits = false;

		if (pg_atomic_read_u32(&outgoing->state) != HA_OUTGOING_READY)
			continue;
		pg_read_barrier();
		for (int j = 0; j < HA_CHANNELS_MAX; j++)
		{
			const HaSenderChannel *channel = &ha_sender_channel[j];

			waits |= channel->used && channel->view.usable && strcmp(channel->view.name, outgoing->channel) == 0 &&
				ha_queue_wait_us(&channel->queue, now.mono_us) <= OUTGOING_WAIT_MAX_US;
		}
		if (waits)
			continue;
		pg_atomic_write_u32(&outgoing->state, HA_OUTGOING_TAKEN);
		ha_sender_answer(outgoing, outgoing->number, HA_VERDICT_RETRY, 0,
						 "sending was postponed because the channel is not ready");
		ha_shmem_wake(&ha_shmem->alerts_proc);
	}
}

/*
 * A receiver's limit counts the messages of all members. So a member that is not the leader keeps a longer gap, and a
 * new leader waits for one gap when the limit is narrow: the previous leader may have just sent a message.
 * Who has led for long keeps the short gap until he has said that he is fenced: the limits have room for two more.
 */
static void
keep_distance(const HaStatus *status, HaNow now)
{
	static bool led = false;
	static HaUs began_us = 0;
	static HaUs last_words_us = 0;
	bool leads = status->gate.open && status->lease_left_us > 0;
	uint32_t others = status->has_config ? ha_set_count(ha_config_data(&status->config)) - 1 : 0;

	if (leads && !led)
		began_us = now.mono_us;
	if (led && !leads && now.mono_us - began_us >= ha_interval_us(HA_INTERVAL_STABLE_LEADER))
		last_words_us = now.mono_us + LAST_WORDS_US;
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaSenderChannel *channel = &ha_sender_channel[i];

		if (!channel->used || channel->queue.gap_us == 0)
			continue;
		ha_queue_set_gap(&channel->queue,
						 leads || now.mono_us < last_words_us ? ha_channel_gap_us(channel->view.type) :
																ha_channel_beside_us(channel->view.type, others));
		if (leads && !led && ha_channel_is_narrow(channel->view.type))
			ha_queue_keep_distance(&channel->queue, now.mono_us);
	}
	led = leads;
}

int
ha_sender_serve(const HaStatus *status, HaEventLog log, const char *cluster, HaNow now)
{
	static int64 began_us = 0;
	HaSenderTurn turn = {.status = status, .log = log, .cluster = cluster, .now = now};
	int wait_ms;

	turn.wall_us = ha_clock_wall_us();
	began_us = began_us != 0 ? began_us : turn.wall_us;
	turn.wait_us = (HaUs) REST_MS * HA_US_PER_MS;
	if (!ha_box_read(&ha_notify_shmem->silences_box, ha_notify_shmem->silences, &silences, sizeof(silences)))
		silences.unread_since_us = began_us;
	serve_helper(&turn);
	ha_sender_channels_look(now, test_is_new() || reload);
	reload = false;
	keep_distance(status, now);
	ha_sender_channels_publish(now);
	refuse_test();
	give_back_late(now);
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (ha_sender_channel[i].used)
			serve(&ha_sender_channel[i], &turn);
	}
	ha_sender_channels_publish(now);
	wait_ms = ha_notifier_wait_ms(now);
	if (wait_ms >= 0)
		turn.wait_us = Min(turn.wait_us, wait_ms * HA_US_PER_MS);
	return (int) ((turn.wait_us + HA_US_PER_MS - 1) / HA_US_PER_MS);
}
