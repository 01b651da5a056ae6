/*
 * transfer.c: see transfer.h.
 */
#include "consensus/pure/transfer.h"

#include "consensus/pure/generation.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/round.h"

#define TRANSFER_TIMEOUT_US (1000 * HA_US_PER_MS)
#define TRANSFER_SENT_TIMEOUT_US (500 * HA_US_PER_MS)
#define SLOW_DRAIN_US (5 * HA_US_PER_MS)

/* R59: the member decides by its history. This keeps a request that must fail from ending the leader's sessions. */
static bool
may_be_way_back(const HaNode *node, HaId id)
{
	const HaConfig *config = &node->hard.config;
	const HaPeer *peer = &node->peer[id];

	return ha_config_may_succeed(config, id) && ha_node_alive(node, id) &&
		(peer->blocks & HA_BLOCK_OTHER_GENERATION) != 0 && (peer->blocks & ~(uint32_t) HA_BLOCKS_GOING_BACK) == 0 &&
		ha_history_generation(&config->history) != 0 && peer->position.lsn > config->history.entry[0].start;
}

/* Can the member take over now? It is alive, receives this term's WAL, and nothing prevents it from leading. */
static bool
fit(const HaNode *node, HaId id, uint32_t accepted)
{
	const HaPeer *peer = &node->peer[id];

	if (id == node->way_back)
		return may_be_way_back(node, id);
	return id != node->hard.id && ha_config_may_succeed(&node->hard.config, id) && ha_node_alive(node, id) &&
		peer->joined_term == node->hard.term && (peer->blocks & ~accepted) == 0 && !peer->primary;
}

/* Commits would be held in vain for a member that cannot replay its WAL within a switchover. */
static bool
is_far_behind(const HaNode *node, HaId id)
{
	return id != node->way_back && node->peer[id].position.lsn > node->peer[id].replay_lsn + HA_TRANSFER_BACKLOG_BYTES;
}

/* The member cancels the queries that hold up its replay, and keeps its receiver meanwhile. */
static void
name_heir(HaNode *node, HaId id)
{
	node->heir = id;
	node->heir_until_us = node->now.boot_us + TRANSFER_TIMEOUT_US;
}

/* A member that is not far behind with the most WAL, then with the highest priority; 0 = none can take over. */
static HaId
best_target(const HaNode *node, uint32_t accepted)
{
	const HaConfig *config = &node->hard.config;
	HaId best = 0;

	for (HaSet s = ha_config_data(config); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		int ahead;

		if (!fit(node, id, accepted))
			continue;
		if (best == 0)
		{
			best = id;
			continue;
		}
		ahead = is_far_behind(node, best) - is_far_behind(node, id);
		ahead = ahead != 0 ? ahead : ha_position_compare(node->peer[id].position, node->peer[best].position);
		if (ahead > 0 ||
			(ahead == 0 && ha_config_member(config, id)->priority > ha_config_member(config, best)->priority))
			best = id;
	}
	return best;
}

HaAnswer
ha_transfer_begin(HaNode *node, HaEffects *fx, HaId target, uint32_t accepted)
{
	bool leads = node->role == HA_ROLE_LEADER || node->role == HA_ROLE_OPENING;

	if (target == 0)
		target = best_target(node, accepted);
	else if (ha_config_member(&node->hard.config, target) == NULL)
		return HA_ANSWER_NO_SUCH_MEMBER;
	if (!leads || target == 0 || !fit(node, target, accepted) || !ha_set_has(node->hard.config.voters, target) ||
		node->hard.config.paused || node->shift != HA_SHIFT_NONE)
		return HA_ANSWER_NOT_READY;

	if (node->pg.told_blocks & HA_BLOCK_MISCONFIGURED & ~accepted)
		return HA_ANSWER_MISCONFIGURED;
	if (target != node->way_back)
		name_heir(node, target);
	if (is_far_behind(node, target))
		return HA_ANSWER_NOT_READY;

	node->target = target;
	node->transfer_lsn = 0;
	node->transfer_sent = false;
	ha_node_move(node, fx, HA_TRIGGER_TRANSFER);
	node->role_until_us = node->now.boot_us + TRANSFER_TIMEOUT_US;
	node->next_heartbeat_us = node->now.boot_us;
	node->opened = node->gate.open;
	node->gate.open = true; /* closing an open gate tells when the last commit has ended */
	ha_node_close(node, fx);
	ha_node_note(node, fx, HA_NOTE_HANDING_OVER, target);
	return HA_ANSWER_DONE;
}

