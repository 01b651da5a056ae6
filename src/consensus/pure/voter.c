/*
 * voter.c: see voter.h.
 */
#include "consensus/pure/voter.h"

#include "consensus/pure/candidate.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/lineage.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/round.h"

/* The target was told to campaign, and that was not taken back: no commit is acknowledged any more. */
static bool
handed_over(const HaNode *node)
{
	return node->role == HA_ROLE_TRANSFERRING && node->transfer_sent;
}

/* Is it too early to vote: during the vote lockout, its own lease, or the election timeout after a heartbeat? */
static HaRefusal
bound_by_time(const HaNode *node, const HaMessage *m)
{
	bool own_lease = ha_role_leads(node->role) && !handed_over(node) && node->now.boot_us < ha_round_lease(node);

	if (!ha_until_over(node->lockout_until, node->now))
		return HA_REFUSAL_LOCKOUT;
	if (own_lease)
		return HA_REFUSAL_LEADER_HEARD;
	if (!ha_until_over(node->timeout_until, node->now) && !ha_node_token_frees(node, m->token))
		return HA_REFUSAL_LEADER_HEARD;
	return HA_REFUSAL_NONE;
}

/* Why the vote is refused, by everything but the positions; the first reason in the order of HaRefusal. */
static HaRefusal
refusal(const HaNode *node, const HaMessage *m, bool term_free)
{
	const HaConfig *config = &node->hard.config;
	int older = ha_version_compare(m->version, config->version);
	HaRefusal by_time;

	if (node->role == HA_ROLE_RESIGNED || node->role == HA_ROLE_RESIGNING)
		return HA_REFUSAL_HELD;
	/* A candidate with a newer configuration may be a voter by that one, and the pause may be over in it. */
	if (older <= 0 && !ha_set_has(config->voters, m->from))
		return HA_REFUSAL_STRANGER;
	if (!term_free)
		return HA_REFUSAL_TERM;
	if (older <= 0 && config->paused && !ha_config_electable(config, m->from))
		return HA_REFUSAL_PAUSED;
	by_time = bound_by_time(node, m);
	if (by_time != HA_REFUSAL_NONE)
		return by_time;
	if (older < 0)
		return HA_REFUSAL_CONFIG;
	/* One with priority 0 campaigns only when nobody else can be elected (candidate.c). */
	if (older <= 0 && !ha_config_electable(config, m->from) && !ha_set_has(ha_config_data_voters(config), m->from))
		return HA_REFUSAL_INELIGIBLE;
	return HA_REFUSAL_NONE;
}

/* For so long a member that holds more than the others, and can't lead, refuses them. */
#define GIVE_WAY_TIMEOUTS 5

/*
 * R12: something prevents this member from leading, and no acknowledged commit depends on what it alone holds (it
 * neither led last nor is in the synchronous set): it lets one with less WAL lead, because nobody else can. Its rule
 * must be the candidate's, too.
 */
static bool
gives_way(const HaNode *node, const HaMessage *m)
{
	const HaConfig *config = &node->hard.config;
	bool needed = config->rule.sync &&
		(config->leader == node->hard.id || ha_set_has(config->rule.sync_set, node->hard.id));
	bool slow = node->pg.state == HA_PG_STANDBY && node->tail_seen && !node->pg.settled &&
		node->bound.required.lsn != 0;

	return (node->pg.blocks != 0 || slow) && !needed && ha_version_compare(m->version, config->version) == 0 &&
		node->refused_us != 0 && node->now.boot_us - node->refused_us >= GIVE_WAY_TIMEOUTS * ha_node_timeout_us(node);
}

/*
 * R14: this member is being rewound or cloned, or its WAL ends before its data is consistent, or earlier than it
 * did. It may have acknowledged more than it can show, and can't lead with any of it. R58: nor does WAL of another
 * generation count, not even that of the last leader: elected by R59, it lacks the commits since the upgrade.
 */
static bool
incomplete(const HaNode *node)
{
	return (node->pg.blocks & HA_BLOCK_DATA_OLDER) != 0 || ha_node_is_of_other_generation(node) ||
		((node->pg.blocks & HA_BLOCK_INCONSISTENT) != 0 && node->pg.settled);
}

/* R14: after its start a delayed standby finds the end of its WAL only when the delay is over, which may take hours. */
static bool
end_unknown_for_long(const HaNode *node)
{
	return (node->pg.blocks & HA_BLOCK_APPLY_DELAY) != 0 && !node->pg.settled && node->pg.flush_lsn == 0;
}

