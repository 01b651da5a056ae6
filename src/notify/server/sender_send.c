/*
 * sender_send.c: see sender_send.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/sender_send.h"

#include "notify/server/shmem.h"
#include "notify/webhook.h"
#include "pgtime.h"
#include "notify/server/guc_sender.h"
#include "notify/server/notifier.h"
#include "runtime/server/shmem.h"
#include "web/server/web.h"

#define US_PER_S INT64CONST(1000000)

#define EVENTS_ALONE 3 /* so many are sent one by one, more together */
#define MARKS_COUNT_US (3 * US_PER_S)

/* Time limits of a request: those of notify/webhook, and some time for a busy machine. */
#define LIMIT_MS (HA_WEBHOOK_TIMEOUT_MS + 5000)
#define MAIL_LIMIT_MS (HA_WEBHOOK_MAIL_TIMEOUT_MS + 5000)

static HaNotifierRequest request; /* static: it is large */

static int
utc_offset_s(int64_t wall_us)
{
	pg_time_t wall_s = (pg_time_t) (wall_us / US_PER_S);
	struct pg_tm *local = pg_localtime(&wall_s, log_timezone);

	return local != NULL ? (int) local->tm_gmtoff : 0;
}

/* ---- What came of it ---- */

void
ha_sender_answer(HaOutgoing *outgoing, int64 number, HaVerdict verdict, uint32 told, const char *reason)
{
	uint32 expected = HA_OUTGOING_TAKEN;

	if (outgoing->number != number)
		return;
	outgoing->verdict = verdict;
	outgoing->told = told;
	strlcpy(outgoing->answer, reason, sizeof(outgoing->answer));
	pg_write_barrier();
	(void) pg_atomic_compare_exchange_u32(&outgoing->state, &expected, HA_OUTGOING_DONE);
}

void
ha_sender_wake_asker(void)
{
	uint32 asker = pg_atomic_read_u32(&ha_notify_shmem->test_asker);

	if (asker != 0)
		ha_shmem_wake(&ha_notify_shmem->test_asker);
}

static void
mark_events(HaSenderChannel *channel, uint32 count, const HaSenderTurn *turn)
{
	channel->mark_count = count;
	channel->marked_us = turn->now.mono_us;
	for (uint32 i = 0; i < count; i++)
	{
		ha_outbox_done(&channel->outbox, &channel->record[i].key);
		channel->mark[i] = ha_cluster_event_mark(&channel->event[i], channel->view.name);
		(void) ha_shmem_say(channel->mark[i]);
	}
}

void
ha_sender_conclude(HaSenderChannel *channel, const HaNotifierAnswer *answer, const HaSenderTurn *turn)
{
	HaVerdict verdict = answer->verdict;
	bool again = verdict == HA_VERDICT_PLAIN && !channel->queue.plain;
	bool tell = ha_queue_result(&channel->queue, verdict, answer->retry_after_s, turn->now.mono_us);

	channel->view.tried_us = turn->wall_us;
	strlcpy(channel->view.answer, answer->reason, sizeof(channel->view.answer));
	if (tell)
		(void) ha_shmem_say(HA_EVENT(verdict == HA_VERDICT_DELIVERED ? HA_EV_CHANNEL_BACK : HA_EV_CHANNEL_FAILS,
									 channel->view.name, answer->reason));
	switch (channel->work)
	{
		case HA_NOTIFIER_EVENTS:
			if (verdict == HA_VERDICT_DELIVERED)
				mark_events(channel, Min(channel->event_count, answer->told), turn);
			break;
		case HA_NOTIFIER_ALERTS:
			if (again)
				pg_atomic_write_u32(&channel->outgoing->state, HA_OUTGOING_READY);
			else
				ha_sender_answer(channel->outgoing, channel->number, verdict, answer->told, answer->reason);
			ha_shmem_wake(&ha_shmem->alerts_proc);
			break;
		case HA_NOTIFIER_TEST:
			ha_sender_answer(channel->outgoing, channel->number, verdict, answer->told, answer->reason);
			ha_sender_wake_asker();
			break;
		default:
			break;
	}
	channel->work = HA_NOTIFIER_NOTHING;
}

