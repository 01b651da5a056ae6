/*
 * distrust.c: what a member with data believes of somebody who has a witness's key; see engine_parts.h.
 *
 * A witness runs where nobody would put the data, so its key is the first to be stolen. The core believes what it is
 * told. Therefore only what a witness needs to vote is let through, and nothing that would last when it is replaced.
 * To the core a message that is held back here is a lost one.
 */
#include "member/engine/engine_parts.h"

#include "common/clock.h"

/* A witness may be the only one that knows of a term, and can't prove it. So far and so often it is believed. */
#define TERM_STEP_MAX 4096
#define TERM_PAUSE_TIMEOUTS 2

static bool
is_member(const HaEngine *engine, const HaUuid *incarnation)
{
	const HaConfig *config = &engine->node.hard.config;

	for (uint32_t i = 0; i < config->member_count; i++)
	{
		if (ha_uuid_equal(&config->member[i].incarnation, incarnation))
			return true;
	}
	return ha_uuid_equal(&engine->node.hard.incarnation, incarnation);
}

bool
ha_distrust_frame(const HaEngine *engine, const HaFrameHead *head)
{
	if (head->type == HA_FRAME_REQUEST_R)
		return true;
	return head->type != HA_FRAME_MESSAGE && !is_member(engine, &head->from.incarnation);
}

/* By either key, while the cluster changes it. */
static bool
seal_holds(const HaEngine *engine, const HaConfig *config)
{
	return ha_seal_holds(&engine->keyring.key, config) ||
		(engine->keyring.two && ha_seal_holds(&engine->keyring.also, config));
}

/* Events tell people, and are the trail. */
void
ha_distrust_events(const HaEngine *engine, HaEventBatch *batch)
{
	uint32_t kept = 0;

	for (const HaEventRecord *record = batch->record; record < batch->record + batch->count; record++)
	{
		if (ha_seal_of_event_holds(&engine->keyring.key, record) ||
			(engine->keyring.two && ha_seal_of_event_holds(&engine->keyring.also, record)))
			batch->record[kept++] = *record;
	}
	batch->count = kept;
	for (uint32_t i = 0; i < kept; i++)
		batch->record[i].code = HA_EV_UNKNOWN; /* the seal covers only the stored form */
}

static bool
term_passes(HaEngine *engine, HaMessage *m)
{
	const HaNode *node = &engine->node;
	HaUs now_us = ha_clock_boot_us();

	/* A pre-vote's answer repeats the term that was proposed, unless it is refused for that. */
	if (m->term <= node->hard.term ||
		(m->type == HA_MESSAGE_PREVOTE_R && (m->refusal != HA_REFUSAL_TERM || m->term <= node->term_seen)))
		return true;
	if (now_us - engine->witness_term_us < TERM_PAUSE_TIMEOUTS * (HaUs) node->times.election_timeout_ms * HA_US_PER_MS)
		return false;
	engine->witness_term_us = now_us;
	if (m->term > node->hard.term + TERM_STEP_MAX && m->term > node->term_seen + TERM_STEP_MAX)
		m->term = (node->hard.term > node->term_seen ? node->hard.term : node->term_seen) + TERM_STEP_MAX;
	return true;
}

bool
ha_distrust_message(HaEngine *engine, HaMessage *m)
{
	bool answers = m->type == HA_MESSAGE_PREVOTE_R || m->type == HA_MESSAGE_VOTE_R || m->type == HA_MESSAGE_HEARTBEAT_R;

	if (m->config != NULL && !seal_holds(engine, m->config))
		m->config = NULL;
	m->token = (HaToken){0, 0};
	m->position = (HaPosition){0, 0};
	m->primary = false;
	m->blocks &= HA_BLOCK_LEFT_EARLY; /* it can only make its own vote count less */

	/* It asks around, and so learns that it was removed; but not under a number that is another member's by now. */
	if (!is_member(engine, &m->incarnation))
		return m->type != HA_MESSAGE_PREVOTE || ha_config_member(&engine->node.hard.config, m->from) != NULL;
	return m->type != HA_MESSAGE_PREVOTE && !(answers && term_passes(engine, m));
}