/* What an answer tells of this member's WAL. Without a position a vote counts as that of a witness (R15). */
static HaPosition
told_position(const HaNode *node, const HaMessage *m, HaRefusal why)
{
	if ((why == HA_REFUSAL_NONE && end_unknown_for_long(node)) || (node->pg.blocks & HA_BLOCK_DATA_OLDER) ||
		ha_node_is_of_other_generation(node))
		return (HaPosition){0, 0};
	if (!incomplete(node))
		return ha_node_position(node);
	return ha_position_compare(m->position, ha_lineage_bound(node)) >= 0 ? m->position : (HaPosition){0, 0};
}

/*
 * R14: until its replay ends this member cannot tell whether its last bytes are a whole record. A candidate that has
 * received the same bytes, and replayed them, can.
 */
static bool
same_tail(const HaNode *node, const HaMessage *m)
{
	return node->pg.state == HA_PG_STANDBY && !node->pg.settled && node->pg.whole_lsn <= m->position.lsn &&
		ha_position_compare(ha_message_received(m), ha_node_position(node)) >= 0;
}

/* R23: the candidate is the target, and holds all WAL that was handed over. Later WAL has no acknowledged commit. */
static bool
takes_over(const HaNode *node, const HaMessage *m)
{
	return handed_over(node) && m->from == node->target &&
		ha_position_compare(m->position, (HaPosition){node->hard.term, node->transfer_lsn}) >= 0;
}

/* Does the candidate hold less WAL than this member (R12)? A witness has none to compare. */
static bool
behind(const HaNode *node, const HaMessage *m)
{
	return ha_node_is_data(node) && ha_position_compare(m->position, ha_node_binding_position(node)) < 0 &&
		!incomplete(node) && !gives_way(node, m) && !same_tail(node, m) && !takes_over(node, m);
}

/*
 * Should this member lead rather than the candidate? Among members with the same position the higher priority wins,
 * then the lower number.
 */
static bool
comes_before(const HaNode *node, const HaMessage *m)
{
	const HaMember *self = ha_config_member(&node->hard.config, node->hard.id);
	int ahead = ha_position_compare(ha_node_position(node), m->position);

	if (m->token.term != 0 || node->attempts >= 3 || !ha_candidate_eligible(node) || self == NULL)
		return false;
	if (!behind(node, m) && (ahead > 0 || node->pg.flush_lsn > node->pg.replay_lsn + HA_BACKLOG_BYTES))
		return false;
	if (ahead != 0)
		return ahead > 0;
	if (self->priority != m->priority)
		return self->priority > m->priority;
	return node->hard.id < m->from;
}

/* Answers the candidate, with this member's configuration when that is newer. */
static HaMessage *
answer(const HaNode *node, HaEffects *fx, const HaMessage *m, HaMessageType type, HaRefusal why)
{
	HaMessage *r = ha_node_send(node, fx, ha_set_of(m->from), type);

	r->refusal = why;
	r->blocks = type == HA_MESSAGE_PREVOTE_R && !node->tail_seen ? HA_BLOCK_RECOVERING : 0;
	r->blocks |= node->left_early ? HA_BLOCK_LEFT_EARLY : 0;
	r->position = told_position(node, m, why);
	r->replay_lsn = incomplete(node) ? 0 : node->pg.whole_lsn;
	if (ha_version_compare(node->hard.config.version, m->version) > 0)
		r->config = &node->hard.config;
	return r;
}

/* A member with data that names no position only asks around: it may not campaign (follower.c). */
static bool
only_asks(const HaNode *node, const HaMessage *m)
{
	return m->position.lsn == 0 && ha_set_has(ha_config_data_voters(&node->hard.config), m->from) &&
		bound_by_time(node, m) == HA_REFUSAL_NONE;
}

void
ha_voter_prevote(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaRefusal why = refusal(node, m, m->term > node->hard.term);

	if (why == HA_REFUSAL_NONE && behind(node, m))
		why = HA_REFUSAL_BEHIND;

	/* R13: its lead may be only the beginning of a record. It measures, because it may never campaign itself. */
	if (why == HA_REFUSAL_BEHIND && !ha_loss_awaits_wal(node))
		node->upstream = 0;
	if (node->refused_us == 0 && (why == HA_REFUSAL_BEHIND || only_asks(node, m)))
		node->refused_us = node->now.boot_us;
	if ((why == HA_REFUSAL_NONE || why == HA_REFUSAL_BEHIND) && comes_before(node, m))
	{
		why = why == HA_REFUSAL_NONE ? HA_REFUSAL_BETTER : why;
		if (node->role == HA_ROLE_FOLLOWER && node->now.boot_us < node->campaign_us)
			node->campaign_us = node->now.boot_us;
	}
	if (why == HA_REFUSAL_NONE && !ha_loss_accepts(node, m))
		why = HA_REFUSAL_BEHIND;
	answer(node, fx, m, HA_MESSAGE_PREVOTE_R, why)->term = why == HA_REFUSAL_TERM ? node->hard.term : m->term;
}

