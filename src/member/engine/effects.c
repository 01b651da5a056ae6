/*
 * effects.c: the one place where decisions reach the world, in the one order that consensus/pure/effects.h gives: close
 * the lease, persist, send, act. Each step's effects are carried out to their end before the next step begins.
 */
#include "member/engine/engine_parts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"

#define TELL_AGAIN_US (600 * 1000 * HA_US_PER_MS)

static HaSet
without_connection(const HaEngine *engine)
{
	return ha_config_members(&engine->node.hard.config) &
		~(ha_set_of(engine->node.hard.id) | ha_peers_reaches(engine->peers) | ha_peers_reached_by(engine->peers) |
		  ha_relay_link_reaches(engine));
}

/* Never returns, whatever the world does: what is not durable must not be spoken of (R4). */
static _Noreturn void
give_up(HaEngine *engine, HaStoreError error)
{
	char text[HA_EVENT_TEXT_SIZE];

	snprintf(text, sizeof(text), "could not save the member state: %s%s%s", ha_store_text(error),
			 error == HA_STORE_FAILED ? ": " : "", error == HA_STORE_FAILED ? strerror(errno) : "");
	if (engine->world.close_lease != NULL)
		engine->world.close_lease(engine->world.self);
	engine->world.fatal(engine->world.self, text);
	abort();
}

static void
send_messages(HaEngine *engine)
{
	for (uint32_t i = 0; engine->peers != NULL && i < engine->effects.send_count; i++)
	{
		HaSend *send = &engine->effects.send[i];
		HaId to;

		send->message.unreachable = without_connection(engine);
		if (send->to & ha_config_arbiter(&engine->node.hard.config))
			ha_relay_link_send(engine, &send->message);
		for (HaSet rest = send->to; (to = ha_set_first(rest)) != 0; rest &= rest - 1)
		{
			HaWriter *writer = ha_peers_begin(engine->peers, to, HA_FRAME_MESSAGE);

			if (writer == NULL)
				continue;
			send->message.to = to;
			ha_put_message(writer, &send->message);
			if (writer->bad && engine->world.log != NULL)
				engine->world.log(engine->world.self, HA_SEVERITY_WARNING,
								  "internal error: an invalid message to another member was not sent");
			(void) ha_peers_end(engine->peers);
		}
	}
}

void
ha_effects_put_events(const HaEngine *engine, HaWriter *writer, HaEventBatch *batch, bool to_witness)
{
	batch->sealed = engine->is_witness || to_witness;
	for (uint32_t i = 0; to_witness && !engine->is_witness && i < batch->count; i++)
		(void) ha_seal_event(&engine->keyring.key, &batch->record[i]);
	ha_put_event_batch(writer, batch);
}

void
ha_effects_event(HaEngine *engine, HaEventRecord *record)
{
	const HaConfig *config = &engine->node.hard.config;
	HaId to;

	ha_gossip_own(&engine->gossip, record, ha_clock_wall_us());
	if (engine->world.event != NULL)
		engine->world.event(engine->world.self, record, true);
	if (engine->peers == NULL || engine->is_witness)
		return;
	engine->own.count = 1;
	engine->own.record[0] = *record;
	for (HaSet rest = ha_config_members(config); (to = ha_set_first(rest)) != 0; rest &= rest - 1)
	{
		HaWriter *writer = ha_peers_begin(engine->peers, to, HA_FRAME_EVENTS);

		if (writer == NULL)
			continue;
		ha_effects_put_events(engine, writer, &engine->own, !ha_set_has(ha_config_data(config), to));
		(void) ha_peers_end(engine->peers);
	}
}

void
ha_engine_say(HaEngine *engine, HaEventRecord event)
{
	event.term = engine->node.hard.term;
	ha_effects_event(engine, &event);
}

void
ha_effects_trail(HaEngine *engine, const HaRequest *request)
{
	HaEventRecord event = ha_event_of_request(request, request->member.name);

	event.member = request->member.id;
	ha_engine_say(engine, event);
}

/* Another member can cause this note as often as it likes, and would push all other events out by it. */
static bool
is_repeated(HaEngine *engine, const HaEventRecord *record)
{
	HaUs *until_us = &engine->went_back_us[record->member];

	if (record->kind != HA_NOTE_WENT_BACK)
		return false;
	if (engine->node.now.boot_us < *until_us)
		return true;
	*until_us = engine->node.now.boot_us + TELL_AGAIN_US;
	return false;
}

