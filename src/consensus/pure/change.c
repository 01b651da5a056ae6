/*
 * change.c: see change.h.
 */
#include "consensus/pure/change.h"

#include "consensus/pure/generation.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/lineage.h"
#include "consensus/pure/round.h"
#include "consensus/pure/transfer.h"

/* A data node becomes a voter when it lacks at most this much WAL. */
#define LEARNER_LAG_BYTES_MAX ((HaLsn) 16 * 1024 * 1024)

/* In so many election timeouts the others must have taken the place of a member that is to be dropped. */
#define DROP_TIMEOUTS 2

/* ---- Changes that the leader makes by itself ---- */

/* The first of two writes: the new list of voters beside the old one. */
static void
change_voters(HaNode *node, HaEffects *fx, HaSet voters)
{
	HaConfig *config = &node->hard.config;

	config->voters_previous = config->voters;
	config->voters = voters;
	ha_leadership_write(node, fx);
}

/* May this learner vote from now on (R30)? */
static bool
learner_ready(const HaNode *node, HaId id)
{
	const HaPeer *peer = &node->peer[id];

	if (!ha_node_alive(node, id) || ha_version_compare(peer->stored, node->hard.config.version) != 0)
		return false;
	if (!ha_set_has(ha_config_data(&node->hard.config), id) || id == node->way_back)
		return true;
	return ha_node_peer_holds(node, id,
							  node->pg.flush_lsn > LEARNER_LAG_BYTES_MAX ? node->pg.flush_lsn - LEARNER_LAG_BYTES_MAX :
																		   0);
}

/* The borrower must have answered since the request: with the vote of a dead member this leader would be fenced. */
static HaSet
wanted_voters(const HaNode *node)
{
	bool answered = node->peer[node->borrower].acked_us >= node->borrower_us;

	return ha_config_wanted_voters(&node->hard.config) | (answered ? ha_set_of(node->borrower) : 0);
}

/* Takes one vote away that is not wanted (R47). True when it wrote. */
static bool
withdraw_vote(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;

	for (HaSet s = config->voters & ~wanted_voters(node) & ~ha_set_of(node->borrower); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		HaSet left = config->voters & ~ha_set_of(id);

		if (ha_set_has(config->rule.sync_set & ~ha_config_sync_candidates(config), id))
			continue;
		/* The write needs both majorities, and can't be taken back. */
		if (!ha_quorum_joint(&node->hard.config, ha_node_living(node, ha_round_stored_by(node)), left, config->voters))
			continue;
		change_voters(node, fx, left);
		return true;
	}
	return false;
}

/* Makes one learner a voter, if one is ready. */
static void
admit_learner(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;

	for (HaSet s = wanted_voters(node) & ~config->voters; s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);

		if (id == node->drop_id || !learner_ready(node, id))
			continue;
		change_voters(node, fx, config->voters | ha_set_of(id));
		ha_node_note(node, fx, HA_NOTE_VOTER_ADDED, id);
		return;
	}
}

/* Are enough standbys alive for k_min without this member? */
static bool
replaceable(const HaNode *node, HaId id)
{
	HaSet others = ha_config_sync_candidates(&node->hard.config) & ~ha_node_self(node) & ~ha_set_of(id);

	return ha_set_count(ha_node_living(node, others)) >= (int) node->hard.config.k_min;
}

/* Has a majority of these voters answered since the request? One may have been lost a moment before it. */
static bool
confirmed(const HaNode *node, HaSet voters)
{
	HaSet heard = ha_node_self(node);

	for (HaSet s = voters; s != 0; s &= s - 1)
	{
		if (node->peer[ha_set_first(s)].acked_us >= node->drop_us)
			heard |= ha_set_of(ha_set_first(s));
	}
	return ha_quorum(&node->hard.config, heard, voters);
}

/* When the others don't take the member's place it is given up, so that another request is possible. Returns false. */
static bool
wait_to_drop(HaNode *node, HaEffects *fx)
{
	if (node->now.boot_us - node->drop_us < DROP_TIMEOUTS * ha_node_timeout_us(node))
		return false;
	node->drop_id = 0;
	if (node->request_number != 0)
		ha_node_answer(fx, node->request_number, HA_ANSWER_NEEDED);
	node->request_number = 0;
	return false;
}

