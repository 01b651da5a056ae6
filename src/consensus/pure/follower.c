/*
 * follower.c: see follower.h.
 */
#include "consensus/pure/follower.h"

#include "consensus/pure/candidate.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/lineage.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/round.h"

/* How long this member waits for the last WAL of a stopping leader before it campaigns without it. */
#define STOPPING_WAIT_US (250 * HA_US_PER_MS)

/* ---- Heartbeats ---- */

/*
 * May this heartbeat's term be taken now? A data node that still receives WAL from an older leader stops its receiver
 * first, and answers a later heartbeat (R13). It does not campaign against the new one meanwhile.
 */
static bool
ready_for_term(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	if (m->term == node->hard.term || !ha_node_is_data(node) || !node->pg.receiving)
		return true;
	if (node->role == HA_ROLE_CANDIDATE)
		ha_candidate_drop(node, fx);
	node->leader = 0;
	node->upstream = 0;
	return false;
}

/* R61: the leader need not wait for a standby whose server is ending. */
static bool
is_ending(const HaNode *node)
{
	return node->times.judges_pace && node->role == HA_ROLE_RESIGNED && ha_node_is_data(node);
}

/* Tells the leader what this member holds; the answer to a round supports its lease. */
static HaMessage *
answer_round(HaNode *node, HaEffects *fx, HaId leader, HaUs round_us)
{
	HaMessage *r = ha_node_send(node, fx, ha_set_of(leader), HA_MESSAGE_HEARTBEAT_R);

	r->round_us = round_us;
	r->joined_term = node->hard.joined_term;
	r->position = ha_node_held(node);
	r->replay_lsn = node->pg.replay_lsn;
	r->blocks = node->pg.blocks | node->pg.told_blocks;
	if (node->pg.no_wal && (r->blocks & HA_BLOCK_WAL_REMOVED) == 0)
		r->blocks |= HA_BLOCK_NO_WAL;
	r->primary = node->pg.state == HA_PG_PRIMARY;
	r->stopping = is_ending(node);
	return r;
}

void
ha_follower_say_goodbye(HaNode *node, HaEffects *fx)
{
	if (node->leader != 0 && is_ending(node))
		answer_round(node, fx, node->leader, 0);
}

/* This member's own leadership or campaign ends before it follows. */
static void
yield(HaNode *node, HaEffects *fx, HaTerm term)
{
	if (ha_role_leads(node->role) || node->role == HA_ROLE_RESIGNING)
		ha_leadership_end(node, fx, HA_TRIGGER_DEPOSED);
	else if (node->role == HA_ROLE_CANDIDATE)
		ha_candidate_drop(node, fx);
	if (term > node->hard.term)
		ha_node_adopt_term(node, fx, term);
}

/* Does the leader hear a majority, by the summary in its last heartbeat? */
static bool
leader_hears_majority(const HaNode *node, uint32_t election_timeout_ms)
{
	const HaConfig *config = &node->hard.config;
	HaSet heard = 0;

	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		if (node->summary[i].seen_ms <= election_timeout_ms)
			heard |= ha_set_of(node->summary[i].id);
	}
	return ha_quorum_joint(config, heard, config->voters, config->voters_previous);
}

/* Notes a new leader. One that was lost and is back in the same term is noted when it hears a majority again (S17). */
static void
tell_leader(HaNode *node, HaEffects *fx, uint32_t election_timeout_ms)
{
	bool same = node->term_told == node->hard.term;

	if (same && (node->leader_told == node->leader || !leader_hears_majority(node, election_timeout_ms)))
		return;
	node->leader_told = node->leader;
	node->term_told = node->hard.term;
	node->attempt_told = false;
	ha_node_note(node, fx, HA_NOTE_LEADER_FOUND, node->leader);
}

