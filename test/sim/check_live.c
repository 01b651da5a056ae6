/*
 * check_live.c: what must become true when all faults have stopped (R41); see check.h.
 */
#include "test/sim/world.h"

/* Clocks run at 0.9 at the slowest; servers that are down get an election timeout to start. */
#define LEADER_TIMEOUTS 12
#define ALL_TIMEOUTS 60
#define REPORT_TIMEOUTS 40

static SimUs
timeouts(const SimWorld *w, int n)
{
	return n * (SimUs) w->plan.election_timeout_ms * SIM_MS;
}

/* What everybody does, for the reader of a trace. */
static void
say_all(SimWorld *w)
{
	static const char *const state[] = {"down", "starting", "standby", "promoting", "primary", "dying", "rejoining"};

	for (uint32_t i = 0; i < w->host_count; i++)
	{
		const SimHost *h = &w->host[i];
		const HaHard *hard = &h->durable;
		const HaHistoryEntry *last = ha_history_last(&hard->history);
		HaPosition end = sim_wal_position(&w->wal, h->pg.tip);

		sim_say(w, h,
				"member %u%s, %s, WAL %llu:%llu tli %u%s, history to %llu:%u:%llu, joined %llu, configuration"
				" %llu.%llu"
				" k %u of %x, upstream %u, told state %d tli %u %llu blocks %x, electable %d",
				h->id, h->out ? " out" : "", state[h->pg.state], (unsigned long long) end.wal_term,
				(unsigned long long) end.lsn, w->wal.record[h->pg.tip].tli,
				w->wal.record[h->pg.tip].rogue ? " by hand" : "", last == NULL ? 0 : (unsigned long long) last->term,
				last == NULL ? 0 : last->tli, last == NULL ? 0 : (unsigned long long) last->start,
				(unsigned long long) hard->joined_term, (unsigned long long) hard->config.version.term,
				(unsigned long long) hard->config.version.number, hard->config.rule.k, hard->config.rule.sync_set,
				h->node.upstream, (int) h->told.state, h->told.tli, (unsigned long long) h->told.replay_lsn,
				h->told.blocks, sim_check_electable(w, h, true));
	}
}

/* Have too many of these voters lost their state for good? */
static bool
majority_lost(SimWorld *w, const HaConfig *config, HaSet voters)
{
	HaSet left = 0;

	for (HaSet s = voters; s != 0; s &= s - 1)
	{
		const SimHost *h = sim_host_of(w, config, ha_set_first(s));

		left |= h != NULL && !h->out ? ha_set_of(ha_set_first(s)) : 0;
	}
	return voters != 0 && !sim_check_quorum(ha_config_arbiter(config), left, voters);
}

/* Under a pause the member that its configuration names as the leader, and nobody else (R29). */
static bool
could_lead(SimWorld *w, const SimHost *h)
{
	const HaConfig *config = &h->durable.config;
	const SimRecord *end = &w->wal.record[h->pg.tip];
	bool named = ha_history_names(&h->durable.history, end->tli, end->tli_start) || config->leader == h->id;

	/* A tail from a promotion that no configuration knows can only be rewound, and that needs a leader. */
	return named && !sim_check_loss_bars(w, h, h) && (!config->paused || config->leader == h->id) &&
		sim_check_electable(w, h, true);
}

/* Has the operator forbidden writes to all that are left? */
static bool
nobody_takes_writes(SimWorld *w, const HaConfig *config)
{
	for (HaSet s = ha_config_data_voters(config); s != 0; s &= s - 1)
	{
		const SimHost *h = sim_host_of(w, config, ha_set_first(s));

		if (h != NULL && !h->out && ha_config_may_lead(config, ha_set_first(s)))
			return false;
	}
	return true;
}

/*
 * Nothing can be decided any more, whatever the members do: too many lost their state or the WAL that was acknowledged,
 * or hold WAL that was promoted by hand; or the leader of a pause did. That is beyond what heals by itself (R42).
 */
bool
sim_check_stuck(SimWorld *w)
{
	const SimHost *leader = sim_leader(w);
	const HaConfig *config = leader == NULL ? NULL : &leader->node.hard.config;

	if (leader != NULL)
		return majority_lost(w, config, config->voters) || majority_lost(w, config, config->voters_previous) ||
			nobody_takes_writes(w, config);
	for (uint32_t i = 0; i < w->host_count; i++)
	{
		if (could_lead(w, &w->host[i]) && !nobody_takes_writes(w, &w->host[i].durable.config))
			return false;
	}
	return true;
}

void
sim_check_forced(SimWorld *w, const SimHost *h)
{
	SimCheck *c = &w->check;

	for (HaTerm t = 0; t <= c->term_max; t++)
	{
		c->term[t].acked = c->term[t].promoted = -1;
		c->term[t].opened = false;
	}
	c->committed = (HaVersion){0, 0};
	c->forced = true;
	sim_check_term(w, h, h->node.hard.term)->forced = true;
	w->calm_from = w->now;
	w->counts.forced++;
	sim_say(w, h, "was forced into the lead");
}

