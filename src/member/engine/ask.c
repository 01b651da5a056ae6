/*
 * ask.c: requests on their way to a decision; see engine_parts.h.
 */
#include "member/engine/engine_parts.h"

#include <stdio.h>

/* True when the request is on its way to the leader. */
static bool
pass_on(HaEngine *engine, const HaRequest *request)
{
	HaWriter *writer = NULL;

	if (ha_role_leads(engine->node.role) || request->kind == HA_REQUEST_FORCE ||
		engine->node.leader == engine->node.hard.id)
		return false;
	writer = ha_peers_begin(engine->peers, engine->node.leader, HA_FRAME_REQUEST);
	if (writer == NULL)
		return false;
	ha_put_request(writer, request);
	return ha_peers_end(engine->peers);
}

static bool
is_refused(const HaEffects *effects, uint64_t number)
{
	return (effects->acts & HA_ACT_REPLY) && effects->request_number == number && effects->answer != HA_ANSWER_DONE;
}

static void
ask_server(HaEngine *engine, const HaRequest *request, uint64_t number)
{
	HaAnswer answer = engine->world.restart != NULL && request->member.id == engine->node.hard.id ?
		engine->world.restart(engine->world.self, &engine->node, request->kind) :
		HA_ANSWER_INVALID;

	if (answer == HA_ANSWER_DONE)
		ha_effects_trail(engine, request);
	ha_answer_give(engine, number, answer, 0);
}

/* A member of the last release cannot store the automatic mode, and would be locked out. */
static bool
needs_upgrade(const HaEngine *engine, HaLink link, const HaRequest *request)
{
	bool joins_auto = request->kind == HA_REQUEST_ADD_MEMBER && engine->node.hard.config.is_auto;

	return (request->is_auto || joins_auto) && ha_peers_have_last_release(engine->peers, link);
}

void
ha_ask_decide(HaEngine *engine, const HaRequest *numbered, HaAnswer refusal)
{
	const HaMember *member = ha_config_member(&engine->node.hard.config, numbered->member.id);
	HaEvent event = {.kind = HA_EVENT_REQUEST, .request = numbered};
	HaRequest asked = *numbered;

	if (refusal != 0)
	{
		ha_answer_give(engine, numbered->number, refusal, 0);
		return;
	}
	if (member != NULL)
		memcpy(asked.member.name, member->name, sizeof(asked.member.name));
	ha_effects_step(engine, &event);

	/* Not with the answer: a change can outlive that, the leader, and the member that was asked. */
	if (asked.asker[0] != '\0' && !is_refused(&engine->effects, numbered->number))
		ha_effects_trail(engine, &asked);
}

void
ha_ask_request(HaEngine *engine, HaLink link, const HaRequest *request)
{
	const HaMember *member = ha_config_member(&engine->node.hard.config, request->member.id);
	HaRequest numbered = *request;
	HaRequest asked;
	HaAnswer deferral = 0;

	if (link != 0 && request->asker[0] != '\0')
		snprintf(numbered.asker, sizeof(numbered.asker),
				 strstr(request->asker, " from ") != NULL ? "%s, forwarded by %s" : "user %s from %s", request->asker,
				 ha_peers_address(engine->peers, link));
	asked = numbered;
	if (member != NULL)
		memcpy(asked.member.name, member->name, sizeof(asked.member.name)); /* it may be gone when it is told */
	numbered.number = ha_answer_expect(engine, link, &asked);

	/* Only somebody on this machine may make its member the leader without a majority (R42). */
	if (request->kind == HA_REQUEST_FORCE && link != 0 && !ha_peers_is_local(engine->peers, link))
	{
		ha_answer_give(engine, numbered.number, HA_ANSWER_INVALID, 0);
		return;
	}
	if (needs_upgrade(engine, link, request))
	{
		ha_answer_give(engine, numbered.number, HA_ANSWER_TOO_OLD, 0);
		return;
	}
	if (request->kind >= HA_REQUEST_RESTART && request->kind <= HA_REQUEST_PARTITION)
	{
		ask_server(engine, &asked, numbered.number);
		return;
	}
	if (link == 0 && pass_on(engine, &numbered))
		return;
	if (request->kind == HA_REQUEST_TRANSFER && engine->world.defer_transfer != NULL)
		deferral = engine->world.defer_transfer(engine->world.self, &engine->node, &numbered);
	if (deferral != HA_ANSWER_DONE)
		ha_ask_decide(engine, &numbered, deferral);
}
