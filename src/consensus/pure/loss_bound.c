/*
 * loss_bound.c: see loss_bound.h.
 */
#include "consensus/pure/loss_bound.h"

#include "consensus/pure/node_parts.h"

/* R46: the wait ends after so many election timeouts without progress, and in any case after the second number. */
#define STALLED_TIMEOUTS 5
#define WAIT_TIMEOUTS_MAX 100

/* A leader that is only restarting is back before this, and nobody needs to be alerted. */
#define REPORT_TIMEOUTS 3

/* R56: a leader without a majority pauses its heartbeats for so many election timeouts (leader.c), and still lives. */
#define LULL_TIMEOUTS 2

/* ---- Comparing ---- */

/* WAL of a term that the cluster's history has left out is a side branch: its higher term proves nothing. */
static bool
holds(const HaNode *node, HaPosition position, HaPosition wanted)
{
	const HaHistory *history = &node->hard.config.history;
	bool abandoned = position.wal_term > wanted.wal_term && history->count > 0 &&
		position.wal_term < ha_history_last(history)->term && !ha_history_has_term(history, position.wal_term);

	return wanted.lsn == 0 || (ha_position_compare(position, wanted) >= 0 && !abandoned);
}

/* The WAL from where `position` leaves the cluster's history up to `wanted`; at least one byte. */
static uint64_t
distance(const HaNode *node, HaPosition position, HaPosition wanted)
{
	const HaHistory *history = &node->hard.config.history;
	HaLsn common = position.lsn;

	for (uint32_t i = 0; i < history->count; i++)
	{
		if (history->entry[i].term > position.wal_term && history->entry[i].start < common)
			common = history->entry[i].start;
	}
	return wanted.lsn > common ? wanted.lsn - common : 1;
}

/* ---- The leader ---- */

/* The data quorum already protects every commit that a synchronous rule binds (R15). */
static bool
applies(const HaNode *node)
{
	return node->times.loss_bounded && !ha_sync_binds_all(&node->hard.config.rule);
}

/* All WAL from before the promotion counts: nobody knows where its last commit lies. */
static HaLsn
commit_lsn(const HaPg *pg)
{
	return pg->commit_lsn > pg->replay_lsn ? pg->commit_lsn : pg->replay_lsn;
}

/* With synchronous_commit = off the last commits are not on the leader's own disk yet. */
static HaPosition
acknowledged(const HaNode *node)
{
	HaLsn lsn = commit_lsn(&node->pg);

	return ha_node_position_at(node, lsn < node->pg.flush_lsn ? lsn : node->pg.flush_lsn);
}

/* Puts new commits into batches of `width_us`, so that the members need to store a bound only that often. */
static void
record_commits(HaNode *node, HaUs width_us)
{
	HaCommitAges *ages = &node->ages;
	HaCommitBatch *last = ages->count > 0 ? &ages->batch[ages->count - 1] : NULL;
	HaLsn lsn = commit_lsn(&node->pg);

	if (lsn > (last != NULL ? last->lsn : ages->old_lsn))
	{
		if (last != NULL && (node->now.boot_us - last->after_us < width_us || ages->count == HA_COMMIT_BATCHES))
			last->lsn = lsn;
		else
			ages->batch[ages->count++] = (HaCommitBatch){.after_us = ages->read_us, .lsn = lsn};
	}
	ages->read_us = node->now.boot_us;
}

