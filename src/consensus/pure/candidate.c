/*
 * candidate.c: see candidate.h.
 */
#include "consensus/pure/candidate.h"

#include "consensus/pure/generation.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/lineage.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/round.h"

/* For so long a member with priority 0 leaves the campaigns to others, although none of them can win. */
#define REFUSED_TIMEOUTS 2

/*
 * A member that did not get the leader's WAL does not campaign for so many election timeouts after the last heartbeat:
 * a leader whose server was only restarted holds all WAL, and may campaign after one (R10). Nor does one to which
 * nobody can connect: as the leader it would have no standby.
 */
#define YIELD_TIMEOUTS 5

/*
 * So long after its start a member leaves the campaigns to others when it won the last term and never opened it: its
 * PostgreSQL may fail in every promotion.
 */
#define FAILED_TIMEOUTS 2

/* R52: for so many campaigns a few members and the arbiter leave time to one that may hold more WAL. */
#define MAJORITY_ATTEMPTS 10

/* Deadline of a pre-vote, which takes a round trip. */
static HaUs
prevote_us(const HaNode *node)
{
	return ha_node_timeout_us(node) / 10;
}

/* Deadline of a vote, which takes a round trip, a few flushed writes and the stop of a receiver. */
static HaUs
vote_us(const HaNode *node)
{
	return ha_node_timeout_us(node) / 2;
}

/*
 * R18: a member with priority 0 accepts no writes. But when it holds WAL that all others lack, or they may not campaign
 * before a leader has rewound them, nobody else can be elected. So after a while it campaigns, too, to hand its WAL
 * over (leader.c).
 */
static bool
may_lead_for_a_moment(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	return node->refused_us != 0 &&
		node->now.boot_us - node->refused_us >= REFUSED_TIMEOUTS * ha_node_timeout_us(node) && !config->paused &&
		ha_set_has(ha_config_data_voters(config), node->hard.id);
}

bool
ha_candidate_eligible(const HaNode *node)
{
	const HaPg *pg = &node->pg;
	uint32_t accepted = node->token.term != 0 ? HA_BLOCKS_DRAWBACK : 0; /* the leader chose it all the same */

	if (ha_generation_is_going_back(node))
		accepted = HA_BLOCKS_GOING_BACK;
	else if (node->yield_us != 0 && node->now.boot_us - node->yield_us < YIELD_TIMEOUTS * ha_node_timeout_us(node))
		return false;
	if (node->failed_us != 0 && node->now.boot_us - node->failed_us < FAILED_TIMEOUTS * ha_node_timeout_us(node))
		return false;
	return (node->role == HA_ROLE_FOLLOWER || node->role == HA_ROLE_CANDIDATE) && pg->state == HA_PG_STANDBY &&
		(pg->blocks & ~accepted) == 0 && !pg->promoting &&
		(ha_config_electable(&node->hard.config, node->hard.id) || may_lead_for_a_moment(node)) &&
		!ha_node_foreign(node) && node->hard.history.count > 0;
}

/* ---- Who campaigns first ---- */

/* How many members should campaign before this one, by the last leader's summary of all members. */
static uint32_t
rank(const HaNode *node)
{
	const HaMember *self = ha_config_member(&node->hard.config, node->hard.id);
	HaPosition own = ha_node_held(node);
	uint32_t before = 0;

	/* The positions must be of one moment: for this member, too, the summary counts, not what it received since. */
	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		if (node->summary[i].id == node->hard.id)
			own = node->summary[i].position;
	}
	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		const HaSummary *s = &node->summary[i];
		const HaMember *other = ha_config_member(&node->hard.config, s->id);
		int ahead = ha_position_compare(s->position, own);

		if (other == NULL || self == NULL || s->id == node->hard.id || s->primary || s->blocks != 0 ||
			!ha_config_electable(&node->hard.config, s->id) || node->peer[s->id].gone)
			continue;
		if (ahead == 0)
			ahead = (other->priority > self->priority) - (other->priority < self->priority);
		if (ahead == 0)
			ahead = s->id < node->hard.id ? 1 : -1;
		before += ahead > 0;
	}
	return before;
}

