/*
 * sender_channels.c: see sender_channels.h.
 */
#include "runtime/server/compat.h"

#include "notify/server/sender_channels.h"

#include "common/clock.h"
#include "notify/server/shmem.h"
#include "runtime/server/intervals.h"
#include "notify/server/notifier.h"
#include "runtime/server/shmem.h"

#define LOOK_LIMIT_MS 10000
#define JUST_BEFORE_US (INT64CONST(10) * 1000 * 1000) /* events that a new channel still gets */

HaSenderChannel ha_sender_channel[HA_CHANNELS_MAX];

static uint64_t seed_of_channels;
static HaUs looked_us = 0;
static uint64 list_number = 0;				   /* of the request for the list of channels; 0 = it was answered */
static char left_out[HA_OUTGOING_ANSWER_SIZE]; /* says that there are too many channels; empty: there are not */

/* ---- One channel ---- */

static void
end_channel(HaSenderChannel *channel)
{
	if (channel->work == HA_NOTIFIER_ALERTS && pg_atomic_read_u32(&channel->outgoing->state) == HA_OUTGOING_TAKEN)
	{
		channel->outgoing->verdict = HA_VERDICT_RETRY;
		channel->outgoing->told = 0;
		strlcpy(channel->outgoing->answer, "the channel was removed", sizeof(channel->outgoing->answer));
		pg_atomic_write_u32(&channel->outgoing->state, HA_OUTGOING_DONE);
	}
	memset(channel, 0, sizeof(*channel));
}

static void
begin_channel(HaSenderChannel *channel, const HaNotifierChannel *file)
{
	memset(channel, 0, sizeof(*channel));
	strlcpy(channel->view.name, file->name, sizeof(channel->view.name));
	/* Until its file can be read: nothing that it may not want waits for it, and no end is dropped. */
	channel->view.severity = HA_SEVERITY_CRITICAL;
	channel->view.resolved = true;
	channel->used = true;
	ha_outbox_start(&channel->outbox);
	channel->outbox.since_us = Min(file->written_us, ha_clock_wall_us()) - JUST_BEFORE_US;
}

/* Takes over the channel's file. A channel of another type has another receiver: its queue begins anew. */
static void
fit_channel(HaSenderChannel *channel, const HaNotifierChannel *file, HaNow now)
{
	bool was_usable = channel->view.usable;

	channel->view.usable = file->usable;
	if (!channel->view.usable)
	{
		strlcpy(channel->view.answer, file->wrong, sizeof(channel->view.answer));
		return;
	}
	if (!was_usable)
		channel->view.answer[0] = '\0';
	if (channel->queue.gap_us == 0 || channel->view.type != file->type)
		ha_queue_start(&channel->queue, ha_channel_gap_us(file->type), ha_channel_hold_us(file->type),
					   ++seed_of_channels, now.mono_us);
	if (channel->file_version != 0 && channel->file_version != file->version)
		ha_queue_changed(&channel->queue);
	if (channel->file_version != 0 && (file->severity < channel->view.severity || file->events > channel->view.events))
		channel->outbox.since_us = ha_clock_wall_us(); /* it takes more from now on */
	channel->file_version = file->version;
	channel->view.type = file->type;
	channel->view.severity = file->severity;
	channel->view.events = file->events;
	channel->view.escalate_after_s = file->escalate_after_s;
	channel->view.resolved = file->resolved;
	channel->outbox.no_ends = !file->resolved;
	strlcpy(channel->view.fallback, file->fallback, sizeof(channel->view.fallback));
	channel->fallback_after_s = file->fallback_after_s;
	channel->heartbeat_s = file->heartbeat_s;
}

/* ---- All of them ---- */

void
ha_sender_channels_start(uint64_t seed)
{
	seed_of_channels = seed;
}

static HaSenderChannel *
channel_named(const char *name)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (ha_sender_channel[i].used && strcmp(ha_sender_channel[i].view.name, name) == 0)
			return &ha_sender_channel[i];
	}
	return NULL;
}

static HaSenderChannel *
free_channel(void)
{
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (!ha_sender_channel[i].used)
			return &ha_sender_channel[i];
	}
	return NULL;
}

static bool
is_listed(const HaNotifierAnswer *answer, const char *name)
{
	for (uint32 i = 0; i < answer->channel_count; i++)
	{
		if (strcmp(answer->channel[i].name, name) == 0)
			return true;
	}
	return false;
}