static bool
leads(const SimWorld *w, const SimHost *h)
{
	return h->fence.gate.open && sim_fence_lease_valid(w, h) && w->check.acked_at > w->calm_from;
}

static bool
is_wanted_in_set(const HaConfig *config, HaId id)
{
	return config->k_wanted > 0 && ha_set_has(ha_config_sync_candidates(config) & ~ha_config_never_sync(config), id);
}

/* Why this host does not follow yet; NULL = it does. */
static const char *
missing(const SimWorld *w, const SimHost *h, const SimHost *leader)
{
	const HaNode *node = &h->node;
	bool votes = ha_set_has(leader->node.hard.config.voters, h->id);

	if (h->out)
		return "is no member yet";
	if (!h->running)
		return "its ha worker does not run";
	if (node->hard.term != leader->node.hard.term || node->leader != leader->id)
		return "does not know the leader";
	if (votes == ha_set_has(ha_config_no_vote(&leader->node.hard.config), h->id))
		return votes ? "still votes" : "is no voter";
	if (h->witness || sim_major_leaves(w, h, leader))
		return NULL;
	if (h->pg.state != SIM_PG_STANDBY)
		return "is no standby";
	if (node->hard.joined_term != node->hard.term || node->upstream != leader->id)
		return "has not joined";
	if (h->pg.stream.state < SIM_STREAM_IDLE || h->pg.stream.up != leader->index)
		return "does not stream";
	if (w->setup.paces && is_wanted_in_set(&leader->node.hard.config, h->id) &&
		!ha_set_has(leader->node.hard.config.rule.sync_set, h->id))
		return "is not in the synchronous set";
	return sim_wal_holds(&w->wal, leader->pg.tip, h->pg.tip) ? NULL : "holds other WAL";
}

bool
sim_check_settled(SimWorld *w)
{
	SimHost *leader = sim_leader(w);
	const char *why = NULL;
	uint32_t who = 0;

	if (w->calm_from == SIM_NEVER)
		return false;
	if (w->plan.tainted)
		return w->now > w->calm_from + timeouts(w, REPORT_TIMEOUTS);
	if (sim_check_stuck(w))
		return w->now > w->calm_from + timeouts(w, LEADER_TIMEOUTS); /* nobody is left to be forced either */
	if (w->check.led_at == SIM_NEVER && leader != NULL && leads(w, leader))
		w->check.led_at = w->now;
	if (w->check.led_at == SIM_NEVER && w->now > w->calm_from + timeouts(w, LEADER_TIMEOUTS))
	{
		say_all(w);
		sim_fail(w, leader, "leader_within_ten_timeouts", "%s after %d election timeouts of calm (R41)",
				 leader == NULL ? "nobody leads" : "the leader acknowledges nothing", LEADER_TIMEOUTS);
		return true;
	}
	if (leader == NULL || w->check.led_at == SIM_NEVER)
		return false;
	for (uint32_t i = 0; i < w->host_count && why == NULL; i++)
	{
		if (&w->host[i] != leader)
			why = missing(w, &w->host[i], leader);
		who = i;
	}
	if (why != NULL && w->now > w->calm_from + timeouts(w, ALL_TIMEOUTS))
	{
		say_all(w);
		sim_fail(w, &w->host[who], "everyone_follows", "h%u %s after %d election timeouts of calm (R41)", who, why,
				 ALL_TIMEOUTS);
	}
	return why == NULL;
}

void
sim_check_restored(SimWorld *w, const SimHost *h)
{
	w->check.restored[h->index] = true;
	w->check.run_before[h->index] = w->check.run_told[h->index];
	for (uint32_t i = 0; i < w->host_count; i++)
	{
		const SimHost *other = &w->host[i];
		bool heard = other->running && other->node.peer[h->id].run == w->check.run_told[h->index];

		w->check.heard_before[i][h->index] = heard ? other->runs : 0;
	}
}

/* R6: a leader that has heard of a later run of a member than it has now has said so. */
static void
went_back_is_reported(SimWorld *w)
{
	const SimHost *leader = sim_leader(w);

	for (uint32_t i = 0; leader != NULL && i < w->host_count; i++)
	{
		const SimHost *h = &w->host[i];
		uint32_t heard = w->check.heard_before[leader->index][i];

		if (w->check.restored[i] && h != leader && h->running && h->node.role != HA_ROLE_HELD && !h->out &&
			heard != 0 && heard == leader->runs && h->node.hard.run < w->check.run_before[i])
			sim_fail(w, leader, "went_back_is_reported", "h%u is at run %llu after run %llu, and nobody says so (R6)",
					 i, (unsigned long long) h->node.hard.run, (unsigned long long) w->check.run_before[i]);
	}
}

void
sim_check_end(SimWorld *w)
{
	w->counts.tainted += w->plan.tainted;
	if (w->plan.tainted)
		went_back_is_reported(w);
}