HaUs
ha_candidate_delay(HaNode *node)
{
	HaUs heartbeat_us = ha_node_heartbeat_us(node);

	return rank(node) * heartbeat_us / 10 + ha_prng_below(&node->prng, (uint32_t) (heartbeat_us / 25));
}

/* ---- Phases ---- */

void
ha_candidate_drop(HaNode *node, HaEffects *fx)
{
	HaUs heartbeat_us = ha_node_heartbeat_us(node);
	uint32_t steps = node->attempts < 5 ? node->attempts + 1 : 6;

	ha_node_move(node, fx, HA_TRIGGER_DROPPED);
	node->phase = HA_PHASE_NONE;
	node->token = (HaToken){0, 0};
	node->attempts++;
	node->lost_us = node->now.boot_us;
	node->campaign_us = node->now.boot_us + heartbeat_us / 10 +
		ha_prng_below(&node->prng, (uint32_t) (steps * heartbeat_us / 2));
}

/* R15: where no other data member votes, only those without a vote can show that the last leader was set back. */
static HaSet
consulted(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	bool alone = ha_config_data_voters(config) == ha_node_self(node) && config->leader == node->hard.id;

	return alone ? ha_config_data(config) & ha_config_no_vote(config) & ~ha_node_self(node) : 0;
}

/*
 * Asks the voters that have not granted, again and again: messages get lost, and a voter may notice the leader's end a
 * moment later.
 */
static void
ask(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;
	const HaMember *self = ha_config_member(config, node->hard.id);
	bool vote = node->phase == HA_PHASE_VOTE;
	HaSet done = node->granted & (node->vouched | ~ha_config_data(config));
	HaSet others = vote ? 0 : consulted(node) & ~node->answered;
	HaMessage *m = ha_node_send(node, fx, (config->voters | config->voters_previous | others) & ~done,
								vote ? HA_MESSAGE_VOTE : HA_MESSAGE_PREVOTE);

	m->term = node->proposed;
	m->position = vote ? node->claimed : ha_node_position(node);
	if (ha_generation_is_going_back(node))
		m->position.wal_term = node->proposed;
	m->priority = self != NULL ? self->priority : 0;
	m->token = node->token;
	m->received_lsn = ha_node_received(node).lsn;
	node->ask_us = node->now.boot_us + ha_node_heartbeat_us(node) / 10;
}

/*
 * The lowest term above `above` that this member may propose. R7: where a witness votes, the data voters have the terms
 * in turns, so that a term has one leader even if the witness votes twice.
 */
static HaTerm
next_term(const HaNode *node, HaTerm above)
{
	HaSet data = ha_config_data_voters(&node->hard.config);
	uint32_t count = ha_set_count(data);
	uint32_t place = ha_set_count(data & (ha_node_self(node) - 1));

	if (count < 2 || data == node->hard.config.voters)
		return above + 1;
	return above + 1 + (place + count - above % count) % count;
}

static void
begin_counting(HaNode *node)
{
	node->granted = node->vouched = ha_node_self(node);
	ha_loss_count_self(node);
}

void
ha_candidate_campaign(HaNode *node, HaEffects *fx, HaToken token)
{
	ha_node_move(node, fx, HA_TRIGGER_CAMPAIGN);
	node->phase = HA_PHASE_PREVOTE;
	node->phase_until_us = node->now.boot_us + prevote_us(node);
	node->campaign_us = HA_US_NEVER;
	node->campaign_at_end = false;
	node->token = token;
	node->answered = node->ahead = node->want_more = node->voted_away = 0;
	begin_counting(node);
	node->proposed = next_term(node, node->hard.term > node->term_seen ? node->hard.term : node->term_seen);

	ask(node, fx);
}

/* Is there a data quorum among the data nodes that granted (R15), with or without the word of the last leader? */
static bool
has_data_quorum(const HaNode *node, bool with_leader)
{
	const HaConfig *config = &node->hard.config;
	HaSet data = ha_config_data_voters(config) & node->vouched & node->granted;
	HaSet doubted = with_leader || !config->rule.sync ? 0 : ha_set_of(config->leader);

	if (with_leader && ha_loss_has_leaders_word(node))
		return true;
	return ha_data_quorum(&config->rule, config->leader, data & ~doubted);
}