static HaAnswer
begin_or_lend_vote(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	const HaConfig *config = &node->hard.config;
	HaId target = request->member.id != 0 ? request->member.id : best_target(node, 0);

	if (ha_set_has(config->voters, target) || !fit(node, target, 0) || is_far_behind(node, target) || config->paused)
		return ha_transfer_begin(node, fx, target, 0);
	if (node->pg.told_blocks & HA_BLOCK_MISCONFIGURED)
		return HA_ANSWER_MISCONFIGURED;
	node->borrower = target;
	node->borrower_us = node->next_heartbeat_us = node->now.boot_us;
	node->request_number = request->number;
	return 0;
}

HaAnswer
ha_transfer_request(HaNode *node, HaEffects *fx, const HaRequest *request)
{
	HaAnswer answer;

	if (request->kind == HA_REQUEST_GO_BACK && request->member.id == 0)
		return HA_ANSWER_NO_SUCH_MEMBER;
	node->way_back = request->kind == HA_REQUEST_GO_BACK ? request->member.id : 0;
	answer = begin_or_lend_vote(node, fx, request);

	/* A leader with priority 0 looks for an heir in this very step, and must not choose one that was refused. */
	if (answer != 0 && answer != HA_ANSWER_DONE)
		node->way_back = 0;
	return answer;
}

/* Begins the switchover once its target votes. change.c gives that vote, and takes it back if this member stays. */
static void
await_borrower(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;
	bool votes = ha_set_has(config->voters, node->borrower) && config->voters_previous == 0 && !node->write_pending;

	/* A step has room for one answer. */
	if ((fx->acts & HA_ACT_REPLY) || (!votes && node->now.boot_us - node->borrower_us < TRANSFER_TIMEOUT_US))
		return;
	ha_node_answer(fx, node->request_number,
				   votes ? ha_transfer_begin(node, fx, node->borrower, 0) : HA_ANSWER_NOT_READY);
	node->borrower = 0;
	node->request_number = 0;
	ha_node_wake(node, node->now.boot_us);
}

/* The target did not take over in time: this member goes on leading, with new rounds. */
static void
take_back(HaNode *node, HaEffects *fx)
{
	ha_node_note(node, fx, HA_NOTE_TRANSFER_ABORTED, node->target);
	ha_node_move(node, fx, node->opened ? HA_TRIGGER_TAKEN_BACK : HA_TRIGGER_WITHHELD);
	node->target = 0;
	node->way_back = 0;
	node->transfer_sent = false;
	node->floor_us = node->round_us + 1;
	node->next_heartbeat_us = node->majority_us = node->now.boot_us;
	node->lull_us = 0; /* no heartbeats were sent meanwhile */
	node->gate.open = node->opened;
	node->gate.silent = false;
	node->gate.successor = 0;
	ha_node_publish_gate(node, fx);
}

/* Tells all members that no commit is in flight any more; lsn: the end of the WAL. */
static void
send_resignation(HaNode *node, HaEffects *fx, HaLsn lsn)
{
	HaMessage *m;

	(void) ha_loss_require_all(node);
	node->resigned_lsn = lsn;
	m = ha_node_send(node, fx, ha_config_members(&node->hard.config), HA_MESSAGE_RESIGN);
	m->round_us = node->round_us;
	m->position = (HaPosition){node->hard.term, lsn};
	m->stopping = node->stopping;
	m->primary = node->may_restart;
	if (node->pg.state == HA_PG_PRIMARY)
		m->received_lsn = node->pg.flush_lsn; /* A synchronous commit is flushed before it is acknowledged (R64). */
	m->awaited = ha_loss_resignation(node);
}

void
ha_transfer_drained(HaNode *node, HaEffects *fx, HaLsn lsn)
{
	if (node->role == HA_ROLE_TRANSFERRING && !node->transfer_sent)
		node->transfer_lsn = lsn;
	if (node->role != HA_ROLE_RESIGNING)
		return;
	send_resignation(node, fx, lsn);
	ha_node_move(node, fx, HA_TRIGGER_DRAINED);
}

