/*
 * shift.c: see shift.h.
 */
#include "consensus/pure/shift.h"

#include "consensus/pure/leadership.h"
#include "consensus/pure/pace.h"

static bool
rule_equal(const HaSyncRule *a, const HaSyncRule *b)
{
	return a->sync == b->sync && a->k == b->k && a->sync_set == b->sync_set && a->is_lenient == b->is_lenient;
}

/*
 * Does a new leader still wait for this member to join its term? Not for one that is being copied, and only for half an
 * election timeout for one that must recover or be rewound first: with much data that takes minutes.
 */
static bool
has_grace(const HaNode *node, const HaPeer *peer)
{
	bool ahead = peer->joined_term != node->hard.term && node->claimed.lsn != 0 &&
		ha_position_compare(peer->position, node->claimed) > 0;
	HaUs sooner_us = ahead || (peer->blocks & HA_BLOCK_INCONSISTENT) ? 3 * ha_node_timeout_us(node) / 2 : 0;

	return node->now.boot_us < node->grace_us - sooner_us &&
		!(peer->blocks & (HA_BLOCK_BEING_COPIED | HA_BLOCK_OTHER_GENERATION));
}

/* May this member be in the synchronous set? It is alive, and holds this term's WAL or still has time to join it. */
static bool
belongs(const HaNode *node, HaId id)
{
	const HaPeer *peer = &node->peer[id];
	bool inside = ha_set_has(node->hard.config.rule.sync_set, id);
	bool fed = peer->joined_term == node->hard.term && (peer->blocks & HA_BLOCKS_SYNC) == 0;

	if (id == node->drop_id || !ha_node_alive(node, id))
		return false;
	if (inside)
		return fed || has_grace(node, peer);
	return fed && peer->position.lsn + HA_SYNC_ENTER_LAG_BYTES >= node->pg.flush_lsn;
}

/* These members would keep commits waiting (R61). */
static HaSet
slow_among(const HaNode *node, HaSet members)
{
	HaSet slow = 0;

	for (HaSet s = members & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		HaId id = ha_set_first(s);

		if (ha_pace_is_slow(node, id, ha_set_has(node->hard.config.rule.sync_set, id)))
			slow |= ha_set_of(id);
	}
	return slow;
}

/* The rule that suits the members that are alive now. */
static HaSyncRule
wanted_rule(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;
	HaSyncRule rule = {.sync = config->k_wanted > 0, .k = 0, .sync_set = 0};
	uint32_t others;
	HaSet slow;
	HaSet willing;

	if (!rule.sync)
		return rule;
	rule.is_lenient = config->is_auto;
	rule.sync_set = ha_node_self(node);
	for (HaSet s = ha_config_sync_candidates(config) & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		if (belongs(node, ha_set_first(s)))
			rule.sync_set |= ha_set_of(ha_set_first(s));
	}
	slow = slow_among(node, rule.sync_set);
	willing = (rule.sync_set & ~ha_config_never_sync(config) & ~slow) | ha_node_self(node);
	if ((uint32_t) ha_set_count(willing) > config->k_min)
		rule.sync_set = willing;
	others = (uint32_t) ha_set_count(rule.sync_set) - 1;
	rule.k = config->k_wanted < others ? config->k_wanted : others;

	/* A slow member is in the set only because k_min needs it. */
	if ((rule.sync_set & slow) != 0 && rule.k > config->k_min)
		rule.k = config->k_min;
	if (rule.k < config->k_min)
	{
		/* Fewer than the operator allows: no member leaves the set, and writes wait (R35). */
		rule.k = config->k_min;
		rule.sync_set |= config->rule.sync_set & ~ha_set_of(node->drop_id);
	}
	return rule;
}

/* Can the members that are alive now satisfy the rule in force? */
static bool
satisfiable(const HaNode *node)
{
	const HaSyncRule *rule = &node->hard.config.rule;
	HaSet holders = 0;

	for (HaSet s = rule->sync_set & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		if (belongs(node, ha_set_first(s)))
			holders |= ha_set_of(ha_set_first(s));
	}
	return ha_sync_satisfied(rule, node->hard.id, holders & ~slow_among(node, holders));
}