static bool
has_quorum(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	return ha_quorum_joint(config, node->granted, config->voters, config->voters_previous);
}

/*
 * A majority of the configured voters, and a data quorum (R15). A last leader that is content with less of its own WAL
 * than another member holds was set back, as by a snapshot of its machine, and vouches for nothing.
 */
static bool
won(const HaNode *node)
{
	if (ha_generation_is_going_back(node))
		return has_quorum(node);
	if (!ha_loss_accepts_self(node) || ha_loss_in_doubt(node))
		return false;
	if (consulted(node) != 0 && ha_lineage_lacks_shown(node))
		return false;
	return has_quorum(node) && has_data_quorum(node, !ha_lineage_lacks_shown(node));
}

/* The other data voters, without a leader that this member has caught up with: no failover waits for that one. */
static HaSet
rivals(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaSet lost = node->caught_up ? ha_set_of(config->leader) : 0;

	return (ha_config_data_voters(config) | consulted(node)) & ~ha_node_self(node) & ~lost;
}

/* A quorum can be one only with an arbiter. */
static bool
is_minority(const HaNode *node)
{
	return !ha_majority(node->granted, node->hard.config.voters) && (rivals(node) & ~node->granted) != 0;
}

/* R57: the leader's silence says nothing about it while this member was cut off from the other voters, too. */
static bool
awaits_leader_after_outage(const HaNode *node)
{
	bool leader_ended = node->wait.since_us != 0 || node->hard.config.leader == node->hard.id;

	return node->reconnected_us != 0 && node->now.boot_us - node->reconnected_us < ha_node_timeout_us(node) &&
		!leader_ended;
}

/*
 * R15: in asynchronous mode any majority elects, also one of witnesses and members that are behind. So a pre-vote gives
 * all data voters a moment to answer, and one with more WAL some time to be elected itself. That spares relaxed
 * commits, too. If the rule binds all commits, they get that moment only when all rests on the word of the last leader.
 */
static bool
stands_back(const HaNode *node)
{
	bool early = (rivals(node) & ~node->answered) != 0 &&
		node->now.boot_us < node->phase_until_us - prevote_us(node) / 2;

	if (node->token.term != 0 || ha_generation_is_going_back(node))
		return false;
	if (awaits_leader_after_outage(node))
		return true;
	if (ha_sync_binds_all(&node->hard.config.rule))
		return early && !has_data_quorum(node, false);
	if (node->attempts < MAJORITY_ATTEMPTS && is_minority(node))
		return true;
	if (node->ahead != 0)
		return node->now.boot_us - node->behind_us < YIELD_TIMEOUTS * ha_node_timeout_us(node);
	return early;
}

/* Its time counts from when a quorum could elect it, so that the wait of R46 is not added to this one. */
static void
begin_standing_back(HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	if (node->ahead != 0 && node->behind_us == 0 &&
		ha_quorum_joint(config, node->granted | node->want_more, config->voters, config->voters_previous))
		node->behind_us = node->now.boot_us;
}

/* Takes the new term, votes for itself, and asks the others. */
static void
ask_for_votes(HaNode *node, HaEffects *fx)
{
	node->claimed = ha_node_position(node);
	if (node->term_seen > node->proposed - 1)
		node->proposed = next_term(node, node->term_seen);
	ha_node_adopt_term(node, fx, node->proposed);
	node->hard.voted_for = node->hard.id;
	node->term_seen = node->proposed;
	node->phase = HA_PHASE_VOTE;
	node->phase_until_us = node->now.boot_us + vote_us(node);
	begin_counting(node);

	ask(node, fx);
}