void
ha_loss_advance(HaNode *node)
{
	HaCommitAges *ages = &node->ages;
	HaUs fifth_us = (HaUs) node->times.max_failover_loss_ms * HA_US_PER_MS / 5;

	if (ages->old_lsn == 0)
		*ages = (HaCommitAges){.old_lsn = node->pg.replay_lsn, .read_us = node->now.boot_us - 5 * fifth_us};
	record_commits(node, fifth_us);

	/* The last fifth is the members' time to store it. The leader must be able to meet its own bound after a crash. */
	while (ages->count > 0 && node->now.boot_us - ages->batch[0].after_us >= 4 * fifth_us &&
		   ages->batch[0].lsn <= node->pg.flush_lsn)
	{
		ages->old_lsn = ages->batch[0].lsn;
		ages->count--;
		memmove(&ages->batch[0], &ages->batch[1], ages->count * sizeof(ages->batch[0]));
	}

	/* A large commit takes long to stream. The others should know of it even if this server is killed meanwhile. */
	if (applies(node) && acknowledged(node).lsn > node->bound.acknowledged.lsn + HA_BACKLOG_BYTES)
		node->next_heartbeat_us = node->now.boot_us;
	if (applies(node))
		node->bound = (HaLossBound){node->hard.term, ha_node_position_at(node, ages->old_lsn), acknowledged(node)};
	else if (node->bound.required.lsn != 0 ? !node->write_pending : node->bound.term != node->hard.term)
		node->bound = (HaLossBound){.term = node->hard.term};
}

HaPosition
ha_loss_resignation(const HaNode *node)
{
	if (!applies(node))
		return (HaPosition){0, 0};
	if (node->pg.state == HA_PG_PRIMARY && node->stopping)
		return ha_node_position_at(node, commit_lsn(&node->pg)); /* a clean stop flushes all commits */
	if (node->pg.state == HA_PG_PRIMARY)
		return acknowledged(node);

	/* After a restart any of its WAL may hold a commit, and only recovery finds the end. */
	return node->tail_seen ? ha_node_binding_position(node) : (HaPosition){node->hard.term, HA_LSN_MAX};
}

bool
ha_loss_require_all(HaNode *node)
{
	HaPosition all = node->pg.state == HA_PG_PRIMARY ? acknowledged(node) : ha_node_binding_position(node);

	if (!applies(node) || !node->stopping || all.lsn == 0 ||
		(node->bound.term == node->hard.term && all.lsn <= node->bound.required.lsn))
		return false;
	node->bound = (HaLossBound){node->hard.term, all, all};
	return true;
}

HaLsn
ha_loss_required_lsn(const HaNode *node)
{
	HaSet voters = node->hard.config.voters;
	HaLsn best = ha_quorum(&node->hard.config, ha_node_self(node), voters) ? node->ages.old_lsn : 0;

	if (!applies(node))
		return HA_LSN_MAX;
	for (HaSet s = voters; s != 0; s &= s - 1)
	{
		HaLsn lsn = node->peer[ha_set_first(s)].required_lsn;
		HaSet requiring = ha_node_self(node);

		for (HaSet t = voters; t != 0; t &= t - 1)
			requiring |= node->peer[ha_set_first(t)].required_lsn >= lsn ? ha_set_of(ha_set_first(t)) : 0;
		if (lsn > best && ha_quorum(&node->hard.config, requiring, voters))
			best = lsn;
	}
	return best < node->ages.old_lsn ? best : node->ages.old_lsn;
}

/* ---- The others ---- */

/* A later leader's bound replaces an earlier one, even a higher one: that WAL has left the history. */
static void
adopt(HaLossBound *own, const HaLossBound *bound)
{
	bool newer = bound->required.lsn == 0 ||
		(bound->required.lsn >= own->required.lsn && bound->acknowledged.lsn >= own->acknowledged.lsn);

	if (bound->term > own->term || (bound->term == own->term && newer))
		*own = *bound;
}

void
ha_loss_heartbeat(HaNode *node, const HaMessage *m)
{
	/* A member that is being stopped still answers for a moment, and a deputy ends before the server starts. */
	bool leaves = node->role != HA_ROLE_FOLLOWER || (node->pg.blocks & HA_BLOCK_BEING_COPIED) != 0;

	adopt(&node->bound, &m->bound);
	node->left_early = leaves && node->bound.required.lsn != 0;
	node->wait = (HaLossWait){.unfit = node->pg.told_blocks != 0 || node->pg.no_wal};
}