/* R10: the lockout after a start must outlast all that this member has confirmed, and need not last longer. */
static void
confirm_timeout(HaNode *node, HaEffects *fx, uint32_t timeout_ms)
{
	HaUntil until = ha_until(node->now, (HaUs) timeout_ms * HA_US_PER_MS);
	bool outlasts = ha_until_over(ha_until_later(node->timeout_until, node->lockout_until),
								  (HaNow){.boot_us = until.boot_us, .mono_us = until.mono_us});

	if (timeout_ms == node->hard.election_timeout_ms || (timeout_ms < node->hard.election_timeout_ms && !outlasts))
		return;
	node->hard.election_timeout_ms = timeout_ms;
	fx->persist = true;
}

void
ha_follower_heartbeat(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	if (m->term < node->hard.term)
	{
		answer_round(node, fx, m->from, m->round_us); /* the higher term in the answer deposes the old leader */
		return;
	}
	/*
	 * Who knows of a later leader by its configuration alone gives an earlier one no time (R9): that one may take a
	 * member that has joined anew for a former one of its number.
	 */
	if (m->term < node->hard.config.version.term)
		return;
	if (m->election_timeout_ms < HA_ELECTION_TIMEOUT_MS_MIN || m->election_timeout_ms > HA_ELECTION_TIMEOUT_MS_MAX ||
		!ready_for_term(node, fx, m))
		return;
	if (m->term == node->hard.term)
	{
		bool one = !ha_role_leads(node->role) && (node->leader == 0 || node->leader == m->from);

		if (!ha_node_require(node, fx, one, "a term has one leader"))
			return;
	}
	yield(node, fx, m->term);
	if (node->role == HA_ROLE_HELD)
		return;

	confirm_timeout(node, fx, m->election_timeout_ms);
	if (m->config != NULL)
		ha_node_adopt_config(node, fx, m->config);
	if (node->role == HA_ROLE_HELD)
		return;
	ha_lineage_compare_with_leader(node); /* by the last summary, while the leader is the one that sent it */
	node->leader = m->from;
	node->timeout_until = ha_until_later(node->timeout_until,
										 ha_until(node->now, (HaUs) m->election_timeout_ms * HA_US_PER_MS));
	if (m->round_us > node->last_round_us)
		node->last_round_us = m->round_us;
	if (ha_version_compare(m->committed, node->committed) > 0)
		node->committed = m->committed;
	if (m->summary != NULL && m->summary_count <= HA_MEMBERS_MAX)
	{
		node->summary_count = m->summary_count;
		for (uint32_t i = 0; i < m->summary_count; i++)
			node->summary[i] = m->summary[i];
		ha_lineage_compare_with_leader(node);
		ha_round_take_seen(node, m);
	}
	node->heir = m->heir;
	node->heir_until_us = node->now.boot_us + (HaUs) m->election_timeout_ms * HA_US_PER_MS;
	ha_loss_heartbeat(node, m);
	tell_leader(node, fx, m->election_timeout_ms);
	node->attempts = 0;
	node->back_until_us = 0;
	node->campaign_us = HA_US_NEVER;
	node->yield_us = node->pg.no_wal || node->pg.unreached ? node->now.boot_us : 0;
	node->lost_us = node->behind_us = node->refused_us = node->failed_us = node->reconnected_us = 0;
	node->vote_pending = false;
	answer_round(node, fx, m->from, m->round_us);
}

void
ha_follower_resign(HaNode *node, HaEffects *fx, const HaMessage *m)
{
	bool ours = m->term == node->hard.term && (node->leader == m->from || node->leader == 0) &&
		m->round_us >= node->last_round_us;

	if (m->term > node->hard.term && !ha_role_leads(node->role))
		ha_loss_resigned(node, m); /* this member was away during that term */
	if (!ours)
		return;
	node->peer[m->from].gone = true;
	if (ha_role_leads(node->role))
		return;
	ha_loss_resigned(node, m);
	if (node->leader_told == m->from)
		ha_node_note(node, fx, HA_NOTE_RESIGNED, m->from)->lsn = m->position.lsn;
	node->leader_told = 0;
	node->timeout_until = (HaUntil){0, 0};
	if (node->leader != 0 || node->lost_us == 0)
		node->lost_us = node->now.boot_us; /* only the first one counts: resignations are repeated */
	node->leader = 0;
	if (node->role != HA_ROLE_FOLLOWER)
		return;
	node->campaign_at_end = m->stopping && node->pg.receiver_running;
	node->campaign_us = node->now.boot_us + (node->campaign_at_end ? STOPPING_WAIT_US : ha_candidate_delay(node));
}

