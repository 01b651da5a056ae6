/*
 * engine.c: see engine.h.
 */
#include "member/engine/engine_parts.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/mac.h"

#define ASK_EVENTS_US (10 * 1000 * HA_US_PER_MS)

/* Longer than the others take to connect again. */
#define UNREACHED_US (3 * 1000 * HA_US_PER_MS)

/* ---- Opening and closing ---- */

/* A connection to a peer is up: what does it know that this member does not? */
static void
on_up(void *self, HaId id)
{
	ha_frames_ask_events(self, id);
}

static void
on_wrong_key(void *self, const char *member, const char *address)
{
	ha_engine_say(self, HA_EVENT(HA_EV_WRONG_KEY, member, address));
}

/* Connections that fail because somebody tampers with them are events. */
static void
on_log(void *self, HaSeverity severity, const char *text)
{
	HaEngine *engine = self;

	if (severity == HA_SEVERITY_CRITICAL)
		ha_engine_say(engine, HA_EVENT(HA_EV_PEER_FAULT, text));
	else if (engine->world.log != NULL)
		engine->world.log(engine->world.self, severity, text);
}

static bool
open_peers(HaEngine *engine, const HaEngineOptions *options, char *error, size_t error_size)
{
	const HaHard *hard = &engine->node.hard;
	const HaMember *self = ha_config_member(&hard->config, hard->id);
	const HaPeersHandlers handlers = {engine, ha_frames_take, on_up, on_log, on_wrong_key};
	HaPeersOptions peers = {
		.self = {.cluster = hard->cluster,
				 .system_id = hard->system_id,
				 .identity = {hard->id, hard->incarnation, hard->run},
				 .key = options->keys.key,
				 .also = options->keys.also},
		.has_own_key = options->has_own_key,
		.election_timeout_ms = options->times.election_timeout_ms,
		.heartbeat_interval_ms = options->times.heartbeat_interval_ms,
		.listen_port = options->listen_port,
		.listens_as_member = options->listen_host[0] == '\0',
	};

	memcpy(peers.listen_host, options->listen_host, sizeof(peers.listen_host));
	if (options->listen_host[0] == '\0')
	{
		if (self == NULL)
		{
			snprintf(error, error_size,
					 "the cluster configuration has no address for this member, and no listen "
					 "address was specified");
			return false;
		}
		memcpy(peers.listen_host, self->peer_host, sizeof(peers.listen_host));
		if (options->listen_port == 0)
			peers.listen_port = self->peer_port;
	}
	engine->peers = ha_peers_open(&peers, &handlers, error, error_size);
	ha_mac_wipe(&peers.self.key, sizeof(peers.self.key));
	if (engine->peers == NULL)
		return false;
	ha_peers_set_members(engine->peers, &hard->config);
	return true;
}

HaEngine *
ha_engine_open(const HaEngineOptions *options, const HaWorld *world, char *error, size_t error_size)
{
	HaEngine *engine = calloc(1, sizeof(*engine));
	uint64_t seed;

	assert(world->fatal != NULL);
	if (engine == NULL || !ha_mac_random(&seed, sizeof(seed)))
	{
		snprintf(error, error_size, "out of memory, or could not generate random numbers");
		free(engine);
		return NULL;
	}
	engine->store = options->store;
	engine->world = *world;
	memcpy(engine->software, options->software, sizeof(engine->software));
	engine->keyring = options->keys;
	engine->moved = options->moved;
	engine->relay.socket = options->has_relay ? options->relay_socket : -1;
	ha_node_start(&engine->node, &options->store->hard, options->times, ha_clock_now(), seed, &engine->effects);
	engine->is_witness = options->has_own_key;
	ha_gossip_start(&engine->gossip, engine->node.hard.id, engine->node.hard.run);
	engine->ask_us = ha_clock_now().boot_us + ASK_EVENTS_US;
	ha_effects_run(engine); /* the run is on the disk before anything is heard or said */
	if (!open_peers(engine, options, error, error_size))
	{
		free(engine);
		return NULL;
	}
	ha_bound_file_open(&engine->bound_file, options->state_directory, &engine->node.hard.incarnation);
	engine->node.bound = engine->bound_file.slot.bound;
	engine->node.left_early = engine->bound_file.slot.left_early;
	engine->node.synchronous_term = engine->bound_file.slot.synchronous_term;
	return engine;
}

void
ha_engine_close(HaEngine *engine)
{
	ha_peers_close(engine->peers);
	ha_keyring_wipe(&engine->keyring);
	if (ha_bound_file_close(&engine->bound_file))
		free(engine);
}

/* ---- Turns ---- */

