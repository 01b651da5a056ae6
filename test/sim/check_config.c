/*
 * check_config.c: what must hold of the configuration: one value a version, one line of descent, real majorities (R25
 * to R28); see check.h.
 */
#include "test/sim/copy.h"
#include "test/sim/world.h"

const SimWritten *
sim_check_find(const SimCheck *check, HaVersion version)
{
	for (uint32_t i = check->written_count; i-- > 0;)
	{
		if (ha_version_compare(check->written[i].version, version) == 0)
			return &check->written[i];
	}
	return NULL;
}

/* ---- Majorities, counted anew ---- */

static bool
majority_has(SimWorld *w, const HaConfig *config, HaSet voters, HaVersion version)
{
	HaSet have = 0;

	for (HaSet s = voters; s != 0; s &= s - 1)
	{
		const SimHost *other = sim_host_of(w, config, ha_set_first(s));

		/* Who lost its state after it had stored the version never votes again under this number. */
		if (other == NULL || ha_version_compare(other->durable.config.version, version) >= 0)
			have |= ha_set_of(ha_set_first(s));
	}
	return sim_check_quorum(ha_config_arbiter(config), have, voters);
}

bool
sim_check_stored(SimWorld *w, const HaConfig *config, HaVersion version)
{
	return majority_has(w, config, config->voters, version) &&
		(config->voters_previous == 0 || majority_has(w, config, config->voters_previous, version));
}

/* ---- Values ---- */

static bool
same_value(const HaConfig *a, const HaConfig *b)
{
	return a->leader == b->leader && a->voters == b->voters && a->voters_previous == b->voters_previous &&
		a->member_count == b->member_count && a->rule.sync == b->rule.sync && a->rule.k == b->rule.k &&
		a->rule.sync_set == b->rule.sync_set && a->k_wanted == b->k_wanted && a->k_min == b->k_min &&
		a->is_auto == b->is_auto && a->rule.is_lenient == b->rule.is_lenient && a->paused == b->paused &&
		ha_config_no_vote(a) == ha_config_no_vote(b) && a->tli_max == b->tli_max &&
		a->checkpoint_term == b->checkpoint_term && a->history.count == b->history.count &&
		memcmp(a->history.entry, b->history.entry, sizeof(HaHistoryEntry) * a->history.count) == 0;
}

/* True when `version` is `ancestor` or was made from it, as far as is known. */
static bool
descends(const SimCheck *check, HaVersion version, HaVersion ancestor)
{
	while (ha_version_compare(version, ancestor) > 0)
	{
		const SimWritten *written = sim_check_find(check, version);

		if (written == NULL)
			return false;
		version = written->parent;
	}
	return ha_version_compare(version, ancestor) == 0;
}

/* A change of voters: one at a time, beside the list before, and on firm ground (R26, R27). */
static void
one_change_at_a_time(SimWorld *w, const SimHost *h, const HaConfig *config, const HaConfig *parent)
{
	HaSet changed = config->voters ^ parent->voters;

	if (config->voters == parent->voters && config->voters_previous == parent->voters_previous)
		return;
	if (config->voters_previous != 0 && (config->voters_previous != parent->voters || ha_set_count(changed) != 1))
		sim_fail(w, h, "one_change_at_a_time", "voters %x after %x, previous %x (R26, R27)", config->voters,
				 parent->voters, config->voters_previous);
	if (config->voters_previous == 0 && changed != 0)
		sim_fail(w, h, "one_change_at_a_time", "voters %x replace %x without both counting (R26)", config->voters,
				 parent->voters);
	if (parent->version.term != config->version.term)
		sim_fail(w, h, "one_change_at_a_time", "voters change with the first write of a term (R27)");
	else if (!sim_check_stored(w, parent, parent->version))
		sim_fail(w, h, "one_change_at_a_time", "voters change while %llu.%llu is not on a majority (R27)",
				 (unsigned long long) parent->version.term, (unsigned long long) parent->version.number);
}

/* R35: commits never wait for fewer standbys than the operator allows. */
static void
k_min_holds(SimWorld *w, const SimHost *h, const HaConfig *config, const HaConfig *parent)
{
	if (config->rule.sync && config->rule.k < config->k_min && config->rule.k < parent->rule.k)
		sim_fail(w, h, "k_min_holds", "commits wait for %u standbys, at least %u are asked for (R35)", config->rule.k,
				 config->k_min);
}

/* R47, R48: who counts for a majority is the operator's choice, and no change of leader alters it. */
static void
votes_as_chosen(SimWorld *w, const SimHost *h, const HaConfig *config, const HaConfig *parent)
{
	HaSet no_vote = ha_config_no_vote(config) & ~ha_set_of(h->id);
	bool manual = (ha_config_members(config) & ~no_vote) == ha_set_of(h->id);

	if (!ha_set_has(config->voters, h->id))
		sim_fail(w, h, "votes_as_chosen", "the leader has no vote (R47)");
	if (!manual && (config->voters & ~parent->voters & no_vote) != 0)
		sim_fail(w, h, "votes_as_chosen", "voters %x, although %x are to have no vote (R47)", config->voters, no_vote);
	if (!manual && (parent->voters & ~config->voters & config->rule.sync_set & no_vote) != 0)
		sim_fail(w, h, "votes_as_chosen", "a synchronous standby loses its vote (R47)");
	if (!manual && config->leader != parent->leader && ha_config_manual(parent))
		sim_fail(w, h, "votes_as_chosen", "a change of leader has ended manual failover (R48)");
}

