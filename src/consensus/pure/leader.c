/*
 * leader.c: see leader.h.
 */
#include "consensus/pure/leader.h"

#include "consensus/pure/change.h"
#include "consensus/pure/leadership.h"
#include "consensus/pure/loss_bound.h"
#include "consensus/pure/pace.h"
#include "consensus/pure/round.h"
#include "consensus/pure/shift.h"
#include "consensus/pure/silence.h"
#include "consensus/pure/transfer.h"

#define PROMOTION_TIMEOUT_US (60 * 1000 * HA_US_PER_MS)
#define PROMOTION_DOUBLINGS_MAX 4

/*
 * S93: what makes a promotion slow, such as many unlogged tables, is the same on every member. So the time doubles with
 * each timeline number that was used up without a timeline since the last one (R17).
 */
static HaUs
promotion_timeout_us(const HaNode *node)
{
	HaTli newest = ha_history_tli_max(&node->hard.config.history);
	HaTli failed = node->hard.config.tli_max > newest ? node->hard.config.tli_max - newest - 1 : 0;

	return PROMOTION_TIMEOUT_US << (failed < PROMOTION_DOUBLINGS_MAX ? failed : PROMOTION_DOUBLINGS_MAX);
}

/* Is the configuration that was written committed by now? */
static void
look_at_write(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;

	if (!node->write_pending)
		return;
	if (!ha_quorum_joint(config, ha_round_stored_by(node), config->voters, config->voters_previous))
		return;
	node->write_pending = false;
	node->committed = config->version;
	node->pause_committed = config->paused;
	node->next_heartbeat_us = node->now.boot_us; /* the members learn at once that it is committed */
	if (node->request_number != 0 && node->drop_id == 0 && node->borrower == 0)
	{
		ha_node_answer(fx, node->request_number, HA_ANSWER_DONE);
		fx->answer_id = node->request_id;
		node->request_number = 0;
	}
}

/* Members that hold this term's WAL count for the synchronous rule; a growing set needs no new generation. */
static void
publish_joined(HaNode *node, HaEffects *fx)
{
	HaSet joined = 0;

	for (HaSet s = ha_config_data(&node->hard.config); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);

		if (ha_node_peer_holds(node, id, 0))
			joined |= ha_set_of(id);
	}
	joined &= ~ha_node_self(node);
	if (joined == node->gate.joined)
		return;
	node->gate.joined = joined;
	fx->acts |= HA_ACT_GATE;
}

/* ---- From elected to open ---- */

/*
 * The promotion began where this member's WAL ended, so timelines that begin later in its history were never received.
 */
static void
append_own_timeline(HaNode *node, HaHistoryEntry entry)
{
	/* It has the entry already when the ha worker restarted before the configuration had it. */
	if (ha_history_last(&node->hard.history)->term != entry.term)
	{
		ha_history_cut(&node->hard.history, entry.start);
		ha_history_append(&node->hard.history, entry);
	}
	node->hard.joined_term = node->hard.led_term = entry.term;
}

/* Does the configuration name this term's timeline? It may when the ha worker restarted after the promotion. */
static bool
timeline_registered(const HaNode *node)
{
	const HaHistoryEntry *last = ha_history_last(&node->hard.config.history);

	return last != NULL && last->term == node->hard.term;
}

/* PostgreSQL is a primary: may it lead? Then its timeline goes into the configuration. */
static void
promotion_ended(HaNode *node, HaEffects *fx)
{
	HaConfig *config = &node->hard.config;
	const HaPg *pg = &node->pg;
	HaHistoryEntry entry = {node->hard.term, pg->tli, pg->replay_lsn};
	bool whole = pg->replay_lsn >= node->claimed.lsn;
	bool fresh = pg->tli >= config->tli_max;

	if (!timeline_registered(node))
	{
		/*
		 * R17. When WAL that it claimed is missing, the member must not lead; its new timeline enters no history, so it
		 * can't campaign again. When another leader has used the timeline number, it may campaign again from here.
		 */
		if (whole)
		{
			append_own_timeline(node, entry);
			fx->persist = true;
		}
		if (!whole || !fresh)
		{
			ha_node_note(node, fx, HA_NOTE_PROMOTION_BAD, node->hard.id)->value = pg->tli;
			ha_leadership_end(node, fx, HA_TRIGGER_PROMOTION_FAILED);
			return;
		}
		config->history = node->hard.history;
		config->tli_max = pg->tli > config->tli_max ? pg->tli : config->tli_max;
		ha_leadership_write(node, fx);
		ha_node_note(node, fx, HA_NOTE_PROMOTED, node->hard.id)->value = pg->tli;
	}
	node->open_lsn = pg->flush_lsn;
	fx->acts |= HA_ACT_CHECKPOINT;
	ha_node_move(node, fx, HA_TRIGGER_PROMOTED);
}