static void
tell_notes(HaEngine *engine)
{
	for (uint32_t i = 0; i < engine->effects.note_count; i++)
	{
		const HaNote *note = &engine->effects.note[i];
		const HaMember *member = ha_config_member(&engine->node.hard.config, note->member);
		const char *removed = note->kind == HA_NOTE_MEMBER_DROPPED ? engine->last_name[note->member] : NULL;
		HaEventRecord record = ha_event_of_note(note, member != NULL ? member->name : removed);

		if (note->kind == HA_NOTE_ELECTED)
			engine->witness_term_us = engine->node.now.boot_us;
		if (is_repeated(engine, &record))
			continue;
		ha_effects_event(engine, &record);
	}
}

/* What the node declares rather than asks for: told when it has changed. */
static void
tell_declared(HaEngine *engine)
{
	const HaWorld *world = &engine->world;

	if (ha_version_compare(engine->members, engine->node.hard.config.version) != 0)
	{
		const HaConfig *config = &engine->node.hard.config;

		engine->members = config->version;
		for (uint32_t i = 0; i < config->member_count; i++)
			memcpy(engine->last_name[config->member[i].id], config->member[i].name, HA_NAME_SIZE);
		if (engine->peers != NULL)
			ha_peers_set_members(engine->peers, &engine->node.hard.config);
		if (world->members != NULL)
			world->members(world->self, &engine->node);
	}
	if (!engine->upstream_told || engine->upstream != engine->node.upstream)
	{
		engine->upstream_told = true;
		engine->upstream = engine->node.upstream;
		if (world->upstream != NULL)
			world->upstream(world->self, &engine->node, engine->upstream);
	}
}

static void
act(HaEngine *engine)
{
	const HaWorld *world = &engine->world;
	uint32_t acts = engine->effects.acts;

	if ((acts & HA_ACT_GATE) && world->publish_gate != NULL)
		world->publish_gate(world->self, &engine->node);
	tell_declared(engine);
	if ((acts & HA_ACT_PROMOTE) && world->promote != NULL)
		world->promote(world->self, &engine->node);
	if ((acts & HA_ACT_CHECKPOINT) && world->checkpoint != NULL)
		world->checkpoint(world->self, &engine->node);
	if ((acts & HA_ACT_REJOIN) && world->rejoin != NULL)
		world->rejoin(world->self, &engine->node, engine->effects.rejoin, engine->effects.rejoin_leader);
	if (acts & HA_ACT_REPLY)
		ha_answer_give(engine, engine->effects.request_number, engine->effects.answer, engine->effects.answer_id);
	tell_notes(engine);
}

/* What the leader has written anew gets its seal before it is stored or sent. */
static void
seal_config(HaEngine *engine)
{
	HaConfig *config = &engine->node.hard.config;

	if (config->leader != engine->node.hard.id || ha_version_compare(config->version, engine->sealed) == 0)
		return;
	if (!ha_seal_make(&engine->keyring.key, config))
		engine->world.fatal(engine->world.self, "could not compute an HMAC");
	engine->sealed = config->version;
}

void
ha_effects_run(HaEngine *engine)
{
	if (engine->effects.close_lease && engine->world.close_lease != NULL)
		engine->world.close_lease(engine->world.self);
	seal_config(engine);
	if (engine->effects.persist)
	{
		HaStoreError error = ha_store_save(engine->store, &engine->node.hard);

		if (error != HA_STORE_OK)
			give_up(engine, error);
	}
	if ((engine->effects.acts & HA_ACT_LEASE) && engine->world.publish_lease != NULL)
		engine->world.publish_lease(engine->world.self, &engine->node);
	send_messages(engine);
	act(engine);
}

void
ha_effects_step(HaEngine *engine, HaEvent *event)
{
	assert(!engine->stepping);
	engine->stepping = true;
	event->now = ha_clock_now();
	event->stopped = ha_peers_stopped(engine->peers);
	event->incompatible = ha_peers_incompatible(engine->peers);
	event->disconnected = without_connection(engine) & ~ha_relay_link_recently_reached(engine, event->now.boot_us);
	ha_step(&engine->node, event, &engine->effects);
	ha_effects_run(engine);
	engine->stepping = false;
}
