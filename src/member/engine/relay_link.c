/*
 * relay_link.c: messages to and from the arbiter, and whether it can be used; see engine_parts.h.
 */
#include "member/engine/engine_parts.h"

#include <stdio.h>

#include "common/clock.h"

#define IDLE_LOOK_US (4500 * HA_US_PER_MS)
#define SILENT_US (5 * HA_SECOND_US) /* beyond an election timeout */
#define PACKETS_A_TURN 16

static const HaMember *
arbiter_of(const HaEngine *engine)
{
	return engine->relay.socket >= 0 ? ha_config_arbiter_member(&engine->node.hard.config) : NULL;
}

void
ha_relay_link_send(HaEngine *engine, const HaMessage *message)
{
	const HaMember *arbiter = arbiter_of(engine);
	HaRelayPacket *packet = &engine->relay.sent;

	if (arbiter == NULL)
		return;
	packet->kind = HA_RELAY_MESSAGE;
	packet->arbiter = arbiter->incarnation;
	packet->box.message = *message;
	packet->box.message.to = arbiter->id;
	ha_relay_packet_send(engine->relay.socket, packet);
}

HaMessage *
ha_relay_link_receive(HaEngine *engine)
{
	const HaMember *arbiter = arbiter_of(engine);
	HaRelayLink *link = &engine->relay;
	HaRelayPacket *packet = &link->received;

	for (int i = 0; i < PACKETS_A_TURN && link->socket >= 0 && ha_relay_packet_receive(link->socket, packet); i++)
	{
		if (packet->kind == HA_RELAY_STARTED)
			link->looked_us = 0;
		if (arbiter == NULL || !ha_uuid_equal(&packet->arbiter, &arbiter->incarnation))
			continue;
		if (packet->kind == HA_RELAY_MESSAGE)
		{
			packet->box.message.from = arbiter->id;
			packet->box.message.incarnation = arbiter->incarnation;
			packet->box.message.to = engine->node.hard.id;
			return &packet->box.message;
		}
		if (packet->kind != HA_RELAY_HEALTH)
			continue;
		link->unanswered_us = 0;
		link->usable_us = link->usable || packet->usable ? ha_clock_now().boot_us : link->usable_us;
		link->usable = packet->usable;
		memcpy(link->problem, packet->problem, sizeof(link->problem));
		ha_fault_clean(link->problem);
	}
	return NULL;
}

/* R51 counts from when the relay has read a round. So it must read often whenever the leader may write some. */
static bool
may_be_written(const HaNode *node, HaUs now_us)
{
	uint32_t late_ms = node->times.heartbeat_interval_ms * 3 / 2;

	for (const HaSummary *member = node->summary; member < node->summary + node->summary_count; member++)
		if (ha_set_has(node->hard.config.voters, member->id) && member->seen_ms > late_ms)
			return true;
	return !ha_role_leads(node->role) &&
		node->timeout_until.boot_us - now_us < (HaUs) (node->times.election_timeout_ms - late_ms) * HA_US_PER_MS;
}

static HaUs
next_look_us(const HaEngine *engine)
{
	const HaRelayLink *link = &engine->relay;

	return link->looked_us +
		(link->looked_us < link->busy_until_us ? (HaUs) engine->node.times.heartbeat_interval_ms * HA_US_PER_MS :
												 IDLE_LOOK_US);
}

bool
ha_relay_link_look_due(HaEngine *engine)
{
	const HaMember *arbiter = arbiter_of(engine);
	const HaNode *node = &engine->node;
	HaRelayLink *link = &engine->relay;
	HaUs timeout_us = (HaUs) node->times.election_timeout_ms * HA_US_PER_MS;
	HaUs now_us = ha_clock_boot_us();
	HaUuid incarnation = arbiter != NULL ? arbiter->incarnation : (HaUuid){{0}};

	if (!ha_uuid_equal(&link->arbiter, &incarnation))
		*link = (HaRelayLink){.socket = link->socket, .arbiter = incarnation};
	if (arbiter == NULL)
		return false;
	if (link->unanswered_us != 0 && now_us - link->unanswered_us > timeout_us + SILENT_US)
	{
		link->usable = false;
		snprintf(link->problem, sizeof(link->problem),
				 "the pg_haops relay process does not answer; see the server log");
	}
	if (!link->usable || ha_version_compare(link->version, node->hard.config.version) != 0 ||
		may_be_written(node, now_us))
		link->busy_until_us = now_us + timeout_us;
	link->version = node->hard.config.version;
	if (now_us < next_look_us(engine))
		return false;
	link->looked_us = now_us;
	link->unanswered_us = link->unanswered_us != 0 ? link->unanswered_us : now_us;
	link->sent.kind = HA_RELAY_LOOK;
	link->sent.arbiter = incarnation;
	link->sent.idle = now_us >= link->busy_until_us;
	return true;
}

HaUs
ha_relay_link_wake_us(const HaEngine *engine)
{
	return arbiter_of(engine) != NULL ? next_look_us(engine) : HA_US_NEVER;
}

HaSet
ha_relay_link_reaches(const HaEngine *engine)
{
	return engine->relay.usable || engine->relay.socket < 0 ? ha_config_arbiter(&engine->node.hard.config) : 0;
}

HaSet
ha_relay_link_recently_reached(const HaEngine *engine, HaUs now_us)
{
	HaUs timeout_us = (HaUs) engine->node.times.election_timeout_ms * HA_US_PER_MS;

	return now_us - engine->relay.usable_us < timeout_us ? ha_config_arbiter(&engine->node.hard.config) : 0;
}