void
ha_transfer_resign(HaNode *node, HaEffects *fx, HaResignReason reason)
{
	node->may_restart = reason == HA_RESIGN_RESTARTING;
	node->stopping = reason == HA_RESIGN_STOPPING || node->may_restart;
	if (node->role == HA_ROLE_RESIGNING || node->role == HA_ROLE_RESIGNED || node->role == HA_ROLE_REJOINING ||
		node->role == HA_ROLE_HELD)
		return;
	node->resigned_lsn = 0;
	if (ha_role_leads(node->role))
	{
		/* Closing an open gate makes a new generation, which tells when the last commit of the old one has ended. */
		node->gate.open = true;
		node->gate.successor = 0; /* any member may be elected now */
		ha_leadership_end(node, fx, HA_TRIGGER_RESIGN);
		return;
	}
	ha_node_close(node, fx);
	if (node->stopping)
		ha_loss_leave(node);
	node->phase = HA_PHASE_NONE;
	node->vote_pending = false;
	ha_node_move(node, fx, HA_TRIGGER_RESIGN);
}

/*
 * Lets the target campaign when it holds all WAL. First it must hold what was written until the last commit ended. Then
 * this server has to stop writing WAL: it would have to be rewound for whatever the target does not have.
 */
static void
hand_over(HaNode *node, HaEffects *fx)
{
	bool goes_back = node->target == node->way_back;
	bool has_wal = goes_back || ha_node_peer_holds(node, node->target, node->transfer_lsn);
	HaMessage *m;

	if (node->transfer_sent || node->transfer_lsn == 0 || !has_wal)
		return;

	/* The target stops its receiver to campaign, and PostgreSQL starts none again before its replay has ended. */
	if (!goes_back && node->peer[node->target].replay_lsn + HA_BACKLOG_BYTES < node->transfer_lsn)
		return;
	if (!node->gate.silent)
	{
		node->gate.silent = true;
		node->gate.successor = node->target;
		node->transfer_lsn = 0;
		node->role_until_us = node->now.boot_us + TRANSFER_TIMEOUT_US;
		ha_node_publish_gate(node, fx);
		return;
	}
	m = ha_node_send(node, fx, ha_set_of(node->target), HA_MESSAGE_TIMEOUT_NOW);
	m->round_us = node->round_us;
	m->position = (HaPosition){node->hard.term, node->transfer_lsn};
	m->blocks = goes_back ? HA_BLOCK_OTHER_GENERATION : 0;
	node->transfer_sent = true;
	node->role_until_us = node->now.boot_us + TRANSFER_SENT_TIMEOUT_US;
}

/*
 * R55: a commit in flight holds up the resignation, and may outlast the ha worker. None is acknowledged any more, so
 * a last heartbeat can already name the final bound.
 */
static void
send_bound_before_drain(HaNode *node, HaEffects *fx)
{
	if (node->now.boot_us < node->lost_us + SLOW_DRAIN_US)
		ha_node_wake(node, node->lost_us + SLOW_DRAIN_US);
	else if (ha_loss_require_all(node))
		ha_round_send(node, fx);
}

void
ha_transfer_progress(HaNode *node, HaEffects *fx)
{
	bool late = node->now.boot_us >= node->role_until_us;

	if (node->borrower != 0)
		await_borrower(node, fx);
	if (node->borrower == 0 && node->role != HA_ROLE_TRANSFERRING)
		node->way_back = 0;
	/* Commits with synchronous_commit = off reach the disk only after the first resignation. */
	if (node->role == HA_ROLE_RESIGNED && node->resigned_lsn != 0 && ha_loss_require_all(node))
		send_resignation(node, fx, node->resigned_lsn);
	if (node->role == HA_ROLE_RESIGNING && node->stopping && node->pg.state == HA_PG_PRIMARY)
		send_bound_before_drain(node, fx);
	if (node->role == HA_ROLE_RESIGNING || node->role == HA_ROLE_RESIGNED)
	{
		/* A commit that never ends must not exclude this member for ever. The others have heard of no resignation then.
		 */
		if (late)
			ha_node_move(node, fx, node->role == HA_ROLE_RESIGNED ? HA_TRIGGER_DROPPED : HA_TRIGGER_DRAINED);
		ha_node_wake(node, node->role_until_us);
		return;
	}
	if (node->role != HA_ROLE_TRANSFERRING)
		return;
	if (late)
	{
		take_back(node, fx);
		return;
	}
	hand_over(node, fx);
	ha_node_wake(node, node->role_until_us);
}
