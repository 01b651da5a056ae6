/*
 * step.c: see step.h.
 */
#include "consensus/pure/step.h"

#include "consensus/pure/candidate.h"
#include "consensus/pure/change.h"
#include "consensus/pure/follower.h"
#include "consensus/pure/invariant.h"
#include "consensus/pure/leader.h"
#include "consensus/pure/lineage.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/node_parts.h"
#include "consensus/pure/round.h"
#include "consensus/pure/shift.h"
#include "consensus/pure/silence.h"
#include "consensus/pure/transfer.h"
#include "consensus/pure/voter.h"

/* What only a member with data has to say: a witness never leads, whoever holds its key. */
static bool
needs_data(HaMessageType type)
{
	return type == HA_MESSAGE_HEARTBEAT || type == HA_MESSAGE_TIMEOUT_NOW || type == HA_MESSAGE_RESIGN;
}

/*
 * Does this message count? Not when it is late or names another incarnation of the sender than the configuration.
 *
 * R6: a member whose number of starts or whose term goes back is reported, and its messages are ignored.
 */
static bool
message_counts(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	const HaMember *member = ha_config_member(&node->hard.config, m->from);
	HaPeer *peer;

	if (m->from < 1 || m->from > HA_ID_MAX || m->from == node->hard.id || m->term >= HA_TERM_MAX)
		return false;
	if (m->term > node->hard.term && m->term - node->hard.term > HA_TERM_JUMP_MAX)
		return false;
	peer = &node->peer[m->from];
	if (member != NULL && !ha_uuid_equal(&member->incarnation, &m->incarnation) &&
		ha_version_compare(m->version, node->hard.config.version) <= 0)
	{
		if (!ha_uuid_equal(&peer->incarnation, &m->incarnation))
			ha_node_note(node, fx, HA_NOTE_STRANGER, m->from);
		memset(peer, 0, sizeof(*peer));
		peer->incarnation = m->incarnation;
		return false;
	}
	if (needs_data(m->type) && member != NULL && !(member->flags & HA_MEMBER_DATA) &&
		ha_uuid_equal(&member->incarnation, &m->incarnation))
		return false;
	if (!ha_uuid_equal(&peer->incarnation, &m->incarnation))
	{
		memset(peer, 0, sizeof(*peer));
		peer->incarnation = m->incarnation;
	}
	/* A majority has elected it all the same: to ignore it now would only cost the cluster this member. */
	if (m->run < peer->run && m->type == HA_MESSAGE_HEARTBEAT && m->term > node->hard.term &&
		peer->stale_count >= HA_STALE_MESSAGES_MAX)
		peer->run = m->run;
	if (m->run < peer->run)
	{
		if (++peer->stale_count == HA_STALE_MESSAGES_MAX)
			ha_node_note(node, fx, HA_NOTE_WENT_BACK, m->from);
		if (m->type == HA_MESSAGE_PREVOTE && node->role != HA_ROLE_HELD)
			ha_voter_contradict(node, fx, m);
		return false;
	}
	/* A pre-vote names the term that its candidate proposes, which no member has yet. */
	if (m->type != HA_MESSAGE_PREVOTE && m->type != HA_MESSAGE_PREVOTE_R)
	{
		if (m->term < peer->term)
			return false;
		if (m->term > peer->term)
			peer->term = m->term;
	}
	/* What it held before it restarted may be rewound by now: it says anew whether it has joined. */
	if (m->run > peer->run)
		peer->joined_term = 0;
	peer->run = m->run;
	peer->stale_count = 0;
	peer->spoke_us = node->now.boot_us;
	peer->gone = false;
	return true;
}

/* Gives the message to the part that it concerns. */
static void
handle_message(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	if (!message_counts(node, fx, m))
		return;
	if (node->role == HA_ROLE_HELD)
	{
		/* Only a configuration that names this member lets it take part again. */
		if (m->config != NULL && m->type == HA_MESSAGE_HEARTBEAT)
			ha_node_adopt_config(node, fx, m->config);
		return;
	}
	switch (m->type)
	{
		case HA_MESSAGE_PREVOTE:
			ha_voter_prevote(node, fx, m);
			break;
		case HA_MESSAGE_PREVOTE_R:
			ha_silence_answered(node, m->from, 0);
			ha_candidate_prevote_r(node, fx, m);
			break;
		case HA_MESSAGE_VOTE:
			ha_voter_vote(node, fx, m);
			break;
		case HA_MESSAGE_VOTE_R:
			ha_candidate_vote_r(node, fx, m);
			break;
		case HA_MESSAGE_HEARTBEAT:
			ha_follower_heartbeat(node, fx, m);
			break;
		case HA_MESSAGE_HEARTBEAT_R:
			ha_round_answer(node, fx, m);
			break;
		case HA_MESSAGE_TIMEOUT_NOW:
			ha_candidate_timeout_now(node, fx, m);
			break;
		case HA_MESSAGE_RESIGN:
			ha_follower_resign(node, fx, m);
			break;
	}
}

