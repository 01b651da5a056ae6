/*
 * pace.c: see pace.h.
 */
#include "consensus/pure/pace.h"

/* A shorter patience would take a busy disk or a lost packet for a slow standby. */
#define PATIENCE_MIN_US (1000 * HA_US_PER_MS)
#define PATIENCES_IN_TIMEOUT 3

/* These index HaPace.flushed_lsn. Between the two ages a member stays where it is. */
#define AGE_KEEPS_UP (HA_PACE_STEPS / 2)
#define AGE_LATE HA_PACE_STEPS

/* A standby that is out cannot take over. The longest wait ends before the channels hear of that, after 30 s. */
#define PROBATION_DOUBLINGS_MAX 3
#define FORGET_TIMEOUTS 100

#define HURRIED_HEARTBEATS 10

static HaUs
patience_us(const HaNode *node)
{
	HaUs share_us = ha_node_timeout_us(node) / PATIENCES_IN_TIMEOUT;

	if (share_us < PATIENCE_MIN_US)
		return PATIENCE_MIN_US;
	return share_us;
}

static HaSet
standbys(const HaNode *node)
{
	return ha_config_data(&node->hard.config) & ~ha_node_self(node);
}

/* These are the members that a commit may wait for. */
static HaSet
awaited(const HaNode *node)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < node->gate.rule_count; i++)
	{
		if (node->gate.rule[i].k > 0)
			set |= node->gate.rule[i].sync_set;
	}
	return set & standbys(node);
}

static void
note_end_of_wal(HaNode *node)
{
	HaPace *pace = &node->pace;

	if (node->now.boot_us >= pace->next_note_us)
	{
		for (int age = HA_PACE_STEPS; age > 0; age--)
			pace->flushed_lsn[age] = pace->flushed_lsn[age - 1];
		pace->flushed_lsn[0] = node->pg.flush_lsn;
		pace->next_note_us = node->now.boot_us + patience_us(node) / HA_PACE_STEPS;
	}
	ha_node_wake(node, pace->next_note_us);
}

static bool
keeps_up(const HaNode *node, HaId id)
{
	HaLsn reported_lsn = node->pg.reported_lsn[id];

	return reported_lsn != 0 && reported_lsn >= node->pace.flushed_lsn[AGE_KEEPS_UP];
}

/* ---- Leaving ---- */

static void
count_offence(HaNode *node, HaPaceOfMember *member)
{
	if (node->now.boot_us - member->offended_us >= FORGET_TIMEOUTS * ha_node_timeout_us(node))
		member->offences = 0;
	if (member->offences <= PROBATION_DOUBLINGS_MAX)
		member->offences++;
	member->offended_us = node->now.boot_us;
}

static void
judge_by_commits(HaNode *node)
{
	HaLsn due_lsn = node->pace.flushed_lsn[AGE_LATE];

	if (node->pg.waiting_lsn == 0 || node->pg.waiting_lsn > due_lsn)
		return;
	for (HaSet s = awaited(node); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		HaPaceOfMember *member = &node->pace.member[id];

		if (member->is_late || node->pg.reported_lsn[id] >= due_lsn)
			continue;
		member->is_late = true;
		member->keeps_up_us = 0;
		count_offence(node, member);
	}
}

/*
 * An opening waits for the beginning of its timeline as a commit would (R37). A member that has not joined the term has
 * the time of that rule instead. Being behind after a failover is no offence.
 */
static void
judge_by_opening(HaNode *node)
{
	bool is_due = node->pace.flushed_lsn[AGE_LATE] != 0;

	for (HaSet s = awaited(node); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);
		bool is_far_behind = node->peer[id].position.lsn + HA_SYNC_ENTER_LAG_BYTES < node->open_lsn;

		if (node->peer[id].joined_term != node->hard.term || ha_node_peer_holds(node, id, node->open_lsn))
			continue;
		if (is_due || is_far_behind)
			node->pace.member[id].is_late = true;
	}
}

/* ---- Returning ---- */

static HaUs
probation_us(const HaNode *node, const HaPaceOfMember *member)
{
	if (member->offences == 0)
		return 0;
	return ha_node_timeout_us(node) << (member->offences - 1);
}

static void
watch_probation(HaNode *node, HaId id)
{
	HaPaceOfMember *member = &node->pace.member[id];

	if (!member->is_late)
		return;

	/* Without new WAL, the last report of a member that is cut off would look like keeping up. */
	if (!keeps_up(node, id) || !ha_node_alive(node, id))
	{
		member->keeps_up_us = 0;
		return;
	}
	if (member->keeps_up_us == 0)
		member->keeps_up_us = node->now.boot_us;
	if (node->now.boot_us - member->keeps_up_us >= probation_us(node, member))
		member->is_late = false;
}

/* ---- All together ---- */

/* The barrier learns from the answers to heartbeats. A rule that cannot be met gets no haste for long. */
static void
hurry_barrier(HaNode *node)
{
	HaUs soon_us = node->round_us + ha_node_heartbeat_us(node) / HURRIED_HEARTBEATS;

	if (node->shift != HA_SHIFT_BARRIER)
		node->pace.before_barrier_us = node->now.boot_us;
	else if (node->now.boot_us - node->pace.before_barrier_us < patience_us(node) && soon_us < node->next_heartbeat_us)
		node->next_heartbeat_us = soon_us;
}

void
ha_pace_progress(HaNode *node)
{
	bool is_synchronous = node->hard.config.k_wanted > 0 || node->hard.config.rule.sync;

	if (!node->times.judges_pace || !is_synchronous || standbys(node) == 0)
	{
		/* The next synchronous period begins without notes and without offences. */
		if (node->pace.next_note_us != 0)
			node->pace = (HaPace){0};
		return;
	}
	note_end_of_wal(node);
	for (HaSet s = standbys(node); s != 0; s &= s - 1)
		watch_probation(node, ha_set_first(s));
	if (node->role == HA_ROLE_OPENING)
		judge_by_opening(node);
	else
		judge_by_commits(node);
	hurry_barrier(node);
}

bool
ha_pace_is_slow(const HaNode *node, HaId id, bool inside)
{
	if (!node->times.judges_pace)
		return false;
	return node->pace.member[id].is_late || (!inside && !keeps_up(node, id));
}
