/*
 * notifier.c: see notifier.h.
 */
#include <string.h>

#include "notify/notifier.h"
#include "status/pure/event_decode.h"

/* Grows with each change of what follows: the program on disk may be newer than the server that runs. */
#define LAYOUT 2

/* Bits of an event. A new one needs no new layout: an older server does not set it. */
#define OVER 1
#define DRILLED 2
#define HAS_ROWS 4

/* ---- Requests ---- */

static void
put_event(HaWriter *writer, const HaClusterEvent *event)
{
	ha_put_u32(writer, event->kind);
	ha_put_u32(writer, event->severity);
	ha_put_bool(writer, event->mended);
	ha_put_id(writer, event->previous);
	ha_put_event(writer, event->record);
	ha_put_text(writer, event->name, sizeof(event->name));
	ha_put_bool(writer, event->stalls);
	ha_put_u8(writer,
			  (event->over ? OVER : 0) | (event->drilled ? DRILLED : 0) | (event->rows.code != 0 ? HAS_ROWS : 0));
	if (event->rows.code != 0)
		ha_put_event(writer, &event->rows);
	ha_put_u32(writer, event->unheard);
	ha_put_u32(writer, event->ended_count);
	for (const HaClusterTrouble *trouble = event->ended; trouble < event->ended + event->ended_count; trouble++)
	{
		ha_put_u32(writer, trouble->kind);
		ha_put_u32(writer, trouble->severity);
		ha_put_text(writer, trouble->name, sizeof(trouble->name));
		ha_put_i64(writer, trouble->since_us);
	}
}

static void
get_event(HaReader *reader, HaClusterEvent *event, HaEventRecord *record)
{
	uint8_t bits;

	event->kind = (HaClusterEventKind) ha_get_u32_max(reader, HA_CLUSTER_EVENT_COUNT - 1);
	event->severity = (HaSeverity) ha_get_u32_max(reader, HA_SEVERITY_CRITICAL);
	event->mended = ha_get_bool(reader);
	event->previous = ha_get_id(reader);
	event->record = record;
	ha_get_event(reader, record);
	ha_event_decode(record);
	ha_get_text(reader, event->name, sizeof(event->name));
	event->stalls = ha_get_bool(reader);
	bits = ha_get_u8(reader);
	reader->bad |= bits > (OVER | DRILLED | HAS_ROWS);
	event->rows = (HaEventRecord){0};
	if (bits & HAS_ROWS)
	{
		ha_get_event(reader, &event->rows);
		ha_event_decode(&event->rows);
	}
	event->over = (bits & OVER) != 0;
	event->drilled = (bits & DRILLED) != 0;
	event->unheard = ha_get_u32(reader);
	event->ended_count = ha_get_u32_max(reader, HA_CLUSTER_EVENT_ENDED_MAX);
	for (HaClusterTrouble *trouble = event->ended; trouble < event->ended + event->ended_count; trouble++)
	{
		trouble->kind = (HaClusterEventKind) ha_get_u32_max(reader, HA_CLUSTER_EVENT_COUNT - 1);
		trouble->severity = (HaSeverity) ha_get_u32_max(reader, HA_SEVERITY_CRITICAL);
		ha_get_text(reader, trouble->name, sizeof(trouble->name));
		trouble->since_us = ha_get_i64(reader);
	}
}

size_t
ha_notifier_put_request(void *data, size_t size, const HaNotifierRequest *request)
{
	HaWriter writer = ha_writer(data, size);

	ha_put_u32(&writer, LAYOUT);
	ha_put_u64(&writer, request->number);
	ha_put_u32(&writer, request->work);
	ha_put_text(&writer, request->directory, sizeof(request->directory));
	ha_put_text(&writer, request->channel, sizeof(request->channel));
	ha_put_bool(&writer, request->plain);
	ha_put_u32(&writer, request->language);
	ha_put_text(&writer, request->cluster, sizeof(request->cluster));
	ha_put_id(&writer, request->sender);
	ha_put_u32(&writer, (uint32_t) request->utc_offset_s);
	ha_put_bool(&writer, request->has_config);
	if (request->has_config)
		ha_put_config(&writer, &request->config);
	ha_put_u32(&writer, request->event_count);
	for (uint32_t i = 0; i < request->event_count; i++)
		put_event(&writer, &request->event[i]);
	ha_put_u32(&writer, (uint32_t) request->json_bytes);
	ha_put_bytes(&writer, request->json, request->json_bytes);

	/* A request without a page ends here. */
	if (request->page[0] != '\0')
		ha_put_text(&writer, request->page, sizeof(request->page));
	return writer.bad ? 0 : writer.used;
}

