/*
 * check_pace.c: how long standbys keep commits waiting, and when they are taken back (R61); see check.h.
 *
 * Only the schedules in which nothing fails but the streams are judged, because there every wait has that cause.
 */
#include "test/sim/world.h"

/* With the simulator's election timeouts the patience is one second, and the leader looks at every quarter of it. */
#define NOTICED_US (1250 * SIM_MS)

/* A slow clock, the commits in flight and the write of the configuration take the rest. */
#define CHANGE_US (750 * SIM_MS)

void
sim_check_pace_waited(SimWorld *w, const SimHost *h, const SimCommit *c)
{
	const HaConfig *config = &h->durable.config;
	SimUs waited_us = w->now - c->flushed_at;

	if (w->setup.faults != SIM_FAULTS_STREAMS || config->k_min > 0)
		return;

	/* The standby that the new rule relies on can stall in its turn, before the rule is written. */
	if (waited_us > NOTICED_US * config->k_wanted + (w->setup.data > 2 ? NOTICED_US : 0) + CHANGE_US)
		sim_fail(w, h, "standby_holds_nothing_for_long", "a commit has waited %lld ms for standbys (R61)",
				 (long long) (waited_us / SIM_MS));
}

static HaSet
members_of(const HaGate *gate)
{
	HaSet set = 0;

	for (uint32_t i = 0; i < gate->rule_count; i++)
		set |= gate->rule[i].sync_set;
	return set;
}

/* A clock may be a tenth fast. */
void
sim_check_pace_gate(SimWorld *w, const SimHost *h, const HaGate *gate)
{
	HaSet before = members_of(&h->fence.gate);
	HaSet after = members_of(gate);
	SimUs timeout_us = (SimUs) w->plan.election_timeout_ms * SIM_MS;

	if (w->setup.faults != SIM_FAULTS_STREAMS || h->durable.config.k_min > 0 || !h->fence.gate.open)
		return;
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		SimPaceCheck *member = &w->check.pace[id];

		if (ha_set_has(before & ~after, id) && h->node.pace.member[id].is_late)
		{
			member->left_at = w->now;
			member->times_left++;
		}
		if (!ha_set_has(after & ~before, id) || member->times_left == 0)
			continue;
		if (w->now - member->left_at + CHANGE_US < (timeout_us << (member->times_left > 1)) * 9 / 10)
			sim_fail(w, h, "relapse_waits_longer", "takes member %u back %lld ms after it has left %u times (R61)", id,
					 (long long) ((w->now - member->left_at) / SIM_MS), member->times_left);
	}
}
