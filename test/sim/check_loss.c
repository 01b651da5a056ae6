/*
 * check_loss.c: what an asynchronous failover may lose (R45, R46), by when clients really got their answers; see
 * check.h.
 */
#include "test/sim/world.h"

/* The last commit in the host's WAL, of whatever term, that was acknowledged before that time. */
static int
acknowledged_before(const SimWorld *w, const SimHost *h, SimUs when)
{
	int r = h->pg.tip;

	while (r > 0 && (w->wal.record[r].acked_at == 0 || w->wal.record[r].acked_at >= when))
		r = w->wal.record[r].parent;
	return r;
}

static bool
bounded(const SimHost *h)
{
	return h->times.loss_bounded && !ha_sync_binds_all(&h->node.hard.config.rule);
}

/* A leader whose clock stood still, or whose worker acts on old facts, cannot know the age of its commits. */
static void
round_sent(SimWorld *w, const SimHost *h, const HaMessage *m)
{
	SimLossCheck *c = &w->check.loss;

	if (m->bound.term == m->term && m->bound.required.lsn > w->wal.record[h->pg.tip].end)
		sim_fail(w, h, "leader_meets_its_bound", "requires WAL that it has not flushed (R45)");
	if (!bounded(h) || h->node.role != HA_ROLE_LEADER || h->still_boot_us >= 0 || h->facts_at != 0)
		return;
	c->round = (SimOwed){m->term, acknowledged_before(w, h, w->now - (SimUs) h->times.max_failover_loss_ms * SIM_MS)};
	c->round_us = m->round_us;
	c->heard = ha_set_of(h->id);
	c->arbiter = ha_config_arbiter(&h->node.hard.config);
	c->voters = h->node.hard.config.voters_previous == 0 ? h->node.hard.config.voters : 0;
}

static void
round_heard(SimLossCheck *c, const SimHost *h, const HaMessage *m)
{
	c->resigned[h->index].owed = (SimOwed){0};
	if (m->term != c->round.term || m->round_us != c->round_us)
		return;
	c->heard |= ha_set_of(h->id);
	if (sim_check_quorum(c->arbiter, c->heard, c->voters) && c->round.term >= c->owed.term)
		c->owed = c->round;
}

/* The wait lasts five election timeouts; a fault may halve that setting, and a clock may run fast. */
static void
resignation_heard(SimWorld *w, const SimHost *h, const HaMessage *m)
{
	SimLossCheck *c = &w->check.loss;
	const SimHost *leader = sim_host_by_incarnation(w, &m->incarnation);

	if (leader == NULL || leader->out || !bounded(leader) || leader->node.hard.term != m->term ||
		!h->node.wait.resigned || h->node.wait.since_us != h->node.now.boot_us)
		return;
	c->resigned[h->index].owed = (SimOwed){m->term, acknowledged_before(w, leader, SIM_NEVER)};

	/* A term that never opened does not bring back a commit that a leader in between has discarded. */
	if (!ha_history_has_term(&leader->node.hard.config.history, m->term))
		c->resigned[h->index].owed.term = w->wal.record[c->resigned[h->index].owed.record].term;
	c->resigned[h->index].run = h->runs;
	c->resigned[h->index].until = h->node.now.boot_us + 2 * (SimUs) w->plan.election_timeout_ms * SIM_MS;
}

void
sim_check_loss_step(SimWorld *w, const SimHost *h, const HaEvent *event, const HaEffects *fx)
{
	if (event->kind == HA_EVENT_MESSAGE && event->message->type == HA_MESSAGE_RESIGN)
		resignation_heard(w, h, event->message);
	for (const HaSend *send = fx->send; send < fx->send + fx->send_count; send++)
	{
		const HaMessage *m = &send->message;

		if (m->type == HA_MESSAGE_RESIGN && h->pg.state != SIM_PG_STANDBY)
			sim_check_term(w, h, m->term)->has_resigned = true;
		if (m->type == HA_MESSAGE_HEARTBEAT)
			round_sent(w, h, m);
		else if (m->type == HA_MESSAGE_HEARTBEAT_R)
			round_heard(&w->check.loss, h, m);
		else if (m->type == HA_MESSAGE_VOTE_R && m->refusal == HA_REFUSAL_NONE &&
				 !ha_set_has(send->to, h->node.hard.config.leader))
			sim_check_loss_voted(w, h, sim_host_by_incarnation(w, &h->node.peer[ha_set_first(send->to)].incarnation));
	}
}