/* Is the beginning of the timeline flushed on k members of every rule in the gate, and is this one in it (R37)? */
static bool
secured(const HaNode *node)
{
	HaSet holders = 0;

	for (HaSet s = ha_config_data(&node->hard.config) & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		if (ha_node_peer_holds(node, ha_set_first(s), node->open_lsn))
			holders |= ha_set_of(ha_set_first(s));
	}
	for (uint32_t i = 0; i < node->gate.rule_count; i++)
	{
		if (!ha_sync_satisfied(&node->gate.rule[i], node->hard.id, holders))
			return false;
	}
	return ha_sync_includes(&node->hard.config.rule, node->hard.id);
}

/* From now on commits are acknowledged while the lease runs. */
static void
open_for_writes(HaNode *node, HaEffects *fx)
{
	ha_node_move(node, fx, HA_TRIGGER_OPENED);
	ha_node_note(node, fx, HA_NOTE_OPENED, node->hard.id);
	node->gate.open = true;
	ha_node_publish_gate(node, fx);
}

/*
 * R18: a member with priority 0 accepts no writes, unless an operator made it the leader without a majority. It was
 * elected because the others lack WAL that it holds, and hands the leadership over as soon as one of them has it.
 */
static bool
takes_writes(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	return config->paused || config->forced_term == node->hard.term || ha_config_may_lead(config, node->hard.id);
}

/* Nobody takes writes meanwhile, so a member with a drawback is better than none. */
static void
find_heir(HaNode *node, HaEffects *fx)
{
	if (ha_transfer_begin(node, fx, 0, 0) != HA_ANSWER_DONE)
		(void) ha_transfer_begin(node, fx, 0, HA_BLOCKS_DRAWBACK);
}

/* One step on the way from elected to open; called again until the role stays the same. */
static void
advance(HaNode *node, HaEffects *fx)
{
	bool late = node->now.boot_us >= node->role_until_us;
	HaUs begun_until_us = node->role_until_us - promotion_timeout_us(node) + ha_node_timeout_us(node);

	switch (node->role)
	{
		case HA_ROLE_ELECTED:
			if (!node->write_pending)
			{
				ha_node_move(node, fx, HA_TRIGGER_SECURED);
				node->role_until_us = node->now.boot_us + promotion_timeout_us(node);
				fx->acts |= HA_ACT_PROMOTE;
			}
			else if (late)
				ha_leadership_end(node, fx, HA_TRIGGER_DROPPED);
			break;
		case HA_ROLE_PROMOTING:
			if (!node->write_pending && node->pg.state == HA_PG_PRIMARY)
				promotion_ended(node, fx);
			else if (late || (!node->pg.promoting && node->now.boot_us >= begun_until_us))
			{
				ha_node_note(node, fx, HA_NOTE_PROMOTION_LATE, node->hard.id);
				ha_leadership_end(node, fx, HA_TRIGGER_PROMOTION_FAILED);
			}
			else if (!node->pg.promoting)
				ha_node_wake(node, begun_until_us);
			break;
		case HA_ROLE_OPENING:
			if (node->write_pending || node->shift != HA_SHIFT_NONE)
				break;
			if (!takes_writes(node))
				find_heir(node, fx);
			else if (secured(node) && !node->pg.held_shut)
				open_for_writes(node, fx);
			break;
		default:
			break;
	}
}