/* ---- Joining the leader's WAL ---- */

/* PostgreSQL must restart to follow; `how` says what has to be done to its data before. */
static void
rejoin(HaNode *node, HaEffects *fx, HaComparison how)
{
	if (how.lineage == HA_LINEAGE_REWIND)
		ha_node_note(node, fx, HA_NOTE_DIVERGED, node->leader)->lsn = how.fork;
	else if (how.lineage == HA_LINEAGE_CLONE)
		ha_node_note(node, fx, HA_NOTE_MUST_CLONE, node->leader);
	else
		ha_node_note(node, fx, HA_NOTE_RESTART, node->leader);
	if (node->pg.state == HA_PG_PRIMARY && ha_node_foreign(node))
		ha_node_note(node, fx, HA_NOTE_ROGUE, node->hard.id);
	node->upstream = 0;
	ha_loss_leave(node);
	if (how.lineage != HA_LINEAGE_STREAM && node->leader != 0)
		answer_round(node, fx, node->leader, 0)->blocks |= HA_BLOCK_BEING_COPIED; /* no commit waits for it */
	ha_node_move(node, fx, HA_TRIGGER_REJOIN);
	fx->acts |= HA_ACT_REJOIN;
	fx->rejoin = how;
	fx->rejoin_leader = node->leader;
}

/*
 * Is the timeline of this term's leader in a committed configuration? Before that no history can be compared with it,
 * and the next leader may take the same timeline number (R17).
 */
static bool
timeline_known(const HaNode *node)
{
	const HaHistoryEntry *last = ha_history_last(&node->hard.config.history);

	return node->hard.config.version.term == node->hard.term && last != NULL && last->term == node->hard.term &&
		ha_version_compare(node->committed, node->hard.config.version) >= 0;
}

/* Compares the histories: this member may stream the leader's WAL, or its server has to restart for it (R33, R38). */
static void
join(HaNode *node, HaEffects *fx)
{
	const HaPg *pg = &node->pg;
	HaLsn lsn = pg->state == HA_PG_PRIMARY ? pg->flush_lsn : pg->replay_lsn;
	HaComparison how;

	if (!timeline_known(node))
		return;
	/* A member that was rewound needs more WAL to become consistent: it joins at the end of what it has. */
	if (pg->state != HA_PG_PRIMARY && (pg->receiving || !pg->settled))
		return;
	how = ha_history_compare(&node->hard.history, lsn, pg->tli, pg->tli_start, &node->hard.config.history);

	/* Before the new leader's first checkpoint pg_rewind sees no difference (E9b): wait for it. */
	if (how.lineage == HA_LINEAGE_REWIND && node->hard.config.checkpoint_term != node->hard.term)
		return;
	if (how.lineage != HA_LINEAGE_STREAM || pg->state == HA_PG_PRIMARY)
	{
		rejoin(node, fx, how);
		return;
	}
	node->hard.history = node->hard.config.history;
	node->hard.joined_term = node->hard.term;
	fx->persist = true;
	ha_node_note(node, fx, HA_NOTE_JOINED, node->leader)->lsn = lsn;
}

/*
 * R31: a server that is not consistent yet could not take over, so what it flushes must not count. It receives WAL when
 * the leader has said that it knows.
 */