void
ha_engine_facts(HaEngine *engine, const HaPg *pg)
{
	HaUs now_us = ha_clock_now().boot_us;
	HaPg facts = *pg;
	HaEvent event = {.kind = HA_EVENT_PG, .pg = &facts};

	if (ha_peers_reached_by(engine->peers) != 0 || ha_peers_reaches(engine->peers) == 0)
		engine->reached_us = now_us;
	facts.unreached |= now_us - engine->reached_us >= UNREACHED_US;
	ha_effects_step(engine, &event);
}

/* From time to time asks the next member for events that this one has missed. */
static void
serve_gossip(HaEngine *engine, HaUs now_us)
{
	if (now_us < engine->ask_us)
		return;
	engine->ask_us = now_us + ASK_EVENTS_US;
	for (HaId i = 1; i <= HA_ID_MAX; i++)
	{
		HaId id = (engine->ask_last + i - 1) % HA_ID_MAX + 1;

		if (!ha_set_has(ha_config_members(&engine->node.hard.config), id) || id == engine->node.hard.id)
			continue;
		engine->ask_last = id;
		ha_frames_ask_events(engine, id);
		return;
	}
}

static void
store_bound(HaEngine *engine)
{
	ha_bound_file_update(&engine->bound_file, &engine->node);
	if (engine->bound_file.error == engine->bound_error)
		return;
	engine->bound_error = engine->bound_file.error;
	if (engine->bound_error == 0)
		return;
	ha_engine_say(engine, HA_EVENT(HA_EV_BOUND_UNWRITTEN, HA_BOUND_FILE, strerror(engine->bound_error)));
}

void
ha_engine_serve(HaEngine *engine)
{
	HaEvent tick = {.kind = HA_EVENT_TICK};
	HaUs now_us;

	ha_peers_serve(engine->peers, ha_clock_now().boot_us);
	ha_frames_serve_relay(engine);
	now_us = ha_clock_now().boot_us;
	if (now_us >= engine->node.wake_us)
		ha_effects_step(engine, &tick);
	store_bound(engine);
	serve_gossip(engine, now_us);
}

int
ha_engine_fd(const HaEngine *engine)
{
	return ha_peers_fd(engine->peers);
}

HaUs
ha_engine_wake_us(const HaEngine *engine)
{
	HaUs wake_us = ha_peers_wake_us(engine->peers);

	if (engine->node.wake_us < wake_us)
		wake_us = engine->node.wake_us;
	if (ha_relay_link_wake_us(engine) < wake_us)
		wake_us = ha_relay_link_wake_us(engine);
	return engine->ask_us < wake_us ? engine->ask_us : wake_us;
}

void
ha_engine_drained(HaEngine *engine, uint64_t generation, HaLsn lsn)
{
	HaEvent event = {.kind = HA_EVENT_DRAINED, .generation = generation, .lsn = lsn};

	ha_effects_step(engine, &event);
}

void
ha_engine_resign(HaEngine *engine, HaResignReason reason)
{
	HaEvent event = {.kind = HA_EVENT_RESIGN, .reason = reason};

	ha_effects_step(engine, &event);
}

void
ha_engine_flush(HaEngine *engine, HaUs limit_us)
{
	ha_peers_flush(engine->peers, limit_us);
}

void
ha_engine_flush_bound(HaEngine *engine)
{
	ha_bound_file_flush(&engine->bound_file, &engine->node);
}

/* ---- Asking ---- */

void
ha_engine_request(HaEngine *engine, const HaRequest *request)
{
	ha_ask_request(engine, 0, request);
}

void
ha_engine_continue_transfer(HaEngine *engine, const HaRequest *request, HaAnswer refusal)
{
	ha_ask_decide(engine, request, refusal);
}

void
ha_engine_set_times(HaEngine *engine, HaTimes times)
{
	engine->node.times = times;
	ha_peers_set_times(engine->peers, times.election_timeout_ms, times.heartbeat_interval_ms);
}

/* ---- Looking ---- */

const HaNode *
ha_engine_node(const HaEngine *engine)
{
	return &engine->node;
}

void
ha_engine_status(const HaEngine *engine, HaStatus *status)
{
	ha_view_status(engine, status);
}

uint32_t
ha_engine_event_count(const HaEngine *engine)
{
	return engine->gossip.count;
}

const HaEventRecord *
ha_engine_event(const HaEngine *engine, uint32_t index)
{
	return index < engine->gossip.count ? &engine->gossip.record[index] : NULL;
}

void
ha_engine_restore(HaEngine *engine, const HaEventRecord *record)
{
	ha_frames_take_event(engine, record);
}

void
ha_engine_events(const HaEngine *engine, HaEventList *list)
{
	for (list->count = 0; list->count < ha_engine_event_count(engine) && list->count < HA_EVENTS_KEPT; list->count++)
		list->record[list->count] = *ha_engine_event(engine, list->count);
}
