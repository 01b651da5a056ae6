/*
 * answer.c: answers on their way back to whoever asked; see engine_parts.h.
 */
#include "member/engine/engine_parts.h"

/* A free place; the oldest when all wait: whoever asked it has given up by then. */
static HaPending *
take_place(HaEngine *engine)
{
	HaPending *place = &engine->pending[0];

	for (uint32_t i = 1; i < PENDING_MAX; i++)
	{
		if (engine->pending[i].number < place->number)
			place = &engine->pending[i];
	}
	place->number = ++engine->pending_last;
	return place;
}

static HaPending *
find_place(HaEngine *engine, uint64_t number)
{
	for (uint32_t i = 0; i < PENDING_MAX; i++)
	{
		if (number != 0 && engine->pending[i].number == number)
			return &engine->pending[i];
	}
	return NULL;
}

/* Sends the answer where the question came from, and frees the place. */
static void
deliver(HaEngine *engine, HaPending *place, const HaReply *reply)
{
	HaPending to = *place;
	HaReply own = *reply;
	HaWriter *writer;

	place->number = 0;
	own.number = to.request.number;
	if (to.link == 0)
	{
		if (engine->world.reply != NULL)
			engine->world.reply(engine->world.self, &own);
		return;
	}
	writer = ha_peers_begin_link(engine->peers, to.link, HA_FRAME_REQUEST_R);
	if (writer == NULL)
		return;
	ha_put_reply(writer, &own);
	(void) ha_peers_end(engine->peers);
}

/* An answer of this member, which names the leader. */
static HaReply
make_reply(const HaEngine *engine, HaAnswer answer, HaId id)
{
	const HaMember *leader = ha_config_member(&engine->node.hard.config, engine->node.leader);
	HaReply reply = {.answer = answer, .id = id, .leader = engine->node.leader};

	if (leader != NULL)
	{
		memcpy(reply.leader_host, leader->peer_host, sizeof(reply.leader_host));
		reply.leader_port = leader->peer_port;
	}
	return reply;
}

uint64_t
ha_answer_expect(HaEngine *engine, HaLink link, const HaRequest *request)
{
	HaPending *place = take_place(engine);

	place->request = *request;
	place->link = link;
	return place->number;
}

void
ha_answer_give(HaEngine *engine, uint64_t number, HaAnswer answer, HaId id)
{
	HaReply reply = make_reply(engine, answer, id);

	reply.number = number;
	ha_answer_pass(engine, &reply);
}

void
ha_answer_pass(HaEngine *engine, const HaReply *reply)
{
	HaPending *place = find_place(engine, reply->number);

	if (place != NULL)
		deliver(engine, place, reply);
}
