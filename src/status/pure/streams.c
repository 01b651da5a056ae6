/*
 * streams.c: see streams.h.
 */
#include <stdio.h>
#include <string.h>

#include "status/pure/streams.h"

#define US_PER_S 1000000

static void
apply(HaStream *stream, const HaEventRecord *event)
{
	if (event->code == HA_EV_STANDBY_FORGOTTEN || event->code == HA_EV_STANDBY_RELEASED)
	{
		memset(stream, 0, sizeof(*stream));
		return;
	}
	stream->expected = true;
	stream->lost = event->severity != HA_SEVERITY_INFO;
	stream->cascaded = event->value != 0;
}

void
ha_streams_restore(HaStreams *streams, HaEventLog log, HaUs now_us, int64_t wall_us)
{
	for (const HaEventRecord *event = log.record; event < log.record + log.count; event++)
	{
		HaStream *stream = &streams->stream[event->member];

		if (event->member < HA_STREAM_UPSTREAM)
			continue;
		if (event->member != HA_STREAM_UPSTREAM)
			snprintf(stream->name, sizeof(stream->name), "%.*s", HA_STREAM_NAME_SIZE - 1, ha_event_arg(event, 1).text);
		apply(stream, event);
		stream->seen_us = stream->lost ? now_us - (wall_us - event->key.wall_us) : now_us;
	}
}

/* The standby of that name, or an unused entry; NULL = all are taken. */
static HaStream *
find_standby(HaStreams *streams, const char *name)
{
	HaStream *unused = NULL;

	for (HaId id = HA_ID_MAX; id > HA_STREAM_UPSTREAM; id--)
	{
		if (strcmp(streams->stream[id].name, name) == 0)
			return &streams->stream[id];
		if (streams->stream[id].name[0] == '\0')
			unused = &streams->stream[id];
	}
	return unused;
}

void
ha_streams_see_standby(HaStreams *streams, const char *name, int64_t lag_bytes, HaUs now_us, HaUs stale_us)
{
	char numbered[HA_STREAM_NAME_SIZE];
	HaStream *stream;
	int count = 1;

	snprintf(numbered, sizeof(numbered), "%s", name);
	while ((stream = find_standby(streams, numbered)) != NULL && stream->connected)
		snprintf(numbered, sizeof(numbered), "%.110s/%d", name, ++count);
	if (stream == NULL)
		return;
	if (stream->name[0] == '\0')
	{
		memcpy(stream->name, numbered, sizeof(numbered));
		stream->expect_us = count > 1 ? now_us + stale_us : now_us;
	}
	stream->connected = true;
	stream->seen_us = now_us;
	stream->lag_bytes = lag_bytes;
}

static HaEventCode
upstream_change(const HaStream *stream, bool overdue)
{
	if (stream->name[0] == '\0')
		return stream->lost ? HA_EV_UPSTREAM_UNNEEDED : HA_EV_UNKNOWN;
	if (stream->connected)
		return stream->lost ? HA_EV_UPSTREAM_BACK : HA_EV_UNKNOWN;
	return overdue && !stream->lost ? HA_EV_UPSTREAM_LOST : HA_EV_UNKNOWN;
}

static HaEventCode
standby_change(const HaStreams *streams, const HaStream *stream, bool overdue, HaUs now_us)
{
	bool demoted = streams->standby && !stream->cascaded;
	bool is_new = stream->expected ? stream->cascaded != streams->standby : now_us >= stream->expect_us;

	if (stream->connected && stream->lost)
		return HA_EV_STANDBY_BACK;
	if (stream->connected)
		return is_new ? HA_EV_STANDBY_SEEN : HA_EV_UNKNOWN;
	if (stream->lost)
		return demoted || now_us - stream->seen_us > HA_STREAM_FORGET_US ? HA_EV_STANDBY_FORGOTTEN : HA_EV_UNKNOWN;
	if (!stream->expected || !overdue)
		return HA_EV_UNKNOWN;
	return demoted ? HA_EV_STANDBY_RELEASED : HA_EV_STANDBY_LOST;
}

bool
ha_streams_event(HaStreams *streams, HaId id, HaUs now_us, HaUs timeout_us, HaEventRecord *event)
{
	HaStream *stream = &streams->stream[id];
	HaUs away_us = now_us - stream->seen_us;
	bool upstream = id == HA_STREAM_UPSTREAM;
	HaEventCode code = upstream ? upstream_change(stream, away_us >= timeout_us) :
								  standby_change(streams, stream, away_us >= timeout_us, now_us);

	if (!upstream && !stream->connected && !stream->expected)
		stream->name[0] = '\0';
	if (code == HA_EV_UNKNOWN)
		return false;
	*event = HA_EVENT(code, upstream ? streams->server : stream->name, upstream ? stream->name : streams->server,
					  HA_ARG_INT(away_us / US_PER_S));
	event->member = id;
	event->value = streams->standby;
	apply(stream, event);
	return true;
}

HaSet
ha_streams_lost(const HaStreams *streams)
{
	HaSet lost = 0;

	for (HaId id = HA_STREAM_UPSTREAM; id <= HA_ID_MAX; id++)
		lost |= streams->stream[id].lost ? ha_set_of(id) : 0;
	return lost;
}