/* Publishes a gate with one rule, or with two (second may be NULL). */
static void
set_gate(HaNode *node, HaEffects *fx, const HaSyncRule *first, const HaSyncRule *second)
{
	node->gate.rule[0] = *first;
	node->gate.rule_count = 1;
	if (second != NULL)
		node->gate.rule[node->gate.rule_count++] = *second;
	ha_node_publish_gate(node, fx);
}

/* Begins a change to this rule; another one that is in progress is given up. */
static void
begin(HaNode *node, HaEffects *fx, HaSyncRule rule)
{
	node->shift_rule = rule;
	node->shift = HA_SHIFT_DRAIN;
	set_gate(node, fx, &node->hard.config.rule, &node->shift_rule);
	/* Before opening no commit was acknowledged in this term: none is in flight. */
	if (node->role == HA_ROLE_OPENING)
		ha_shift_drained(node, node->pg.flush_lsn);
}

void
ha_shift_drained(HaNode *node, HaLsn lsn)
{
	if (node->shift != HA_SHIFT_DRAIN)
		return;
	node->shift = HA_SHIFT_BARRIER;
	node->barrier_lsn = lsn;
}

/* Does the new rule hold for all WAL up to the barrier? */
static bool
barrier_reached(const HaNode *node)
{
	HaSet holders = 0;

	for (HaSet s = node->shift_rule.sync_set & ~ha_node_self(node); s != 0; s &= s - 1)
	{
		if (ha_node_peer_holds(node, ha_set_first(s), node->barrier_lsn))
			holders |= ha_set_of(ha_set_first(s));
	}
	return ha_sync_satisfied(&node->shift_rule, node->hard.id, holders);
}

/* Writes the configuration with the new rule. */
static void
write_rule(HaNode *node, HaEffects *fx)
{
	uint32_t k_before = node->hard.config.rule.k;
	HaNote *note;

	node->hard.config.rule = node->shift_rule;
	node->shift = HA_SHIFT_WRITE;
	ha_leadership_write(node, fx);
	if (k_before == node->shift_rule.k)
		return;
	note = ha_node_note(node, fx,
						node->shift_rule.k < k_before && node->shift_rule.k < node->hard.config.k_wanted ?
							HA_NOTE_SYNC_DEGRADED :
							HA_NOTE_SYNC_CHANGED,
						node->hard.id);
	note->value = node->shift_rule.k;
}

/* R63: under a pause only this member can be elected, and the end of the pause is written after the rule. */
static bool
awaits_majority(const HaNode *node)
{
	return node->write_pending && !(node->hard.config.paused && node->pause_committed);
}

void
ha_shift_progress(HaNode *node, HaEffects *fx)
{
	HaSyncRule wanted;

	if (node->shift == HA_SHIFT_WRITE)
	{
		if (awaits_majority(node))
			return;
		set_gate(node, fx, &node->hard.config.rule, NULL);
		node->shift = HA_SHIFT_NONE;
	}
	wanted = wanted_rule(node);
	if (node->shift == HA_SHIFT_NONE && node->role == HA_ROLE_OPENING && satisfiable(node) &&
		ha_sync_includes(&node->hard.config.rule, node->hard.id))
		return; /* open first, then suit the rule to the members */
	if (node->shift == HA_SHIFT_NONE)
	{
		if (rule_equal(&wanted, &node->hard.config.rule))
			return;
		begin(node, fx, wanted);
	}
	else if (!rule_equal(&wanted, &node->shift_rule))
	{
		/* Other members are alive meanwhile: begin again with another rule, or keep the old one. */
		if (rule_equal(&wanted, &node->hard.config.rule))
		{
			set_gate(node, fx, &node->hard.config.rule, NULL);
			node->shift = HA_SHIFT_NONE;
			return;
		}
		begin(node, fx, wanted);
	}
	if (node->shift == HA_SHIFT_BARRIER && !awaits_majority(node) && barrier_reached(node))
		write_rule(node, fx);
}