void
ha_sender_channels_look(HaNow now, bool at_once)
{
	static HaNotifierRequest request = {.work = HA_NOTIFIER_LIST};

	if (!at_once && looked_us != 0 && now.mono_us - looked_us < ha_interval_us(HA_INTERVAL_CHANNEL_SCAN))
		return;
	list_number = ha_notifier_ask(&request, LOOK_LIMIT_MS, now);
	looked_us = list_number != 0 ? now.mono_us : 0;
}

bool
ha_sender_channels_known(void)
{
	return looked_us != 0 && list_number == 0;
}

/* Channels stay as they are while the directory can't be read. This is logged once. */
static bool
is_readable(const HaNotifierAnswer *answer)
{
	static bool told = false;
	bool readable = answer->verdict == HA_VERDICT_DELIVERED;

	if (!readable && !told)
		ereport(WARNING,
				(errmsg("pg_haops: could not load the notification channels: %s", answer->reason),
				 errhint("See pg_haops.channel_directory.")));
	told = !readable;
	if (readable && answer->reason[0] != '\0' && left_out[0] == '\0')
		ereport(WARNING, errmsg("pg_haops: %s", answer->reason));
	strlcpy(left_out, readable ? answer->reason : "", sizeof(left_out));
	return readable;
}

bool
ha_sender_channels_take(const HaNotifierAnswer *answer, HaNow now)
{
	if (answer->number != list_number)
		return false;
	list_number = 0;
	if (!is_readable(answer))
		return true;
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		if (ha_sender_channel[i].used && !is_listed(answer, ha_sender_channel[i].view.name))
			end_channel(&ha_sender_channel[i]);
	}
	for (uint32 i = 0; i < answer->channel_count; i++)
	{
		HaSenderChannel *channel = channel_named(answer->channel[i].name);

		if (channel == NULL && (channel = free_channel()) != NULL)
			begin_channel(channel, &answer->channel[i]);
		if (channel != NULL)
			fit_channel(channel, &answer->channel[i], now);
	}
	return true;
}

static bool
lacks_fallback(const HaSenderChannel *channel)
{
	bool lacks = channel->view.fallback[0] != '\0';

	for (int i = 0; i < HA_CHANNELS_MAX; i++)
		lacks = lacks &&
			!(ha_sender_channel[i].used && strcmp(ha_sender_channel[i].view.name, channel->view.fallback) == 0);
	return lacks;
}

void
ha_sender_channels_publish(HaNow now)
{
	static HaChannelViews published;
	static HaChannelViews views;

	memset(&views, 0, sizeof(views));
	for (int i = 0; i < HA_CHANNELS_MAX; i++)
	{
		HaSenderChannel *channel = &ha_sender_channel[i];

		if (!channel->used)
			continue;
		channel->view.state = channel->queue.state;
		channel->view.failures = channel->queue.failures;
		channel->view.gave_up = channel->view.fallback[0] != '\0' &&
			(!channel->view.usable ||
			 ha_queue_gave_up(&channel->queue, (HaUs) channel->fallback_after_s * 1000 * HA_US_PER_MS, now.mono_us));
		channel->view.not_before_us = ha_queue_next_us(&channel->queue) + now.boot_us - now.mono_us;
		views.channel[views.count] = channel->view;
		if (channel->view.usable && channel->view.failures == 0 && left_out[0] != '\0')
			strlcpy(views.channel[views.count].answer, left_out, sizeof(channel->view.answer));
		else if (channel->view.usable && channel->view.failures == 0 && lacks_fallback(channel))
			snprintf(views.channel[views.count].answer, sizeof(channel->view.answer),
					 "fallback channel \"%s\" does not exist on this node", channel->view.fallback);
		views.count++;
	}
	for (uint32 i = 0; i < views.count && i < published.count; i++)
	{
		/* The two clocks are not read at the same time: ignore small differences. */
		if (llabs(views.channel[i].not_before_us - published.channel[i].not_before_us) < 1000)
			views.channel[i].not_before_us = published.channel[i].not_before_us;
	}
	if (memcmp(&views, &published, sizeof(views)) == 0 &&
		pg_atomic_read_u64(&ha_notify_shmem->channels_box.version) != 0)
		return;
	published = views;
	ha_box_write(&ha_notify_shmem->channels_box, ha_notify_shmem->channels, &views, sizeof(views));
}