void
ha_loss_resigned(HaNode *node, const HaMessage *m)
{
	HaLossWait *wait = &node->wait;

	if (m->term < wait->term)
		return;
	if (m->term == node->hard.term || m->stopping)
		adopt(&node->bound, &m->bound);
	node->left_early &= !(m->stopping && m->bound.term == m->term);
	wait->resigned &= m->term == wait->term;
	wait->term = m->term;
	if (!wait->resigned || m->position.lsn != wait->leader_lsn)
		wait->progress_us = node->now.boot_us;
	if (!wait->resigned || ha_position_compare(m->awaited, wait->awaited) < 0)
		wait->awaited = m->awaited;
	if (!wait->resigned)
		wait->since_us = node->now.boot_us;
	wait->resigned = true;
	wait->for_restart = m->primary;
	wait->leader_lsn = m->position.lsn;
	if (m->received_lsn != 0)
		wait->word = (HaLeadersWord){m->version, {m->term, m->received_lsn}};
}

bool
ha_loss_has_leaders_word(const HaNode *node)
{
	const HaLeadersWord *word = &node->wait.word;
	const HaConfig *config = &node->hard.config;

	return config->rule.is_lenient && word->end.lsn != 0 && config->version.term == word->end.wal_term &&
		ha_version_compare(config->version, word->version) <= 0 &&
		ha_position_compare(ha_node_received(node), word->end) >= 0;
}

/* After a resignation timeout_until is zero. The next leader counts from when this member has voted for it. */
void
ha_loss_leave(HaNode *node)
{
	const HaHard *hard = &node->hard;
	bool heard = node->timeout_until.boot_us != 0 &&
		node->now.boot_us < node->timeout_until.boot_us + LULL_TIMEOUTS * ha_node_timeout_us(node);
	bool voted = hard->voted_for != 0 && hard->voted_for != hard->id && node->bound.term < hard->term;

	node->left_early |= node->bound.required.lsn != 0 && (heard || voted);
}

void
ha_loss_miss_leader(HaNode *node, HaSet incompatible)
{
	node->left_early |= ha_set_has(incompatible, node->hard.config.leader);
}

/* A voter whose last `term` is older than the newest timeline has missed that leader altogether. */
static void
count_voter(HaNode *node, HaId id, bool left_early, HaTerm term)
{
	const HaConfig *config = &node->hard.config;
	bool followed = config->history.count == 0 || term >= ha_history_last(&config->history)->term;

	node->wait.any_left_early |= left_early;
	node->wait.any_stayed |= id == config->leader || (!left_early && followed);
}

void
ha_loss_count_self(HaNode *node)
{
	node->wait.any_left_early = node->wait.any_stayed = false;
	count_voter(node, node->hard.id, node->left_early, node->hard.term);
}

/* The arbiter always counts as one that has left early, because no resignation reaches its store. */
void
ha_loss_count_grant(HaNode *node, const HaMessage *m)
{
	bool is_arbiter = ha_set_has(ha_config_arbiter(&node->hard.config), m->from);

	count_voter(node, m->from, is_arbiter || (m->blocks & HA_BLOCK_LEFT_EARLY) != 0, m->bound.term);
}

bool
ha_loss_in_doubt(const HaNode *node)
{
	return applies(node) && node->token.term == 0 && node->wait.any_left_early && !node->wait.any_stayed;
}

/* R46. Received bytes count, because the leader's flushed WAL may end inside a record. */
static bool
must_wait(const HaNode *node, HaId candidate, HaPosition received)
{
	const HaLossWait *wait = &node->wait;

	return candidate != node->hard.config.leader && !holds(node, received, wait->awaited) &&
		node->now.boot_us - wait->progress_us < STALLED_TIMEOUTS * ha_node_timeout_us(node) &&
		node->now.boot_us - wait->since_us < WAIT_TIMEOUTS_MAX * ha_node_timeout_us(node);
}

/* A member that had reported a reason not to lead is the last choice, and not worth any known loss. */
static bool
meets_own_bound(const HaNode *node)
{
	return holds(node, ha_node_position(node), node->bound.required) &&
		(!node->wait.unfit || holds(node, ha_node_received(node), node->bound.acknowledged));
}