bool
ha_notifier_get_request(const void *data, size_t size, HaNotifierRequest *request)
{
	HaReader reader = ha_reader(data, size);

	memset(request, 0, sizeof(*request));
	if (ha_get_u32(&reader) != LAYOUT)
		return false;
	request->number = ha_get_u64(&reader);
	request->work = (HaNotifierWork) ha_get_u32_max(&reader, HA_NOTIFIER_HEARTBEAT);
	ha_get_text(&reader, request->directory, sizeof(request->directory));
	ha_get_text(&reader, request->channel, sizeof(request->channel));
	request->plain = ha_get_bool(&reader);
	request->language = (HaLanguage) ha_get_u32_max(&reader, HA_LANGUAGE_ZH);
	ha_get_text(&reader, request->cluster, sizeof(request->cluster));
	request->sender = ha_get_id(&reader);
	request->utc_offset_s = (int32_t) ha_get_u32(&reader);
	request->has_config = ha_get_bool(&reader);
	if (request->has_config)
		ha_get_config(&reader, &request->config);
	request->event_count = ha_get_u32_max(&reader, HA_NOTIFICATIONS_MAX);
	for (uint32_t i = 0; i < request->event_count; i++)
		get_event(&reader, &request->event[i], &request->record[i]);
	request->json_bytes = ha_get_u32_max(&reader, (uint32_t) (size - reader.used));
	request->json = (const char *) data + reader.used;
	if (reader.bad || request->json_bytes > size - reader.used)
		return false;
	reader.used += request->json_bytes;
	if (reader.used == size)
		return true;
	ha_get_text(&reader, request->page, sizeof(request->page));
	return ha_reader_done(&reader) && request->page[0] != '\0';
}

/* ---- Answers ---- */

static void
put_channel(HaWriter *writer, const HaNotifierChannel *channel)
{
	ha_put_text(writer, channel->name, sizeof(channel->name));
	ha_put_bool(writer, channel->usable);
	ha_put_text(writer, channel->wrong, sizeof(channel->wrong));
	ha_put_u64(writer, channel->version);
	ha_put_i64(writer, channel->written_us);
	ha_put_u32(writer, channel->type);
	ha_put_u32(writer, channel->severity);
	ha_put_bool(writer, channel->events);
	ha_put_bool(writer, channel->resolved);
	ha_put_text(writer, channel->fallback, sizeof(channel->fallback));
	ha_put_u32(writer, (uint32_t) channel->fallback_after_s);
	ha_put_u32(writer, (uint32_t) channel->heartbeat_s);
}

static void
get_channel(HaReader *reader, HaNotifierChannel *channel)
{
	ha_get_text(reader, channel->name, sizeof(channel->name));
	channel->usable = ha_get_bool(reader);
	ha_get_text(reader, channel->wrong, sizeof(channel->wrong));
	channel->version = ha_get_u64(reader);
	channel->written_us = ha_get_i64(reader);
	channel->type = (HaChannelType) ha_get_u32_max(reader, HA_CHANNEL_TYPE_COUNT - 1);
	channel->severity = (HaSeverity) ha_get_u32_max(reader, HA_SEVERITY_CRITICAL + 1);
	channel->events = ha_get_bool(reader);
	channel->resolved = ha_get_bool(reader);
	ha_get_text(reader, channel->fallback, sizeof(channel->fallback));
	channel->fallback_after_s = (int32_t) ha_get_u32_max(reader, INT32_MAX);
	channel->heartbeat_s = (int32_t) ha_get_u32_max(reader, INT32_MAX);
}

/* These come last, and only if they are used, because a server of release 1.3 may still be asking. */
static void
put_escalations(HaWriter *writer, const HaNotifierAnswer *answer)
{
	bool is_used = false;

	for (uint32_t i = 0; i < answer->channel_count; i++)
		is_used |= answer->channel[i].escalate_after_s > 0;
	for (uint32_t i = 0; is_used && i < answer->channel_count; i++)
		ha_put_u32(writer, (uint32_t) answer->channel[i].escalate_after_s);
}

size_t
ha_notifier_put_answer(void *data, size_t size, const HaNotifierAnswer *answer)
{
	HaWriter writer = ha_writer(data, size);

	ha_put_u32(&writer, LAYOUT);
	ha_put_u64(&writer, answer->number);
	ha_put_u32(&writer, answer->verdict);
	ha_put_u32(&writer, answer->told);
	ha_put_i64(&writer, answer->retry_after_s);
	ha_put_text(&writer, answer->reason, sizeof(answer->reason));
	ha_put_u32(&writer, answer->channel_count);
	for (uint32_t i = 0; i < answer->channel_count; i++)
		put_channel(&writer, &answer->channel[i]);
	put_escalations(&writer, answer);
	return writer.bad ? 0 : writer.used;
}

bool
ha_notifier_get_answer(const void *data, size_t size, HaNotifierAnswer *answer)
{
	HaReader reader = ha_reader(data, size);

	memset(answer, 0, sizeof(*answer));
	if (ha_get_u32(&reader) != LAYOUT)
		return false;
	answer->number = ha_get_u64(&reader);
	answer->verdict = (HaVerdict) ha_get_u32_max(&reader, HA_VERDICT_BROKEN);
	answer->told = ha_get_u32_max(&reader, HA_NOTIFICATIONS_MAX);
	answer->retry_after_s = ha_get_i64(&reader);
	ha_get_text(&reader, answer->reason, sizeof(answer->reason));
	answer->channel_count = ha_get_u32_max(&reader, HA_CHANNELS_MAX);
	for (uint32_t i = 0; i < answer->channel_count; i++)
		get_channel(&reader, &answer->channel[i]);
	if (!ha_reader_done(&reader))
	{
		for (uint32_t i = 0; i < answer->channel_count; i++)
			answer->channel[i].escalate_after_s = (int32_t) ha_get_u32_max(&reader, INT32_MAX);
	}
	return ha_reader_done(&reader) && answer->retry_after_s >= 0;
}