/* R62: a rule that waits for fewer standbys than it has would leave no data quorum after a tolerated failure. */
static void
auto_tolerates_failures(SimWorld *w, const SimHost *h, const HaConfig *config, const HaConfig *parent)
{
	int standbys = ha_set_count(config->rule.sync_set) - 1;
	int tolerated = (ha_set_count(config->voters & ha_config_wanted_voters(config)) - 1) / 2;
	bool is_new = config->rule.k != parent->rule.k || config->rule.sync_set != parent->rule.sync_set;

	if (!config->is_auto || config->k_min > 0 || !is_new || config->forced_term == config->version.term)
		return;
	if ((int) config->rule.k < standbys && ((int) config->rule.k < tolerated || config->rule.k == 0))
		sim_fail(w, h, "auto_tolerates_failures", "commits wait for %u of %d standbys (R62)", config->rule.k, standbys);
	if ((config->rule.sync_set & ~ha_config_wanted_voters(config)) != 0)
		sim_fail(w, h, "auto_tolerates_failures", "commits wait for a standby without a vote (R62)");
}

void
sim_check_written(SimWorld *w, const SimHost *h)
{
	SimCheck *c = &w->check;
	const HaConfig *config = &h->durable.config;
	const SimWritten *known;
	const SimWritten *parent;
	SimWritten *written;

	if (w->plan.tainted || config->leader != h->id || config->version.term != h->durable.term)
		return;
	known = sim_check_find(c, config->version);
	if (known != NULL)
	{
		if (!same_value(&known->value, config))
			sim_fail(w, h, "one_value_per_version", "two values under %llu.%llu (R25)",
					 (unsigned long long) config->version.term, (unsigned long long) config->version.number);
		return;
	}
	if (c->written_count == SIM_WRITTEN_MAX)
	{
		sim_fail(w, h, "terms_stay_small", "%u configuration writes in one schedule", c->written_count);
		return;
	}
	sim_say(w, h, "  writes %llu.%llu: voters %x, before %x, k %u of %x, tli %u%s",
			(unsigned long long) config->version.term, (unsigned long long) config->version.number, config->voters,
			config->voters_previous, config->rule.k, config->rule.sync_set, config->tli_max,
			config->paused ? ", paused" : "");
	parent = sim_check_find(c, c->parent[h->index]);
	written = &c->written[c->written_count++];
	written->version = config->version;
	written->parent = c->parent[h->index];
	sim_copy_config(&written->value, config);
	if (parent == NULL)
		return;
	w->counts.sync_changes += config->rule.k != parent->value.rule.k ||
		config->rule.sync_set != parent->value.rule.sync_set;
	w->counts.member_changes += config->voters != parent->value.voters ||
		config->member_count != parent->value.member_count;
	/* Without a rule that asks for others nothing is claimed of what was acknowledged before, either. */
	for (HaTerm t = 0; !config->rule.sync && t <= c->term_max; t++)
		c->term[t].acked = -1;
	votes_as_chosen(w, h, config, &parent->value);
	auto_tolerates_failures(w, h, config, &parent->value);
	if (config->forced_term != config->version.term || config->version.number != 1)
	{
		one_change_at_a_time(w, h, config, &parent->value);
		k_min_holds(w, h, config, &parent->value);
	}
}

/* ---- Committed values ---- */

void
sim_check_committed(SimWorld *w, const SimHost *h)
{
	SimCheck *c = &w->check;
	HaVersion version = h->node.committed;
	const SimWritten *written;

	if (w->plan.tainted || version.term == 0 || version.term != h->node.hard.term ||
		ha_version_compare(version, c->believed[h->index]) == 0)
		return;
	c->believed[h->index] = version;
	/* In the step in which it is committed the next value may have been made already. */
	written = sim_check_find(c, version);
	if (!sim_check_stored(w, written != NULL ? &written->value : &h->node.hard.config, version))
		sim_fail(w, h, "committed_by_majority", "%llu.%llu is not on a majority (R26)",
				 (unsigned long long) version.term, (unsigned long long) version.number);
	if (c->committed.term == 0 && c->committed.number == 0)
		c->committed = version; /* the first after a forced term */
	if (ha_version_compare(version, c->committed) >= 0 ? !descends(c, version, c->committed) :
														 !descends(c, c->committed, version))
		sim_fail(w, h, "committed_values_descend",
				 "%llu.%llu and %llu.%llu are both committed, neither from the other"
				 " (R25, R26)",
				 (unsigned long long) version.term, (unsigned long long) version.number,
				 (unsigned long long) c->committed.term, (unsigned long long) c->committed.number);
	if (ha_version_compare(version, c->committed) > 0)
		c->committed = version;
}
