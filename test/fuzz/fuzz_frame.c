/*
 * fuzz_frame.c: any bytes as a frame. Nothing may crash; what is accepted must encode to the same bytes again, so
 * that one value has one encoding; nothing that was decoded may break the rules of its type.
 */
#include <stdlib.h>

#include "peer/key.h"
#include "peer/pure/event.h"
#include "peer/pure/frame.h"
#include "peer/pure/status.h"

extern int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static union
{
	HaMessageBox box;
	HaStatus status;
	HaEventBatch batch;
	HaEventKeys keys;
	HaRequest request;
	HaReply reply;
	HaHello hello;
	HaHelloReply hello_reply;
	struct
	{
		uint8_t step;
		uint8_t key[HA_KEY_SIZE];
		char asker[HA_ASKER_SIZE];
		char refusal[HA_KEY_REFUSAL_SIZE];
	} change; /* of the key: member/engine/frames.c */
} value;

/* Decodes the body by its type and encodes it again. False when it is bad; true with `again` written otherwise. */
static bool
turn_round(const HaFrameHead *head, HaReader *body, HaWriter *again)
{
	switch ((HaFrameType) head->type)
	{
		case HA_FRAME_HELLO:
			ha_get_hello(body, &value.hello);
			ha_put_hello(again, &value.hello);
			break;
		case HA_FRAME_HELLO_R:
			ha_get_hello_reply(body, &value.hello_reply);
			ha_put_hello_reply(again, &value.hello_reply);
			break;
		case HA_FRAME_MESSAGE:
			ha_get_message(body, head, &value.box);
			ha_put_message(again, &value.box.message);
			break;
		case HA_FRAME_STATUS_R:
			ha_get_status(body, &value.status);
			if (!body->bad)
				ha_put_status(again, &value.status);
			break;
		case HA_FRAME_EVENTS_ASK:
			ha_get_event_keys(body, &value.keys);
			ha_put_event_keys(again, &value.keys);
			break;
		case HA_FRAME_EVENTS:
			ha_get_event_batch(body, &value.batch);
			ha_put_event_batch(again, &value.batch);
			break;
		case HA_FRAME_REQUEST:
			ha_get_request(body, &value.request);
			ha_put_request(again, &value.request);
			break;
		case HA_FRAME_REQUEST_R:
			ha_get_reply(body, &value.reply);
			ha_put_reply(again, &value.reply);
			break;
		case HA_FRAME_KEY:
			value.change.step = ha_get_u8(body);
			ha_get_bytes(body, value.change.key, sizeof(value.change.key));
			ha_get_text(body, value.change.asker, sizeof(value.change.asker));
			ha_put_u8(again, value.change.step);
			ha_put_bytes(again, value.change.key, sizeof(value.change.key));
			ha_put_text(again, value.change.asker, sizeof(value.change.asker));
			break;
		case HA_FRAME_KEY_R:
			ha_get_text(body, value.change.refusal, sizeof(value.change.refusal));
			ha_put_text(again, value.change.refusal, sizeof(value.change.refusal));
			break;
		case HA_FRAME_STATUS:
			break;
	}
	return ha_reader_done(body);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t bytes[HA_FRAME_MAX];
	HaWriter again = ha_writer(bytes, sizeof(bytes));
	HaFrameHead head;
	HaReader body;
	size_t length;

	if (ha_frame_length(data, size, HA_FRAME_MAX, &length) != HA_FRAME_OK)
		return 0;
	if (ha_frame_open(data, size, &head, &body) != HA_FRAME_OK)
		return 0;
	if (length != size || head.from.id > HA_ID_MAX || head.to > HA_ID_MAX)
		abort();
	ha_frame_begin(&again, &head);
	if (!turn_round(&head, &body, &again))
		return 0;
	if (again.bad || ha_frame_end(&again) != size)
		abort();
	if (memcmp(bytes, data, size) != 0)
		abort();
	return 0;
}