/* No commit of an older gate is in flight any more. */
static void
handle_drained(HaNode *node, HaEffects *fx, const HaEvent *event)
{
	if (event->generation != node->gate.generation)
		return;
	ha_shift_drained(node, event->lsn);
	ha_transfer_drained(node, fx, event->lsn);
}

/* A step that violates an invariant says nothing and does nothing but to stop this member (R44). */
static void
check_invariants(HaNode *node, HaEffects *fx)
{
	const char *violated = ha_invariant_violated(node, fx->persist);

	if (violated == NULL)
		return;
	fx->send_count = 0;
	fx->acts = 0;
	ha_node_require(node, fx, false, violated);
}

/*
 * Time that is no silence of the others: this member stood still and did not listen, or a member cannot answer because
 * it joins, and is being cloned. Shorter gaps count, so that time passes for a member that is merely slow.
 */
static void
pass_over_gap(HaNode *node, HaUs gap_us)
{
	bool stood_still = gap_us >= ha_node_timeout_us(node) / 2;

	for (HaId id = 1; id <= HA_ID_MAX && (stood_still || node->pg.copies != 0); id++)
	{
		if (stood_still || ha_set_has(ha_round_newcomers(node), id))
			node->heard_us[id] += gap_us;
		if (stood_still && node->peer[id].spoke_us != 0)
			node->peer[id].spoke_us += gap_us;
	}
}

/*
 * R13: what was read of the server stays true only while nothing can add to its WAL. A source that was ordered since
 * can, and so can commits while the lease runs.
 */
static void
outdate_facts(HaNode *node)
{
	node->pg.receiving |= node->upstream != 0;
	node->outrun |= ha_node_lease_valid(node, node->now);
}

static void
track_connections(HaNode *node, HaSet disconnected)
{
	const HaConfig *config = &node->hard.config;
	bool isolated = !ha_quorum(config, config->voters & ~disconnected, config->voters);

	if (node->isolated && !isolated)
		node->reconnected_us = node->now.boot_us;
	node->isolated = isolated;
	node->disconnected = disconnected;
}

void
ha_step(HaNode *node, const HaEvent *event, HaEffects *fx)
{
	HaNow before = node->now;

	ha_node_reset_effects(fx);
	pass_over_gap(node, event->now.boot_us - node->now.boot_us);
	node->now = event->now;
	node->wake_us = event->now.boot_us + ha_node_heartbeat_us(node);
	track_connections(node, event->disconnected);
	ha_loss_miss_leader(node, event->incompatible);

	switch (event->kind)
	{
		case HA_EVENT_TICK:
			break;
		case HA_EVENT_PG:
			node->pg = *event->pg;
			node->outrun = ha_node_lease_valid(node, before);
			/* A receiver starts only where replay stands at the end of the local WAL. */
			node->tail_seen |= node->pg.settled || node->pg.receiver_running;
			ha_node_compare_generation(node);
			ha_lineage_check(node, fx);
			break;
		case HA_EVENT_MESSAGE:
			handle_message(node, fx, event->message);
			break;
		case HA_EVENT_REQUEST:
			ha_change_request(node, fx, event->request);
			break;
		case HA_EVENT_DRAINED:
			handle_drained(node, fx, event);
			break;
		case HA_EVENT_RESIGN:
			ha_transfer_resign(node, fx, event->reason);
			ha_follower_say_goodbye(node, fx);
			break;
	}

	if (node->role != HA_ROLE_HELD)
	{
		ha_loss_progress(node, fx, event->stopped);
		ha_voter_progress(node, fx);
		ha_candidate_progress(node, fx);
		ha_leader_progress(node, fx);
		ha_transfer_progress(node, fx);
		ha_follower_progress(node, fx);
	}
	outdate_facts(node);
	check_invariants(node, fx);
}