static bool
leader_knows(const HaNode *node)
{
	for (uint32_t i = 0; i < node->summary_count; i++)
	{
		if (node->summary[i].id == node->hard.id && (node->summary[i].blocks & HA_BLOCK_INCONSISTENT))
			return true;
	}
	return node->pg.state != HA_PG_STARTING;
}

/*
 * Joins the leader's WAL, and then streams from it. After a start it streams only when replay has reached the end of
 * the local WAL: a promotion by hand may have left a timeline there that has the leader's timeline number (S34, E9).
 */
static void
follow(HaNode *node, HaEffects *fx)
{
	/* R58: only an operator replaces data of another generation, because it may be the way back. */
	if (node->pg.blocks & HA_BLOCK_OTHER_GENERATION)
	{
		node->upstream = 0;
		if (node->pg.state == HA_PG_PRIMARY)
			rejoin(node, fx, (HaComparison){HA_LINEAGE_STREAM, 0});
		return;
	}
	if (node->hard.joined_term != node->hard.term)
	{
		node->upstream = 0;
		join(node, fx);
	}
	if (node->role != HA_ROLE_FOLLOWER)
		return;
	if (node->hard.joined_term == node->hard.term && timeline_known(node) && ha_lineage_misled(node))
	{
		rejoin(node, fx, (HaComparison){HA_LINEAGE_STREAM, 0});
		return;
	}
	if (node->hard.joined_term == node->hard.term && node->pg.state != HA_PG_PRIMARY)
		node->upstream = node->tail_seen && leader_knows(node) ? node->leader : 0;
	else if (node->pg.state == HA_PG_PRIMARY)
		join(node, fx);
}

/* ---- A primary that does not lead ---- */

/*
 * True when this member won hard.term, PostgreSQL is the primary of that term, and only the ha worker restarted: it may
 * go on leading, with new rounds, because a term has one leader.
 */
static bool
may_resume(const HaNode *node)
{
	const HaHistoryEntry *last = ha_history_last(&node->hard.history);
	bool same = last == NULL || last->term < node->hard.term ||
		(last->term == node->hard.term && last->tli == node->pg.tli && last->start == node->pg.replay_lsn);

	return node->hard.config.leader == node->hard.id && node->hard.config.version.term == node->hard.term &&
		node->hard.voted_for == node->hard.id && node->leader == 0 && same;
}

/*
 * PostgreSQL is a primary, and this member does not lead: it was deposed, or promoted by hand (S34). It takes its term
 * up again if it may; if no leader appears, the server restarts as a standby, so that it may campaign (R41).
 */
static void
stray_primary(HaNode *node, HaEffects *fx)
{
	const HaComparison as_it_is = {HA_LINEAGE_STREAM, 0};

	if (may_resume(node))
	{
		ha_node_move(node, fx, HA_TRIGGER_RESUMED);
		ha_leadership_begin(node, fx);
		node->claimed = (HaPosition){0, 0};

		/* It may have resigned, and that word must not outlast its next commit (R64). */
		if (node->hard.config.rule.is_lenient)
			ha_leadership_write(node, fx);
		return;
	}
	if (node->lost_us == 0)
		node->lost_us = node->now.boot_us;
	if (node->now.boot_us - node->lost_us < ha_node_timeout_us(node))
	{
		ha_node_wake(node, node->lost_us + ha_node_timeout_us(node));
		return;
	}
	rejoin(node, fx, as_it_is);
}

/*
 * After a crash restart this term's leader is a standby: its lease has ended and its backends are gone, so the others
 * need not wait for the election timeout. It resigns, and repeats that in the rhythm of heartbeats until another one
 * leads.
 */
static void
resign_own_term(HaNode *node, HaEffects *fx)
{
	HaMessage *m;

	if (node->hard.config.leader != node->hard.id || node->hard.config.version.term != node->hard.term)
		return;
	if (node->pg.state != HA_PG_STARTING && node->pg.state != HA_PG_STANDBY)
		return;
	if (node->now.boot_us >= node->next_heartbeat_us)
	{
		m = ha_node_send(node, fx, ha_config_members(&node->hard.config), HA_MESSAGE_RESIGN);
		m->round_us = node->now.boot_us;
		m->position = ha_node_held(node);
		m->awaited = ha_loss_resignation(node);
		node->next_heartbeat_us = node->now.boot_us + ha_node_heartbeat_us(node);
	}
	ha_node_wake(node, node->next_heartbeat_us);
}