/* The campaign is won: the first configuration of the term is written. */
static void
become_elected(HaNode *node, HaEffects *fx)
{
	ha_node_move(node, fx, HA_TRIGGER_WON);
	node->phase = HA_PHASE_NONE;
	node->token = (HaToken){0, 0};
	node->hard.election_timeout_ms = node->times.election_timeout_ms; /* no longer one binds it any more (R10) */
	ha_leadership_begin(node, fx);
	/* R25: a leader begins its term by writing the value that it holds again, as version (term, 1). */
	node->hard.config.version = (HaVersion){node->hard.term, 0};
	ha_leadership_write(node, fx);
	ha_node_note(node, fx, HA_NOTE_ELECTED, node->hard.id)->lsn = node->claimed.lsn;
}

void
ha_candidate_progress(HaNode *node, HaEffects *fx)
{
	bool stopped = !node->pg.receiving && node->pg.settled;

	if (node->role != HA_ROLE_CANDIDATE)
		return;
	if (!ha_candidate_eligible(node))
	{
		ha_candidate_drop(node, fx); /* something prevents it from leading meanwhile (R18) */
		return;
	}
	if (node->phase == HA_PHASE_PREVOTE)
		begin_standing_back(node);
	if (node->phase == HA_PHASE_PREVOTE && won(node) && !stands_back(node))
	{
		node->phase = HA_PHASE_MEASURE;
		node->phase_until_us = node->now.boot_us + vote_us(node);
		node->upstream = 0;
	}
	if (node->phase == HA_PHASE_MEASURE && stopped)
		ask_for_votes(node, fx);
	if (node->phase == HA_PHASE_VOTE && won(node))
		become_elected(node, fx);
	else if (node->now.boot_us >= node->phase_until_us)
	{
		node->wait.in_doubt = has_quorum(node) && ha_loss_in_doubt(node);
		ha_candidate_drop(node, fx);
	}
	else
	{
		if (node->phase != HA_PHASE_MEASURE && node->now.boot_us >= node->ask_us)
			ask(node, fx);
		ha_node_wake(node, node->phase == HA_PHASE_MEASURE ? node->phase_until_us : node->ask_us);
		ha_node_wake(node, node->phase_until_us);
	}
}

/* ---- Answers ---- */

/*
 * A voter that has a newer configuration refuses, and sends it. The candidate stores it, so that the next campaign is
 * not refused for the same reason. A committed configuration must not be lost (R11); one that was not committed does no
 * harm. Returns true when it was newer.
 */
static bool
learn_config(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaVersion before = node->hard.config.version;

	if (m->config == NULL || ha_role_leads(node->role) || ha_lineage_undecided(node))
		return false;
	ha_node_adopt_config(node, fx, m->config);
	return ha_version_compare(node->hard.config.version, before) > 0;
}

/* A member that granted an earlier campaign may have lost its vote since. */
static void
count_grant(HaNode *node, const HaMessage *m)
{
	HaId voter = m->from;

	ha_loss_count_grant(node, m);
	if (m->position.lsn != 0)
		node->vouched |= ha_set_of(voter);
	node->granted |= ha_set_of(voter) & (node->hard.config.voters | node->hard.config.voters_previous);
}

/* The last leader is ahead whatever it shows: it may still be recovering, and is waited for while that goes on. */
static void
count_answer(HaNode *node, const HaMessage *m)
{
	HaSet rival = ha_set_of(m->from) & rivals(node);
	bool led = rival != 0 && m->from == node->hard.config.leader;
	bool recovers = led && (m->blocks & HA_BLOCK_RECOVERING) != 0;

	node->answered |= rival;
	node->want_more |= m->refusal == HA_REFUSAL_BEHIND ? ha_set_of(m->from) : 0;
	node->ahead &= ~rival;
	if (recovers ||
		(m->refusal != HA_REFUSAL_NONE && (led || ha_position_compare(m->position, ha_node_position(node)) > 0)))
		node->ahead |= rival;
	if (recovers && m->position.lsn > node->recovered_lsn)
	{
		node->recovered_lsn = m->position.lsn;
		node->behind_us = 0;
	}
}

/*
 * Remembers how much of the last leader's WAL another voter holds, and tells when this member was that leader.
 * What the last leader shows itself may be of a term that it never opened (R12).
 */