void
ha_voter_contradict(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	if (node->refused_us == 0)
		node->refused_us = node->now.boot_us;
	answer(node, fx, m, HA_MESSAGE_PREVOTE_R, HA_REFUSAL_STRANGER)->term = m->term;
}

/* Why a vote is refused, which is given once in a term (R7). */
static HaRefusal
vote_refusal(const HaNode *node, const HaMessage *m)
{
	const HaHard *hard = &node->hard;
	bool term_free = m->term > hard->term ||
		(m->term == hard->term && node->leader == 0 && (hard->voted_for == 0 || hard->voted_for == m->from));

	return refusal(node, m, term_free);
}

/* Votes for the candidate: ends its own leadership or campaign, takes the term, and persists the vote. */
static void
grant(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaMessage *r;

	if (ha_role_leads(node->role))
		ha_leadership_end(node, fx, HA_TRIGGER_DEPOSED);
	else if (node->role == HA_ROLE_CANDIDATE)
		ha_candidate_drop(node, fx);
	if (ha_node_token_frees(node, m->token))
		node->timeout_until = (HaUntil){0, 0};
	if (m->term > node->hard.term)
		ha_node_adopt_term(node, fx, m->term);
	node->hard.voted_for = m->from;
	fx->persist = true;
	node->upstream = 0;
	node->campaign_at_end = false;
	node->refused_us = 0;
	/* Leave the winner time to send heartbeats before this member campaigns. */
	node->campaign_us = node->now.boot_us + ha_node_timeout_us(node) / 2;
	node->lost_us = node->now.boot_us;
	r = answer(node, fx, m, HA_MESSAGE_VOTE_R, HA_REFUSAL_NONE);

	/* A winner that was started a moment ago does not know since when other members have been unreachable. */
	for (uint32_t i = 0; i < node->summary_count; i++)
		node->summary[i].seen_ms = ha_round_seen_ms(node, node->summary[i].id);
	r->summary = node->summary;
	r->summary_count = node->summary_count;
}

/* Nothing has to stop any more: grants or refuses. */
static void
decide(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaRefusal why = vote_refusal(node, m);

	node->vote_pending = false;
	if (why == HA_REFUSAL_NONE && behind(node, m))
		why = HA_REFUSAL_BEHIND;
	if (why == HA_REFUSAL_NONE && !ha_loss_accepts(node, m))
		why = HA_REFUSAL_BEHIND;
	if (why == HA_REFUSAL_NONE)
		grant(node, fx, m);
	else
		answer(node, fx, m, HA_MESSAGE_VOTE_R, why);
}

/* Is there a receiver to stop, or replay or newer facts to wait for, before the position can be measured? */
static bool
must_stop_first(const HaNode *node)
{
	if (!ha_node_is_data(node) || node->pg.state == HA_PG_PRIMARY)
		return node->outrun;
	if (end_unknown_for_long(node))
		return node->pg.receiving;
	return node->pg.receiving || !node->pg.settled;
}

void
ha_voter_vote(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaRefusal why = vote_refusal(node, m);

	if (m->term > node->term_seen)
		node->term_seen = m->term;
	if (why != HA_REFUSAL_NONE || !must_stop_first(node))
	{
		decide(node, fx, m);
		return;
	}
	node->upstream = 0;
	if (node->vote_pending && node->vote_asked.from == m->from && node->vote_asked.term == m->term)
		return; /* asked again: the answer is in preparation */
	node->vote_pending = true;
	node->vote_until_us = node->now.boot_us + ha_node_timeout_us(node) / 4;
	node->vote_asked = *m;
	node->vote_asked.config = NULL;
	node->vote_asked.summary = NULL;
	node->vote_asked.summary_count = 0;
}

void
ha_voter_progress(HaNode *node, HaEffects *fx)
{
	if (!node->vote_pending)
		return;
	if (must_stop_first(node))
	{
		bool late = node->now.boot_us >= node->vote_until_us;
		bool unknown = node->outrun || node->pg.receiving || node->pg.flush_lsn == 0;

		ha_node_wake(node, node->vote_until_us);
		if (late && unknown)
			node->vote_pending = false; /* the position can't be determined: no answer (R14) */
		if (!late || unknown)
			return;
		/* Replay does not end: all received bytes count, which only makes it refuse more candidates. */
	}
	decide(node, fx, &node->vote_asked);
}