/* ---- Progress ---- */

/*
 * A member that hears no leader and may not campaign asks for a pre-vote that nobody can grant. The refusals contain
 * the voters' term, and their configuration when it is newer. So a learner hears that it was dropped; a member that an
 * operator forces to lead knows the terms of the others; and a leader that sends no heartbeats for want of a majority
 * hears that a member is back (S17).
 */
static void
ask_around(HaNode *node, HaEffects *fx)
{
	bool started = !ha_until_over(node->lockout_until, node->now);

	if ((!started && ha_candidate_eligible(node)) || !ha_until_over(node->timeout_until, node->now))
		return;
	if (node->now.boot_us >= node->ask_us)
	{
		ha_node_send(node, fx, ha_config_members(&node->hard.config), HA_MESSAGE_PREVOTE);
		node->ask_us = node->now.boot_us + (started ? ha_node_heartbeat_us(node) : ha_node_timeout_us(node));
	}
	ha_node_wake(node, node->ask_us);
}

/* Campaigns when the election timeout and this member's own delay are over. */
static void
consider_campaign(HaNode *node, HaEffects *fx)
{
	if (!ha_candidate_eligible(node) || ha_loss_awaits_wal(node))
		return;
	if (!ha_until_over(node->lockout_until, node->now) || !ha_until_over(node->timeout_until, node->now))
	{
		ha_node_wake(node, node->now.boot_us + ha_node_heartbeat_us(node) / 10);
		return;
	}
	if (node->campaign_us == HA_US_NEVER)
		node->campaign_us = node->now.boot_us + ha_candidate_delay(node);
	if (node->campaign_at_end && !node->pg.receiver_running)
	{
		node->campaign_at_end = false;
		node->campaign_us = node->now.boot_us;
	}
	if (node->now.boot_us >= node->campaign_us)
		ha_candidate_campaign(node, fx, (HaToken){0, 0});
	else
		ha_node_wake(node, node->campaign_us);
}

void
ha_follower_progress(HaNode *node, HaEffects *fx)
{
	if (node->role != HA_ROLE_FOLLOWER)
		return;
	/* A requested promotion can't be cancelled: only a restart of the server prevents it (S34, E9). */
	if (node->pg.promoting && node->pg.state != HA_PG_PRIMARY)
	{
		rejoin(node, fx, (HaComparison){HA_LINEAGE_STREAM, 0});
		return;
	}
	if (node->pg.state == HA_PG_PRIMARY && !may_resume(node))
		ha_lineage_forget_unreceived(node, fx);
	ha_lineage_recover(node, fx);
	/* A server that was promoted by hand no longer holds the WAL that it had joined (S34). */
	if (node->hard.joined_term != 0 && ha_node_foreign(node))
	{
		node->hard.joined_term = 0;
		fx->persist = true;
	}
	if (node->leader != 0 && ha_until_over(node->timeout_until, node->now))
	{
		if (node->leader_told == node->leader)
			ha_node_note(node, fx, HA_NOTE_LEADER_LOST, node->leader);
		node->leader = node->leader_told = 0;
		node->lost_us = node->now.boot_us;
	}
	if (node->leader != 0)
	{
		if (node->pg.state != HA_PG_NONE && ha_node_is_data(node) && !node->vote_pending)
			follow(node, fx);
		return;
	}
	if (node->pg.state == HA_PG_PRIMARY)
	{
		stray_primary(node, fx);
		return;
	}
	resign_own_term(node, fx);
	ask_around(node, fx);
	consider_campaign(node, fx);
}