/* ---- One attempt ---- */

/* Fills in the request. */
static void
fill_in(const HaSenderChannel *channel, HaNotifierWork work, const HaSenderTurn *turn)
{
	request.work = work;
	strlcpy(request.channel, channel->view.name, sizeof(request.channel));
	request.plain = channel->queue.plain;
	request.language = (HaLanguage) ha_guc_language;
	strlcpy(request.cluster, turn->cluster, sizeof(request.cluster));
	request.sender = turn->status->id;
	request.utc_offset_s = utc_offset_s(turn->wall_us);
	request.has_config = turn->status->has_config;
	request.config = turn->status->config;
	strlcpy(request.page, work == HA_NOTIFIER_ALERTS ? ha_web_page_address(turn->status) : "", sizeof(request.page));
	request.event_count = work == HA_NOTIFIER_EVENTS ? channel->event_count : 0;
	memcpy(request.event, channel->event, sizeof(HaClusterEvent) * request.event_count);
	request.json = work == HA_NOTIFIER_ALERTS ? channel->outgoing->json : NULL;
	request.json_bytes = work == HA_NOTIFIER_ALERTS ? channel->outgoing->length : 0;
}

void
ha_sender_send(HaSenderChannel *channel, HaNotifierWork work, const HaSenderTurn *turn)
{
	static const HaNotifierAnswer refused = {.verdict = HA_VERDICT_RETRY,
											 .reason = "could not pass the request to the sending process"};

	fill_in(channel, work, turn);
	channel->work = work;
	ha_queue_sent(&channel->queue, turn->now.mono_us);
	channel->request = ha_notifier_ask(&request, channel->view.type == HA_CHANNEL_MAIL ? MAIL_LIMIT_MS : LIMIT_MS,
									   turn->now);
	if (channel->request == 0)
		ha_sender_conclude(channel, &refused, turn);
}

/* What an event says depends on what the channel has been told. So in these copies each one that is taken is sent. */
bool
ha_sender_take_events(HaSenderChannel *channel, HaSenderTurn *turn)
{
	static HaEventRecord record[HA_EVENTS_KEPT + 2 * HA_SENDER_EVENTS_TOGETHER];
	static HaOutbox outbox;
	HaEventLog log = {turn->log.count, record, channel->view.name};
	HaSeverity least = channel->view.events ? channel->view.severity : HA_SEVERITY_CRITICAL + 1;
	HaUs wait_us = HA_US_NEVER;

	if (log.count > 0)
		memcpy(record, turn->log.record, log.count * sizeof(record[0]));
	for (uint32 i = 0; i < channel->mark_count && turn->now.mono_us - channel->marked_us < MARKS_COUNT_US; i++)
		record[log.count++] = channel->mark[i];
	outbox = channel->outbox;
	for (channel->event_count = 0; channel->event_count < HA_SENDER_EVENTS_TOGETHER; channel->event_count++)
	{
		HaClusterEvent *event = &channel->event[channel->event_count];

		if (!ha_outbox_next(&outbox, log, least, turn->status, turn->wall_us, event, &wait_us))
			break;
		channel->record[channel->event_count] = *event->record;
		event->record = &channel->record[channel->event_count];
		ha_outbox_done(&outbox, &event->record->key);
		record[log.count++] = ha_cluster_event_mark(event, channel->view.name);
	}
	turn->wait_us = Min(turn->wait_us, wait_us);
	if (channel->event_count <= EVENTS_ALONE)
		channel->event_count = Min(channel->event_count, 1);
	return channel->event_count > 0;
}

void
ha_sender_send_alerts(HaSenderChannel *channel, HaOutgoing *outgoing, const HaSenderTurn *turn)
{
	channel->outgoing = outgoing;
	channel->number = outgoing->number;
	pg_atomic_write_u32(&outgoing->state, HA_OUTGOING_TAKEN);
	ha_sender_send(channel, HA_NOTIFIER_ALERTS, turn);
}