/* The next step of dropping drop_id; shift.c takes it out of the synchronous set. True when it wrote. */
static bool
drop_step(HaNode *node, HaEffects *fx)
{
	HaConfig *config = &node->hard.config;
	HaId id = node->drop_id;

	if (id == 0)
		return false;
	if (ha_set_has(config->rule.sync_set, id))
		return wait_to_drop(node, fx);
	if (ha_set_has(config->voters, id))
	{
		/* The write needs both majorities, and can't be taken back. */
		if (!confirmed(node, config->voters & ~ha_set_of(id)) || !confirmed(node, config->voters))
			return wait_to_drop(node, fx);
		change_voters(node, fx, config->voters & ~ha_set_of(id));
		return true;
	}
	node->drop_id = 0;
	ha_config_drop(config, id);
	ha_leadership_write(node, fx);
	ha_node_note(node, fx, HA_NOTE_MEMBER_DROPPED, id);
	return true;
}

void
ha_change_progress(HaNode *node, HaEffects *fx)
{
	HaConfig *config = &node->hard.config;

	if (node->write_pending || node->shift == HA_SHIFT_WRITE)
		return;
	/* Before opening, too: opening may need a member that must be rewound first, which needs the checkpoint (R38). */
	if (node->pg.checkpointed && config->checkpoint_term != node->hard.term)
	{
		config->checkpoint_term = node->hard.term;
		ha_leadership_write(node, fx);
		return;
	}
	if (config->voters_previous != 0)
	{
		/* The new list is committed by a majority of both: the second write removes the old one. */
		config->voters_previous = 0;
		ha_leadership_write(node, fx);
		return;
	}
	if (!drop_step(node, fx) && !withdraw_vote(node, fx))
		admit_learner(node, fx);
}

/* ---- Requests: 0 when the answer waits for the commit of the configuration ---- */

/* Adds the member as a learner. */
static HaAnswer
add_member(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	HaConfig next = node->hard.config;
	HaMember member = request->member;

	for (uint32_t i = 0; i < next.member_count; i++)
	{
		const HaMember *other = &next.member[i];

		if (ha_uuid_equal(&other->incarnation, &member.incarnation))
		{
			fx->answer_id = node->request_id = other->id; /* asked again: it is a member already */
			return HA_ANSWER_DONE;
		}
		if (strcmp(other->name, member.name) == 0 || other->id == member.id)
			return HA_ANSWER_TAKEN;
	}
	if (next.member_count == HA_MEMBERS_MAX)
		return HA_ANSWER_FULL;
	if (member.id == 0)
		member.id = ha_config_free_id(&next);
	next.member[next.member_count++] = member;
	if (!ha_config_valid(&next))
		return HA_ANSWER_INVALID;
	node->hard.config = next;
	node->request_id = member.id;
	node->request_number = request->number;
	memset(&node->peer[member.id], 0, sizeof(HaPeer));
	node->heard_us[member.id] = node->now.boot_us;
	ha_leadership_write(node, fx);
	ha_node_note(node, fx, HA_NOTE_MEMBER_ADDED, member.id);
	return 0;
}

/* Begins to drop the member, if the others can do without it; drop_step() goes on. */
static HaAnswer
drop_member(HaNode *node, const HaRequest *request)
{
	HaSet left = node->hard.config.voters & ~ha_set_of(request->member.id);
	const HaMember *member = ha_config_member(&node->hard.config, request->member.id);
	const HaUuid *meant = &request->member.incarnation;

	/* A number that is free goes to the next one who joins. */
	if (member == NULL || !(ha_uuid_equal(meant, &(HaUuid){{0}}) || ha_uuid_equal(meant, &member->incarnation)))
		return HA_ANSWER_NO_SUCH_MEMBER;
	if (request->member.id == node->hard.id)
		return HA_ANSWER_LEADER_STAYS;
	/* The smaller list of voters needs a majority of its own. */
	if (!ha_quorum(&node->hard.config, ha_node_living(node, left), left))
		return HA_ANSWER_NEEDED;
	/* The synchronous rule must stay satisfiable: lower k_min, or add another member, first. */
	if (ha_set_has(node->hard.config.rule.sync_set, request->member.id) && !replaceable(node, request->member.id))
		return HA_ANSWER_NEEDED;
	node->drop_id = request->member.id;
	node->drop_us = node->next_heartbeat_us = node->now.boot_us;
	node->request_number = request->number;
	node->request_id = request->member.id;
	return 0;
}