void
sim_check_loss_voted(SimWorld *w, const SimHost *h, const SimHost *candidate)
{
	const SimLossCheck *c = &w->check.loss;
	SimOwed owed = c->resigned[h->index].owed;

	if (candidate == NULL || candidate->node.role == HA_ROLE_FOLLOWER || c->resigned[h->index].run != h->runs ||
		h->node.now.boot_us >= c->resigned[h->index].until || w->wal.record[candidate->pg.tip].term > owed.term)
		return;
	if (sim_wal_loses(&w->wal, candidate->pg.tip, owed.record))
		sim_fail(w, h, "waits_for_resigned_leader", "elects h%u, which lacks the acknowledged entry %d (R46)",
				 candidate->index, owed.record);
}

void
sim_check_loss_promoted(SimWorld *w, const SimHost *h, HaTerm term, int record)
{
	SimOwed owed = w->check.loss.owed;

	if (w->setup.faults == SIM_FAULTS_OUTAGES && term > w->plan.outage_term && w->plan.outage_term != 0)
		sim_fail(w, h, "living_leader_stays", "leads term %llu after an outage of all links (R57)",
				 (unsigned long long) term);
	for (int r = 0; w->setup.faults == SIM_FAULTS_CLEAN_STOPS && h->times.loss_bounded && r < w->wal.count; r++)
	{
		if (w->wal.record[r].acked_at != 0 && !sim_wal_holds(&w->wal, record, r))
			sim_fail(w, h, "clean_stops_lose_nothing", "leads term %llu without the acknowledged entry %d (R55, R56)",
					 (unsigned long long) term, r);
	}
	if (!w->check.forced && term > owed.term && sim_wal_loses(&w->wal, record, owed.record))
		sim_fail(w, h, "loss_is_bounded", "leads term %llu without entry %d, which is older than the bound (R45)",
				 (unsigned long long) term, owed.record);
}

/*
 * A clock may be a tenth slow, and etcd is asked one question later than the others. A commit whose record precedes
 * that of an acknowledged one needs no question of its own.
 */
void
sim_check_loss_acked(SimWorld *w, const SimHost *h, int record)
{
	const HaSyncRule *rule = &h->node.hard.config.rule;
	SimCut *cut = &w->plan.cut;
	SimUs limit = SIM_SILENCE_LIMIT_MS * SIM_MS * (w->setup.etcd ? 5 : 4) / 4 + 6 * w->net.delay_max;

	if (h->index != cut->leader || (cut->hosts >> h->index & 1) == 0 || w->now <= cut->since + w->net.delay_max)
		return;
	if (ha_sync_binds_all(rule) || (rule->sync && rule->k == 0))
		return;
	if (cut->first_ack == 0 && w->wal.record[record].end > h->fence.commit_lsn)
		cut->first_ack = w->now;
	if (cut->first_ack != 0 && w->now - cut->first_ack > limit * 10 / 9)
		sim_fail(w, h, "silent_majority_holds_commits", "has acknowledged commits for %lld ms without a majority (R60)",
				 (long long) ((w->now - cut->first_ack) / SIM_MS));
}

void
sim_check_loss_held(SimWorld *w, const SimHost *h)
{
	const SimCut *cut = &w->plan.cut;

	if (cut->hosts != 0 && h->index == cut->leader && (cut->hosts >> h->index & 1) == 0)
		sim_fail(w, h, "lost_minority_holds_nothing", "holds a commit although a majority answers (R60)");
}

bool
sim_check_loss_bars(const SimWorld *w, const SimHost *voter, const SimHost *candidate)
{
	HaPosition wanted = voter == candidate && voter->node.wait.unfit ? voter->bound.acknowledged :
																	   voter->bound.required;
	HaPosition held = sim_wal_position(&w->wal, candidate->pg.tip);
	const HaHistory *history = &voter->durable.config.history;

	if (sim_is_of_earlier_generation(w, candidate))
		return false;
	if (wanted.lsn != 0 && held.wal_term > wanted.wal_term)
		return held.wal_term < ha_history_last(history)->term && !ha_history_has_term(history, held.wal_term);
	return ha_position_compare(held, wanted) < 0;
}

bool
sim_check_loss_in_doubt(SimWorld *w, const SimHost *candidate, HaSet voters)
{
	const HaConfig *config = &candidate->durable.config;
	bool any_left_early = false;

	if (!candidate->times.loss_bounded || ha_sync_binds_all(&config->rule) || ha_set_has(voters, config->leader))
		return false;
	for (HaSet s = voters; s != 0; s &= s - 1)
	{
		const SimHost *v = sim_host_of(w, config, ha_set_first(s));
		bool left_early = v->left_early || ha_set_has(ha_config_arbiter(config), ha_set_first(s));

		if (!left_early &&
			(v == candidate ? v->durable.term : v->bound.term) >= ha_history_last(&config->history)->term)
			return false;
		any_left_early |= left_early;
	}
	return any_left_early;
}
