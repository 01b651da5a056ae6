/*
 * frames.c: what each frame from a peer or a program means; see engine_parts.h.
 */
#include <stdio.h>

#include "common/pure/foreign_message.h"
#include "member/engine/engine_parts.h"
#include "status/pure/event_decode.h"

/* Of a witness's message. Members with data were told themselves, and may know of a later move. */
static void
keep_addresses(HaEngine *engine, HaMessageBox *box)
{
	HaConfig kept;

	if (engine->moved.members == 0 || box->message.config == NULL)
		return;
	kept = box->config;
	if (ha_moved_keep(engine->moved, &engine->node.hard, &kept) && ha_config_valid(&kept) &&
		ha_seal_make(&engine->keyring.key, &kept))
		box->config = kept;
}

static bool
take_message(HaEngine *engine, HaLink link, const HaFrameHead *head, HaReader *body)
{
	HaEvent event = {.kind = HA_EVENT_MESSAGE, .message = &engine->box.message};

	ha_get_message(body, head, &engine->box);
	if (!ha_reader_done(body) || head->from.id == 0)
		return false;
	if (ha_peers_is_witness(engine->peers, link))
	{
		if (ha_distrust_message(engine, &engine->box.message))
			return true;
		keep_addresses(engine, &engine->box);
	}
	if (event.message->type == HA_MESSAGE_RESIGN)
		ha_relay_link_send(engine, event.message);
	ha_effects_step(engine, &event);
	return true;
}

void
ha_frames_serve_relay(HaEngine *engine)
{
	HaMessage *message = ha_relay_link_receive(engine);

	if (message != NULL && !ha_distrust_message(engine, message))
	{
		keep_addresses(engine, &engine->relay.received.box);
		ha_effects_step(engine, &(HaEvent){.kind = HA_EVENT_MESSAGE, .message = message});
	}
	if (!ha_relay_link_look_due(engine))
		return;
	ha_view_status(engine, &engine->relay.sent.status);
	ha_relay_packet_send(engine->relay.socket, &engine->relay.sent);
}

void
ha_frames_take_event(HaEngine *engine, const HaEventRecord *record)
{
	if (ha_gossip_add(&engine->gossip, record) && engine->world.event != NULL)
		engine->world.event(engine->world.self, record, false);
}

static bool
take_events(HaEngine *engine, HaLink link, const HaFrameHead *head, HaReader *body)
{
	ha_get_event_batch(body, &engine->batch);
	if (!ha_reader_done(body) || head->from.id == 0)
		return false;
	if (ha_peers_is_witness(engine->peers, link) && !engine->is_witness)
		ha_distrust_events(engine, &engine->batch);
	engine->gossip.catches_up = engine->batch.count == HA_EVENTS_PER_FRAME;
	for (uint32_t i = 0; i < engine->batch.count; i++)
	{
		ha_event_decode(&engine->batch.record[i]);
		ha_frames_take_event(engine, &engine->batch.record[i]);
	}
	engine->gossip.catches_up = false;
	return true;
}

static bool
answer_events(HaEngine *engine, HaLink link, HaReader *body)
{
	uint32_t from = 0;

	ha_get_event_keys(body, &engine->keys);
	if (!ha_reader_done(body))
		return false;
	do
	{
		HaWriter *writer = ha_peers_begin_link(engine->peers, link, HA_FRAME_EVENTS);

		if (writer == NULL)
			return true;
		from = ha_gossip_missing(&engine->gossip, &engine->keys, from, &engine->batch);
		ha_effects_put_events(engine, writer, &engine->batch, ha_peers_is_witness(engine->peers, link));
		if (!ha_peers_end(engine->peers))
			return true;
	} while (from != 0);
	return true;
}

static bool
answer_status(HaEngine *engine, HaLink link, const HaReader *body)
{
	HaWriter *writer;

	if (!ha_reader_done(body))
		return false;
	writer = ha_peers_begin_link(engine->peers, link, HA_FRAME_STATUS_R);
	if (writer != NULL)
	{
		ha_view_status(engine, &engine->status);
		ha_put_status(writer, &engine->status);
		(void) ha_peers_end(engine->peers);
	}
	return true;
}

