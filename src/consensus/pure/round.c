/*
 * round.c: see round.h.
 */
#include "consensus/pure/round.h"

#include "consensus/pure/leadership.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/silence.h"

/* ---- Lease ---- */

/*
 * The election timeout that counts for a lease from start_us on, when the setting was changed: the shorter one, if a
 * member may have answered a round that named that one.
 */
static uint32_t
timeout_since(const HaNode *node, HaUs start_us)
{
	bool before = start_us < node->timeout_used_us;

	return before && node->timeout_before_ms < node->timeout_used_ms ? node->timeout_before_ms : node->timeout_used_ms;
}

/* Those who have answered this round or a later one. */
static HaSet
answered_since(const HaNode *node, HaUs round_us)
{
	HaSet set = ha_node_self(node);

	for (HaSet s = node->hard.config.voters | node->hard.config.voters_previous; s != 0; s &= s - 1)
		set |= node->peer[ha_set_first(s)].acked_us >= round_us ? ha_set_of(ha_set_first(s)) : 0;
	return set;
}

/* R50. Both lists count: unlike majorities, the quorums before and after the arbiter joins need not overlap. */
static HaUs
start_with_arbiter(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaUs start_us = 0;

	for (HaSet s = config->voters | config->voters_previous; s != 0; s &= s - 1)
	{
		HaUs round_us = ha_set_first(s) == node->hard.id ? node->round_us : node->peer[ha_set_first(s)].acked_us;
		HaSet answered = answered_since(node, round_us);

		if (!ha_quorum_joint(config, answered, config->voters, config->voters_previous))
			continue;
		start_us = round_us > start_us && round_us >= node->floor_us ? round_us : start_us;
	}
	return start_us;
}

static bool
needs_arbiter(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaUs recent_us = node->now.boot_us - ha_node_heartbeat_us(node) * 3 / 2;
	HaSet arbiter = ha_config_arbiter(config);

	return arbiter != 0 &&
		((config->voters | config->voters_previous) & ~arbiter &
		 ~answered_since(node, recent_us > node->floor_us ? recent_us : node->floor_us)) != 0;
}

HaUs
ha_round_lease(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaUs acked_us[HA_ID_MAX + 1]; /* of the voters only */
	HaUs start_us;

	for (HaSet s = config->voters; s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		HaUs round_us = id == node->hard.id ? node->round_us : node->peer[id].acked_us;

		acked_us[id] = round_us >= node->floor_us ? round_us : 0;
	}
	start_us = ha_config_arbiter(config) != 0 ? start_with_arbiter(node) : ha_lease_start(acked_us, config->voters);
	return start_us == 0 ? 0 : ha_lease_end(start_us, timeout_since(node, start_us));
}

/* The end of the lease by the role and by the pause (R29). */
static HaUs
lease_now(const HaNode *node)
{
	if (node->role != HA_ROLE_LEADER)
		return 0;
	if (node->hard.config.paused && node->pause_committed)
		return HA_US_NEVER;
	return ha_round_lease(node);
}

void
ha_round_publish_lease(HaNode *node, HaEffects *fx)
{
	HaUs until_us = lease_now(node);
	bool valid = node->now.boot_us < until_us;

	if (until_us != node->lease_until_us)
	{
		node->lease_until_us = until_us;
		fx->acts |= HA_ACT_LEASE;
	}
	if (node->role != HA_ROLE_LEADER)
		return;
	if (valid)
		ha_node_wake(node, until_us);
	if (valid == node->fenced)
	{
		node->fenced = !valid;
		ha_node_note(node, fx, valid ? HA_NOTE_UNFENCED : HA_NOTE_FENCED, node->hard.id)->value = valid ?
			0 :
			node->timeout_used_ms;
	}
}

HaSet
ha_round_stored_by(const HaNode *node)
{
	HaSet set = ha_node_self(node);

	for (HaSet s = ha_config_members(&node->hard.config); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);

		if (ha_version_compare(node->peer[id].stored, node->hard.config.version) == 0)
			set |= ha_set_of(id);
	}
	return set;
}

/* ---- Sending and hearing ---- */

uint32_t
ha_round_seen_ms(const HaNode *node, HaId id)
{
	HaUs ms = (node->now.boot_us - node->heard_us[id]) / HA_US_PER_MS;

	return ms < UINT32_MAX ? (uint32_t) ms : UINT32_MAX;
}

HaSet
ha_round_newcomers(const HaNode *node)
{
	return node->pg.copies & ~(node->hard.config.voters | node->hard.config.voters_previous);
}

void
ha_round_take_seen(HaNode *node, const HaMessage *m)
{
	for (uint32_t i = 0; i < m->summary_count; i++)
		node->heard_us[m->summary[i].id] = node->now.boot_us - (HaUs) m->summary[i].seen_ms * HA_US_PER_MS;
}

/* So long a member that left to be copied is taken to be on it, until its deputy answers. */
#define COPY_BEGINS_MS (60 * 1000)

static uint32_t
blocks_of(const HaNode *node, HaId id)
{
	uint32_t blocks = node->peer[id].blocks |
		(node->peer[id].stale_count >= HA_STALE_MESSAGES_MAX ? HA_BLOCK_WENT_BACK : 0);

	if (ha_set_has(ha_round_newcomers(node), id))
		return blocks | HA_BLOCK_BEING_COPIED;
	return ha_round_seen_ms(node, id) < COPY_BEGINS_MS ? blocks : blocks & ~(uint32_t) HA_BLOCK_BEING_COPIED;
}

