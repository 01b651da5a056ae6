/*
 * arbiter.c: see arbiter.h.
 */
#include "consensus/pure/arbiter.h"

#include "consensus/pure/node_parts.h"

#define TRIES 3

static void
learn(HaArbiter *arbiter, const HaHard *hard, const HaArbiterRound *round)
{
	HaArbiterState *known = &arbiter->known;
	bool newer = round->answered.term != known->round.answered.term ||
		round->answered.round_us != known->round.answered.round_us ||
		hard->election_timeout_ms > known->hard.election_timeout_ms;
	HaUntil until = ha_until(arbiter->store.now(arbiter->store.self), (HaUs) hard->election_timeout_ms * HA_US_PER_MS);

	arbiter->restored |= round->sequence < arbiter->highest || round->sequence == 0;
	if (arbiter->restored)
		return;
	if (round->bound.acknowledged.lsn != known->round.bound.acknowledged.lsn || newer)
		arbiter->learned_us = arbiter->store.now(arbiter->store.self).boot_us;
	if (newer)
		arbiter->timeout_until = ha_until_later(arbiter->timeout_until, until);
	arbiter->highest = round->sequence;
	known->hard = *hard;
	known->round = *round;
}

static HaSwap
swap(HaArbiter *arbiter, const HaArbiterRound *round, const HaHard *hard)
{
	HaArbiterState found;
	HaSwap result = arbiter->store.swap(arbiter->store.self, &arbiter->known, round, hard, &found);

	arbiter->reachable = result != HA_SWAP_UNKNOWN;
	if (result == HA_SWAP_DIFFERS)
		learn(arbiter, &found.hard, &found.round);
	else if (result == HA_SWAP_DONE && round != NULL)
		learn(arbiter, &arbiter->node.hard, round);
	return result;
}

bool
ha_arbiter_look(HaArbiter *arbiter)
{
	return swap(arbiter, NULL, NULL) != HA_SWAP_UNKNOWN && !arbiter->restored;
}

/* Makes the witness from what is known, and lets it handle the message. */
static HaMessage *
step(HaArbiter *arbiter, const HaMessage *m)
{
	const HaArbiterState *known = &arbiter->known;
	const HaTimes times = {.election_timeout_ms = HA_ELECTION_TIMEOUT_MS_MIN,
						   .heartbeat_interval_ms = HA_ELECTION_TIMEOUT_MS_MIN / 3};
	HaEvent event = {.kind = HA_EVENT_MESSAGE, .now = arbiter->store.now(arbiter->store.self), .message = m};
	HaNode *node = &arbiter->node;
	HaEffects *fx = &arbiter->effects;

	ha_node_start(node, &known->hard, times, event.now, 0, fx);
	node->times.election_timeout_ms = arbiter->election_timeout_ms;
	node->hard.run = known->hard.run;
	node->lockout_until = (HaUntil){0, 0};
	node->ask_us = HA_US_NEVER;
	node->bound = known->round.bound;

	/* R46: a resignation does not reach the store, so a silent leader may be restarting. */
	node->wait.awaited = known->round.bound.acknowledged;
	node->wait.since_us = node->wait.progress_us = arbiter->learned_us;
	node->last_round_us = known->round.answered.term == known->hard.term ? known->round.answered.round_us : 0;
	if (arbiter->resigned.term < known->round.answered.term ||
		(arbiter->resigned.term == known->round.answered.term &&
		 arbiter->resigned.round_us < known->round.answered.round_us))
		node->timeout_until = arbiter->timeout_until;
	ha_step(node, &event, fx);
	return fx->send_count > 0 ? &fx->send[0].message : NULL;
}

static bool
is_idle(const HaArbiter *arbiter, const HaMessage *m)
{
	const HaHard *hard = &arbiter->known.hard;

	return m->type == HA_MESSAGE_HEARTBEAT && !m->needs_arbiter && m->term == hard->term &&
		ha_version_compare(m->version, hard->config.version) <= 0;
}

static const HaMessage *
answer_idly(HaArbiter *arbiter, const HaMessage *m)
{
	HaMessage *answer = arbiter->reachable ? step(arbiter, m) : NULL;

	if (answer == NULL)
		return NULL;
	answer->round_us = 0;
	answer->bound = arbiter->known.round.bound.term == m->term ? arbiter->known.round.bound :
																 (HaLossBound){.term = m->term};
	return answer;
}

const HaMessage *
ha_arbiter_answer(HaArbiter *arbiter, const HaMessage *m)
{
	if (m->type == HA_MESSAGE_RESIGN && m->term >= arbiter->resigned.term)
		arbiter->resigned = (HaToken){m->term, m->round_us};
	if ((m->type != HA_MESSAGE_HEARTBEAT && m->type != HA_MESSAGE_PREVOTE && m->type != HA_MESSAGE_VOTE) ||
		(arbiter->known.round.sequence == 0 && !ha_arbiter_look(arbiter)))
		return NULL;
	for (int tries = 0; tries < TRIES && !arbiter->restored; tries++)
	{
		HaArbiterRound next = arbiter->known.round;
		const HaMessage *answer;
		bool promises;
		bool persists;
		HaSwap result;

		if (is_idle(arbiter, m))
			return answer_idly(arbiter, m);
		answer = step(arbiter, m);
		promises = answer != NULL && answer->type == HA_MESSAGE_HEARTBEAT_R && answer->term == m->term;
		persists = arbiter->effects.persist;
		next.sequence++;
		next.bound = arbiter->node.bound;
		if (promises)
			next.answered = (HaToken){m->term, arbiter->node.last_round_us};

		/* Also without a write: a pre-vote from an old state would disturb a leader that has the lease. */
		result = swap(arbiter, promises || persists ? &next : NULL, persists ? &arbiter->node.hard : NULL);
		if (result != HA_SWAP_DIFFERS)
			return result == HA_SWAP_DONE ? answer : NULL;
	}
	return NULL;
}
