/*
 * silence.c: see silence.h.
 */
#include "consensus/pure/silence.h"

#define ROUND_TRIPS 2

/* Commits can be lost only where the others could elect a leader without this one, and without its synchronous rule. */
static bool
applies(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	if (ha_sync_binds_all(&config->rule) || (config->rule.sync && config->rule.k == 0))
		return false;
	return node->times.silence_limit_ms != 0 && !(config->paused && node->pause_committed) &&
		ha_quorum(config, config->voters & ~ha_node_self(node), config->voters);
}

static HaUs
interval_us(const HaNode *node)
{
	return (HaUs) node->times.silence_limit_ms * HA_US_PER_MS / 4;
}

static HaUs
patience_us(const HaNode *node, const HaPeer *peer)
{
	return 3 * interval_us(node) + ROUND_TRIPS * peer->round_trip_us;
}

/* A member that owes no answer is never silent. */
static HaUs
silent_from_us(const HaNode *node, HaId id)
{
	const HaPeer *peer = &node->peer[id];

	return peer->asked_us == 0 ? HA_US_NEVER : peer->asked_us + patience_us(node, peer);
}

void
ha_silence_asked(HaNode *node, HaSet members)
{
	for (HaSet s = members & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		HaPeer *peer = &node->peer[ha_set_first(s)];

		peer->asked_us = peer->asked_us != 0 ? peer->asked_us : node->now.boot_us;
		peer->asked_lsn = node->pg.commit_lsn;
	}
}

/* The round trip falls at once and rises slowly, so that the late answers after one cut do not prolong the next. */
void
ha_silence_answered(HaNode *node, HaId id, HaUs round_us)
{
	HaPeer *peer = &node->peer[id];
	HaUs taken_us = node->now.boot_us - round_us;

	peer->asked_us = 0;
	if (round_us == 0 || taken_us < 0)
		return;
	if (taken_us > patience_us(node, peer))
		taken_us = patience_us(node, peer);
	peer->round_trip_us = taken_us < peer->round_trip_us ? taken_us : (3 * peer->round_trip_us + taken_us) / 4;
}

/* The result is the moment at which the voters that are not silent cease to be a majority. */
static HaUs
majority_until_us(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaSet speaking = config->voters;

	for (;;)
	{
		HaId first = 0;

		for (HaSet s = speaking & ~ha_node_self(node); s != 0; s &= s - 1)
		{
			if (first == 0 || silent_from_us(node, ha_set_first(s)) < silent_from_us(node, first))
				first = ha_set_first(s);
		}
		speaking &= ~ha_set_of(first);
		if (first == 0 || !ha_quorum(config, speaking, config->voters))
			return silent_from_us(node, first);
	}
}

/*
 * This function asks the voters that have not been asked since the last commit. A silent one is left to the heartbeats,
 * so that its connection does not fill up. etcd is spared as long as the others answer in time.
 */
static void
ask(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;
	HaSet arbiter = ha_config_arbiter(config);
	HaSet unasked = 0;
	HaSet spared = arbiter;
	HaMessage *m;

	for (HaSet s = config->voters & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		const HaPeer *peer = &node->peer[id];

		unasked |= peer->asked_lsn != node->pg.commit_lsn ? ha_set_of(id) : 0;
		if (ha_set_has(arbiter, id) || peer->asked_us == 0)
			continue;
		if (node->now.boot_us >= peer->asked_us + interval_us(node) / 2 + ROUND_TRIPS * peer->round_trip_us)
			spared &= ~arbiter;
		else if (arbiter != 0)
			ha_node_wake(node, node->now.boot_us + interval_us(node));
		spared |= node->now.boot_us >= silent_from_us(node, id) ? ha_set_of(id) : 0;
	}
	if ((unasked & ~spared) == 0)
		return;
	m = ha_node_send(node, fx, unasked & ~spared, HA_MESSAGE_PREVOTE);
	m->term = 0;
	m->position = ha_node_position(node);
	ha_silence_asked(node, unasked & ~spared);
	node->question_us = node->now.boot_us + interval_us(node);
}

bool
ha_silence_awaits_commit(const HaNode *node)
{
	return node->role == HA_ROLE_LEADER && applies(node) && node->now.boot_us >= node->question_us;
}

void
ha_silence_progress(HaNode *node, HaEffects *fx)
{
	node->hold_from_us = 0;
	if (!applies(node))
		return;
	if (node->role == HA_ROLE_LEADER && node->lull_us == 0 && node->now.boot_us >= node->question_us)
		ask(node, fx);
	if (node->now.boot_us < node->question_us)
		ha_node_wake(node, node->question_us);
	node->hold_from_us = majority_until_us(node);

	/* Questions were lost while there was no connection, and commits should not wait for the next heartbeat. */
	if (node->now.boot_us >= node->hold_from_us && node->reconnected_us > node->round_us)
		node->next_heartbeat_us = node->now.boot_us;
}