/* Stores whether the member is to vote; withdraw_vote() or admit_learner() goes on. */
static HaAnswer
set_vote(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	HaConfig next = node->hard.config;
	HaMember *member = ha_config_member_mut(&next, request->member.id);
	uint32_t no_vote = request->member.flags & HA_MEMBER_NO_VOTE;

	if (member == NULL)
		return HA_ANSWER_NO_SUCH_MEMBER;
	if (no_vote && member->id == node->hard.id)
		return HA_ANSWER_LEADER_STAYS;
	member->flags = (member->flags & ~(uint32_t) HA_MEMBER_NO_VOTE) | no_vote;
	if (no_vote && ha_set_has(next.voters, member->id))
	{
		HaSet left = next.voters & ha_config_wanted_voters(&next);
		bool leaves_set = ha_set_has(next.rule.sync_set & ~ha_config_sync_candidates(&next), member->id);

		if (!ha_quorum_joint(&node->hard.config, ha_node_living(node, next.voters), left, next.voters) ||
			(leaves_set && !replaceable(node, member->id)))
			return HA_ANSWER_NEEDED;
	}
	node->hard.config = next;
	node->request_id = member->id;
	node->request_number = request->number;
	ha_leadership_write(node, fx);
	return 0;
}

/* Changes values of the configuration and writes it. */
static HaAnswer
change_value(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	HaConfig next = node->hard.config;
	HaMember *member = ha_config_member_mut(&next, request->member.id);

	switch (request->kind)
	{
		case HA_REQUEST_SET_SYNC:
			next.is_auto = request->is_auto;
			next.k_min = request->k_min;
			next.k_wanted = request->k_wanted;
			if (next.is_auto)
				next.k_wanted = ha_config_auto_k(&next);
			break;
		case HA_REQUEST_PAUSE:
		case HA_REQUEST_RESUME:
			next.paused = request->kind == HA_REQUEST_PAUSE;
			break;
		default:
			if (member == NULL)
				return HA_ANSWER_NO_SUCH_MEMBER;
			if (request->kind == HA_REQUEST_SET_PRIORITY)
				member->priority = request->member.priority;
			else if (request->kind == HA_REQUEST_SET_TAGS)
				member->flags = (member->flags & ~(uint32_t) HA_MEMBER_TAGS) | (request->member.flags & HA_MEMBER_TAGS);
			else
			{
				memcpy(member->peer_host, request->member.peer_host, sizeof(member->peer_host));
				memcpy(member->sql_host, request->member.sql_host, sizeof(member->sql_host));
				member->peer_port = request->member.peer_port;
				member->sql_port = request->member.sql_port;
			}
			break;
	}
	if (!ha_config_valid(&next))
		return HA_ANSWER_INVALID;
	if (next.paused != node->hard.config.paused)
		ha_node_note(node, fx, next.paused ? HA_NOTE_PAUSED : HA_NOTE_RESUMED, node->hard.id);
	node->hard.config = next;
	node->request_id = request->member.id;
	node->request_number = request->number;
	ha_leadership_write(node, fx);
	return 0;
}

/*
 * More terms than unreachable members may have had meanwhile. With the member's number added, two members that were
 * forced one after the other, neither knowing of it, have two terms, and two histories that can be told apart.
 */
#define FORCED_TERM_JUMP 1000

/*
 * R42: a survivor takes over without a majority. From now on it is the only voter; the others become learners, and vote
 * again when they have joined. The term jumps ahead, so that whatever the others did meanwhile is older. Not possible
 * during the election timeout or the vote lockout: a member that was just started has not heard the leader yet.
 */