static void
note_shown(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	const HaConfig *config = &node->hard.config;
	HaPosition shown = {m->position.wal_term, m->replay_lsn < m->position.lsn ? m->replay_lsn : m->position.lsn};

	if (!ha_set_has((ha_config_data_voters(config) | consulted(node)) & ~ha_set_of(config->leader), m->from) ||
		!ha_history_has_term(&config->history, shown.wal_term) || ha_position_compare(shown, node->shown) < 0)
		return;
	node->shown = shown;
	if (node->set_back || !ha_lineage_lacks_shown(node) || config->leader != node->hard.id || !node->pg.settled)
		return;
	node->set_back = true;
	ha_node_note(node, fx, HA_NOTE_SET_BACK, m->from)->lsn = shown.lsn;
}

void
ha_candidate_prevote_r(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	bool newer = learn_config(node, fx, m);
	bool learned = newer;

	if (m->refusal == HA_REFUSAL_LEADER_HEARD || m->refusal == HA_REFUSAL_NONE)
		node->led_elsewhere_us = m->refusal == HA_REFUSAL_NONE ? 0 : node->now.boot_us;
	if (m->refusal == HA_REFUSAL_TERM && m->term > node->term_seen)
	{
		node->term_seen = m->term; /* the voter's own: the next campaign goes above it */
		learned = true;
	}
	if (node->role == HA_ROLE_CANDIDATE)
		note_shown(node, fx, m);
	/* With a newer configuration in its hands it may not begin an older term, although votes for that still come. */
	if (node->role != HA_ROLE_CANDIDATE || (node->phase != HA_PHASE_PREVOTE && !newer))
		return;
	count_answer(node, m);
	if (m->refusal == HA_REFUSAL_BEHIND && m->bound.term >= node->wait.refused_by.term)
		node->wait.refused_by = m->bound;
	if (m->refusal == HA_REFUSAL_NONE && m->term == node->proposed)
		count_grant(node, m);
	else if (learned)
	{
		ha_candidate_drop(node, fx);
		node->campaign_us = node->now.boot_us;
	}
}

/* R16: only the lost leader could still complete a majority, so the campaign would just wait for its deadline. */
static bool
is_split_vote(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaSet lost = node->caught_up && node->token.term == 0 ? ha_set_of(config->leader) : 0;
	HaSet possible = node->granted | ((config->voters | config->voters_previous) & ~node->voted_away & ~lost);

	return !ha_quorum_joint(config, possible, config->voters, config->voters_previous);
}

void
ha_candidate_vote_r(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	bool learned = learn_config(node, fx, m);
	bool campaigning = node->role == HA_ROLE_CANDIDATE && node->phase == HA_PHASE_VOTE;

	if (m->refusal != HA_REFUSAL_NONE && m->term > node->term_seen)
		node->term_seen = m->term;
	if (!campaigning)
		return;
	if (m->refusal == HA_REFUSAL_NONE && m->term == node->hard.term)
	{
		count_grant(node, m);
		if (node->summary_count == 0)
			ha_round_take_seen(node, m); /* it has heard no leader since its start */
	}
	else if (learned)
	{
		ha_candidate_drop(node, fx);
		node->campaign_us = node->now.boot_us;
	}
	else if (m->refusal == HA_REFUSAL_TERM && m->term == node->hard.term)
	{
		node->voted_away |= ha_set_of(m->from);
		if (is_split_vote(node))
			ha_candidate_drop(node, fx);
	}
}

void
ha_candidate_timeout_now(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaToken token = {m->term, m->round_us};

	if (m->term != node->hard.term || node->leader != m->from || node->role != HA_ROLE_FOLLOWER)
		return;
	if (!ha_node_token_frees(node, token) || !ha_until_over(node->lockout_until, node->now))
		return;
	if ((m->blocks & HA_BLOCK_OTHER_GENERATION) != 0 && !ha_generation_go_back(node))
		return;
	node->token = token;
	if (ha_candidate_eligible(node))
		ha_candidate_campaign(node, fx, token);
	else
		node->token = (HaToken){0, 0};
}