/* The views would otherwise name a standby that has just stopped as the successor, for one more election timeout. */
static uint32_t
told_seen_ms(const HaNode *node, HaId id)
{
	uint32_t seen_ms = ha_round_seen_ms(node, id);

	if (node->peer[id].has_stopped && seen_ms <= node->times.election_timeout_ms)
		return node->times.election_timeout_ms + 1;
	return seen_ms;
}

/* What this leader knows of each member, for the heartbeats. */
static void
summarize(HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	node->summary_count = config->member_count;
	for (uint32_t i = 0; i < config->member_count; i++)
	{
		HaId id = config->member[i].id;
		const HaPeer *peer = &node->peer[id];

		node->summary[i] = (HaSummary){
			.id = id,
			.seen_ms = told_seen_ms(node, id),
			.joined_term = peer->joined_term,
			.position = peer->position,
			.replay_lsn = peer->replay_lsn,
			.blocks = blocks_of(node, id),
			.primary = peer->primary,
			.missing_bytes = peer->missing_bytes,
			.unreachable = peer->unreachable,
		};
		if (id != node->hard.id)
			continue;
		node->summary[i].seen_ms = 0;
		node->summary[i].joined_term = node->hard.term;
		node->summary[i].position = ha_node_held(node);
		node->summary[i].blocks = node->pg.told_blocks;
		node->summary[i].replay_lsn = node->pg.replay_lsn;
		node->summary[i].primary = node->pg.state == HA_PG_PRIMARY;
		node->summary[i].relaxes = node->pg.relaxes;
	}
}

/* The fields that are the same for all receivers. */
static void
fill_heartbeat(const HaNode *node, HaMessage *m)
{
	m->round_us = node->round_us;
	m->election_timeout_ms = node->times.election_timeout_ms;
	m->committed = node->committed;
	m->needs_arbiter = needs_arbiter(node);
	m->heir = node->now.boot_us < node->heir_until_us ? node->heir : 0;
	m->summary = node->summary;
	m->summary_count = node->summary_count;
}

/*
 * From this round on the changed election timeout is used. Only two are remembered: rounds that named an earlier one no
 * longer count.
 */
static void
use_timeout(HaNode *node)
{
	if (node->floor_us < node->timeout_used_us)
		node->floor_us = node->timeout_used_us;
	node->timeout_before_ms = node->timeout_used_ms;
	node->timeout_used_ms = node->times.election_timeout_ms;
	node->timeout_used_us = node->round_us;
}

void
ha_round_send(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;
	HaSet all = ha_config_members(config);
	HaSet stored = ha_round_stored_by(node);
	bool hurry = node->write_pending || node->role == HA_ROLE_TRANSFERRING || node->role == HA_ROLE_OPENING;
	HaMessage *m;

	node->round_us = node->now.boot_us > node->round_us ? node->now.boot_us : node->round_us + 1;
	if (node->timeout_used_ms != node->times.election_timeout_ms)
		use_timeout(node);
	node->next_heartbeat_us = node->now.boot_us + ha_node_heartbeat_us(node) / (hurry ? 10 : 1);
	summarize(node);
	ha_silence_asked(node, all & ~(needs_arbiter(node) ? 0 : ha_config_arbiter(config)));
	if ((all & ~stored) != 0)
	{
		m = ha_node_send(node, fx, all & ~stored, HA_MESSAGE_HEARTBEAT);
		fill_heartbeat(node, m);
		m->config = config;
	}
	if ((all & stored & ~ha_node_self(node)) != 0)
		fill_heartbeat(node, ha_node_send(node, fx, all & stored, HA_MESSAGE_HEARTBEAT));
}

void
ha_round_answer(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	HaPeer *peer = &node->peer[m->from];

	if (m->term > node->hard.term)
	{
		if (m->term > node->term_seen)
			node->term_seen = m->term;
		if (ha_role_leads(node->role) || node->role == HA_ROLE_RESIGNING)
		{
			ha_leadership_end(node, fx, HA_TRIGGER_DEPOSED);
			ha_node_adopt_term(node, fx, m->term);
		}
		return;
	}
	if (!ha_role_leads(node->role) || m->term < node->hard.term || m->round_us > node->round_us)
		return;
	node->heard_us[m->from] = node->now.boot_us;
	if (m->round_us != 0) /* The relay answers with round 0 when it has not asked etcd (R50). */
		ha_silence_answered(node, m->from, m->round_us);
	if (m->round_us > peer->acked_us)
		peer->acked_us = m->round_us;
	if (ha_version_compare(m->version, peer->stored) > 0)
		peer->stored = m->version;
	peer->joined_term = m->joined_term;
	peer->position = m->position;
	peer->replay_lsn = m->replay_lsn;
	peer->blocks = m->blocks;
	peer->primary = m->primary;
	peer->gone = peer->has_stopped = m->stopping;
	peer->unreachable = m->unreachable;
	peer->missing_bytes = m->position.lsn != 0 ? ha_loss_missing_bytes(node, m->position) : 0;
	if (m->bound.term == 0 || m->bound.term == node->hard.term)
		peer->required_lsn = m->bound.term == 0 ? HA_LSN_MAX : m->bound.required.lsn;
}