static HaAnswer
force(HaNode *node, HaEffects *fx)
{
	HaConfig *config = &node->hard.config;
	HaTerm term = (node->hard.term > node->term_seen ? node->hard.term : node->term_seen) + FORCED_TERM_JUMP +
		node->hard.id;
	bool standby = node->pg.state == HA_PG_STANDBY && ha_node_is_data(node);
	bool free = ha_until_over(node->lockout_until, node->now) && ha_until_over(node->timeout_until, node->now);

	/* The survivor led, and no majority answers it: it is asked again when it has restarted as a standby. */
	if ((node->role == HA_ROLE_LEADER || node->role == HA_ROLE_OPENING) && !ha_node_lease_valid(node, node->now))
		ha_leadership_end(node, fx, HA_TRIGGER_FORCED);
	if ((node->role != HA_ROLE_FOLLOWER && node->role != HA_ROLE_CANDIDATE) || !standby || node->leader != 0 || !free)
		return HA_ANSWER_NOT_READY;
	ha_lineage_own_up(node, term - FORCED_TERM_JUMP / 2);
	ha_node_adopt_term(node, fx, term);
	node->hard.voted_for = node->hard.id;
	node->term_seen = term;
	node->upstream = 0;
	node->phase = HA_PHASE_NONE;
	node->vote_pending = false;
	node->claimed = (HaPosition){0, 0};
	config->voters = ha_node_self(node);
	config->voters_previous = 0;
	config->rule = (HaSyncRule){.sync = config->rule.sync,
								.k = 0,
								.sync_set = config->rule.sync ? ha_node_self(node) : 0,
								.is_lenient = config->rule.is_lenient};
	config->k_min = 0;
	config->paused = false;
	config->forced_term = term;
	config->version = (HaVersion){term, 0};
	ha_node_move(node, fx, HA_TRIGGER_FORCED);
	ha_leadership_begin(node, fx);
	ha_leadership_write(node, fx);
	ha_node_note(node, fx, HA_NOTE_FORCED, node->hard.id);
	return HA_ANSWER_DONE;
}

/* Is another change in progress? */
static bool
busy(const HaNode *node)
{
	return node->write_pending || node->hard.config.voters_previous != 0 || node->shift == HA_SHIFT_WRITE ||
		node->request_number != 0 || node->drop_id != 0 || node->borrower != 0;
}

/* Carries a request out, or says why not; 0 = the answer waits for the commit. */
static HaAnswer
carry_out(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	/* Before opening, too: opening may wait for a member that only an operator can replace (R37). */
	bool leading = node->role == HA_ROLE_LEADER || node->role == HA_ROLE_OPENING;

	if (request->kind == HA_REQUEST_FORCE)
		return force(node, fx);
	if (request->kind == HA_REQUEST_GO_BACK && request->member.id == node->hard.id)
		return node->leader == 0 && ha_generation_go_back(node) ? HA_ANSWER_DONE : HA_ANSWER_NOT_READY;
	if (!leading)
		return node->role == HA_ROLE_TRANSFERRING ? HA_ANSWER_BUSY : HA_ANSWER_NOT_LEADER;
	if (busy(node))
		return HA_ANSWER_BUSY;
	switch (request->kind)
	{
		case HA_REQUEST_ADD_MEMBER:
			return add_member(node, fx, request);
		case HA_REQUEST_DROP_MEMBER:
			return drop_member(node, request);
		case HA_REQUEST_TRANSFER:
		case HA_REQUEST_GO_BACK:
			return ha_transfer_request(node, fx, request);
		case HA_REQUEST_SET_VOTE:
			return set_vote(node, fx, request);
		case HA_REQUEST_RESUME:
			/* After the pause the lease counts again: it must run before (R29). */
			if (node->now.boot_us >= ha_round_lease(node))
				return HA_ANSWER_BUSY;
			return change_value(node, fx, request);
		case HA_REQUEST_SET_PRIORITY:
		case HA_REQUEST_SET_TAGS:
		case HA_REQUEST_SET_ADDRESS:
		case HA_REQUEST_SET_SYNC:
		case HA_REQUEST_PAUSE:
			return change_value(node, fx, request);
		default:
			return HA_ANSWER_INVALID;
	}
}

void
ha_change_request(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	HaAnswer answer = HA_ANSWER_NOT_LEADER;
	HaId id;

	if (node->role != HA_ROLE_HELD)
		answer = carry_out(node, fx, request);
	if (answer == 0)
		return; /* it is answered when the change is committed */
	id = fx->answer_id;
	ha_node_answer(fx, request->number, answer);
	fx->answer_id = id;
}