bool
ha_loss_accepts(const HaNode *node, const HaMessage *m)
{
	return holds(node, m->position, node->bound.required) && !must_wait(node, m->from, ha_message_received(m));
}

bool
ha_loss_accepts_self(const HaNode *node)
{
	return meets_own_bound(node) && !must_wait(node, node->hard.id, ha_node_received(node));
}

bool
ha_loss_awaits_wal(const HaNode *node)
{
	return node->pg.receiver_running && node->wait.since_us != 0 &&
		must_wait(node, node->hard.id, ha_node_received(node));
}

bool
ha_loss_wal_arrives(const HaNode *node)
{
	return node->leader == 0 && node->wait.received_us != 0 &&
		node->now.boot_us - node->wait.received_us < STALLED_TIMEOUTS * ha_node_timeout_us(node);
}

uint64_t
ha_loss_missing_bytes(const HaNode *node, HaPosition position)
{
	return holds(node, position, node->bound.required) ? 0 : distance(node, position, node->bound.acknowledged);
}

uint64_t
ha_loss_own_missing_bytes(const HaNode *node)
{
	HaPosition position = ha_node_position(node);
	HaLossBound newest = node->bound;

	if (node->pg.state != HA_PG_STANDBY || !node->tail_seen)
		return 0;
	adopt(&newest, &node->wait.refused_by);
	if (meets_own_bound(node) && holds(node, position, newest.required))
		return 0;
	return distance(node, position, newest.acknowledged);
}

/* The term stays when a later leader's configuration arrives, for as long as this member has not joined that leader. */
static void
note_synchronous_term(HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	if (config->version.term != node->hard.joined_term)
		return;
	if (!config->rule.sync)
		node->synchronous_term = 0;
	else if (ha_version_compare(node->committed, config->version) >= 0)
		node->synchronous_term = config->version.term;
}

/* R65: a shutdown can take minutes, and its WAL senders end last. The time for the restart counts from then. */
static void
wait_for_restart(HaNode *node)
{
	HaLossWait *wait = &node->wait;

	if (!wait->for_restart)
		return;
	node->yield_us = node->now.boot_us;
	wait->for_restart = node->pg.receiver_running &&
		node->now.boot_us - wait->since_us < WAIT_TIMEOUTS_MAX * ha_node_timeout_us(node);
}

void
ha_loss_progress(HaNode *node, HaEffects *fx, HaSet stopped)
{
	HaLossWait *wait = &node->wait;
	HaId last = node->hard.config.leader;
	uint64_t missing;

	note_synchronous_term(node);
	if (wait->since_us == 0 && ha_set_has(stopped, last))
	{
		wait->awaited = node->bound.acknowledged;
		wait->since_us = wait->progress_us = node->now.boot_us;
	}
	if (node->leader != 0)
		return;
	wait_for_restart(node);
	if (node->pg.flush_lsn > wait->own_lsn)
		wait->progress_us = node->now.boot_us;
	if (node->pg.flush_lsn > wait->own_lsn && (wait->own_lsn != 0 || wait->resigned))
		wait->received_us = node->now.boot_us;
	if (!node->pg.receiver_running)
		wait->received_us = 0;
	wait->own_lsn = node->pg.flush_lsn;

	/* Only the member that a forced failover would choose reports. */
	missing = ha_loss_own_missing_bytes(node);
	if ((missing == 0 && !wait->in_doubt) || node->ahead != 0 || ha_node_alive(node, last) || wait->blocked_us == 0 ||
		ha_loss_wal_arrives(node))
		wait->blocked_us = node->now.boot_us;
	if (wait->reported || node->now.boot_us - wait->blocked_us < REPORT_TIMEOUTS * ha_node_timeout_us(node))
		return;
	wait->reported = true;
	ha_node_note(node, fx, HA_NOTE_FAILOVER_BLOCKED, last)->value = (int64_t) missing;
}