static bool
take_request(HaEngine *engine, HaLink link, HaReader *body)
{
	HaRequest request;

	ha_get_request(body, &request);
	if (!ha_reader_done(body))
		return false;
	if (ha_peers_is_witness(engine->peers, link))
		ha_answer_give(engine, ha_answer_expect(engine, link, &request), HA_ANSWER_DENIED, 0);
	else if (request.kind == HA_REQUEST_ADD_MEMBER && engine->keyring.two)
		ha_answer_give(engine, ha_answer_expect(engine, link, &request), HA_ANSWER_TWO_KEYS, 0);
	else
		ha_ask_request(engine, link, &request);
	return true;
}

/* One step of a change of the cluster's key (keyring.h). */
static bool
take_key(HaEngine *engine, HaLink link, const HaFrameHead *head, HaReader *body)
{
	HaKeyStep step = (HaKeyStep) ha_get_u8(body);
	const HaMember *behind = ha_config_member(&engine->node.hard.config,
											  ha_set_first(ha_peers_only_by_second_key(engine->peers)));
	char asker[HA_ASKER_SIZE];
	HaFault fault = {.text = ""};
	HaKey key;
	HaWriter *writer;

	ha_get_bytes(body, key.byte, sizeof(key.byte));
	ha_get_text(body, asker, sizeof(asker));
	if (!ha_reader_done(body) || head->from.id != 0 || step < HA_KEY_KEEP || step > HA_KEY_CLAIM)
		return false;
	if (ha_peers_is_witness(engine->peers, link))
		(void) ha_fault(&fault, NULL, "%s", ha_answer_text(HA_ANSWER_DENIED));
	else if (step == HA_KEY_FORGET && engine->keyring.begun && behind != NULL)
		(void) ha_fault(&fault, NULL, HA_KEY_NOT_CONNECTED " %s", behind->name);
	else if (engine->world.take_key(engine->world.self, step, &key, &engine->keyring, &fault))
	{
		engine->upstream_told = false; /* its orders name the role that belongs to the key */
		ha_peers_set_keys(engine->peers, &engine->keyring.key, &engine->keyring.also, link);
		if (step == HA_KEY_USE && engine->keyring.begun && ha_role_leads(engine->node.role))
			ha_engine_say(engine, HA_EVENT(HA_EV_ASK_KEY, asker, ha_peers_address(engine->peers, link)));
	}
	ha_key_wipe(&key);
	writer = ha_peers_begin_link(engine->peers, link, HA_FRAME_KEY_R);
	if (writer != NULL)
	{
		fault.text[HA_KEY_REFUSAL_SIZE - 1] = '\0';
		ha_put_text(writer, fault.text, HA_KEY_REFUSAL_SIZE);
		(void) ha_peers_end(engine->peers);
	}
	return true;
}

static bool
take_reply(HaEngine *engine, const HaFrameHead *head, HaReader *body)
{
	HaReply reply;

	ha_get_reply(body, &reply);
	if (!ha_reader_done(body) || head->from.id == 0)
		return false;
	ha_answer_pass(engine, &reply);
	return true;
}

bool
ha_frames_take(void *self, HaLink link, const HaFrameHead *head, HaReader *body)
{
	if (ha_peers_is_witness(((HaEngine *) self)->peers, link) && ha_distrust_frame(self, head))
		return true;
	switch ((HaFrameType) head->type)
	{
		case HA_FRAME_MESSAGE:
			return take_message(self, link, head, body);
		case HA_FRAME_STATUS:
			return answer_status(self, link, body);
		case HA_FRAME_EVENTS_ASK:
			return answer_events(self, link, body);
		case HA_FRAME_EVENTS:
			return take_events(self, link, head, body);
		case HA_FRAME_REQUEST:
			return take_request(self, link, body);
		case HA_FRAME_REQUEST_R:
			return take_reply(self, head, body);
		case HA_FRAME_KEY:
			return take_key(self, link, head, body);
		case HA_FRAME_HELLO:
		case HA_FRAME_HELLO_R:
		case HA_FRAME_STATUS_R:
		case HA_FRAME_KEY_R:
			break;
	}
	return false;
}

void
ha_frames_ask_events(HaEngine *engine, HaId id)
{
	HaWriter *writer = ha_peers_begin(engine->peers, id, HA_FRAME_EVENTS_ASK);

	if (writer == NULL)
		return;
	ha_gossip_keys(&engine->gossip, &engine->keys);
	ha_put_event_keys(writer, &engine->keys);
	(void) ha_peers_end(engine->peers);
}