/* ---- A leader that no majority answers (S17) ---- */

/*
 * The others may hear its heartbeats all the same, and would never elect another leader. So after its lease has expired
 * it sends heartbeats for one more election timeout, and then none for two: by the slowest clock an election timeout is
 * over after 1.25 of them (lease.h), and the rest is time for an election. Then it begins again. It stays the leader of
 * its term all the time: if nobody was elected, the answers of a majority give it a new lease.
 */
#define ASK_TIMEOUTS 1
#define LULL_TIMEOUTS 2

/* Has a majority said anything since? */
static bool
heard_majority_since(const HaNode *node, HaUs since_us)
{
	const HaConfig *config = &node->hard.config;
	HaSet heard = ha_node_self(node);

	for (HaSet s = config->voters | config->voters_previous; s != 0; s &= s - 1)
	{
		if (node->peer[ha_set_first(s)].spoke_us > since_us)
			heard |= ha_set_of(ha_set_first(s));
	}
	return ha_quorum_joint(config, heard, config->voters, config->voters_previous);
}

/* Begins and ends the time without heartbeats. */
static void
pause_heartbeats(HaNode *node)
{
	const HaUs timeout_us = ha_node_timeout_us(node);
	HaUs now_us = node->now.boot_us;
	bool paused = node->hard.config.paused && node->pause_committed;
	bool away = now_us - node->round_us > timeout_us / 2;		 /* this process was stopped: nobody was asked */
	bool reconnected = node->reconnected_us > node->majority_us; /* R57: earlier heartbeats reached too few */

	if (node->lull_us != 0)
	{
		HaUs end_us = node->lull_us + LULL_TIMEOUTS * timeout_us;

		/* It hears a majority again: heartbeats will be answered. */
		if (now_us < end_us && !paused && !reconnected && !heard_majority_since(node, node->lull_us))
		{
			ha_node_wake(node, end_us);
			return;
		}
		node->lull_us = 0;
		node->majority_us = node->next_heartbeat_us = now_us;
	}
	if (ha_node_lease_valid(node, node->now) || now_us < ha_round_lease(node) || paused || away || reconnected)
		node->majority_us = now_us;
	if (now_us - node->majority_us < ASK_TIMEOUTS * timeout_us)
		return;
	node->lull_us = now_us;
	node->floor_us = node->round_us + 1; /* late answers to earlier rounds give no lease any more */
}

void
ha_leader_progress(HaNode *node, HaEffects *fx)
{
	HaRole before;
	bool sends;

	if (!ha_role_leads(node->role))
		return;
	pause_heartbeats(node);
	look_at_write(node, fx);
	do
	{
		before = node->role;
		advance(node, fx);
	} while (node->role != before && ha_role_leads(node->role));

	if (!ha_role_leads(node->role))
		return;
	publish_joined(node, fx);
	if (node->role == HA_ROLE_OPENING || node->role == HA_ROLE_LEADER)
	{
		ha_pace_progress(node);
		ha_shift_progress(node, fx);
		ha_change_progress(node, fx);
	}
	if (node->role == HA_ROLE_LEADER && node->pg.state != HA_PG_PRIMARY && node->pg.state != HA_PG_NONE)
	{
		ha_leadership_end(node, fx, HA_TRIGGER_DEPOSED);
		return;
	}
	if (node->pg.state == HA_PG_PRIMARY && (node->role == HA_ROLE_LEADER || node->ages.old_lsn != 0))
		ha_loss_advance(node);
	/* After the switchover's target has the token, no round may bind the voters again (R23). */
	sends = node->lull_us == 0 && !(node->role == HA_ROLE_TRANSFERRING && node->transfer_sent);
	if (sends && node->now.boot_us >= node->next_heartbeat_us)
	{
		ha_round_send(node, fx);
		look_at_write(node, fx);
	}
	ha_silence_progress(node, fx);
	if (sends)
		ha_node_wake(node, node->next_heartbeat_us);
	ha_round_publish_lease(node, fx);
	ha_node_wake(node, node->role_until_us);
}
