/*
 * invariant.c: see invariant.h.
 */
#include "consensus/pure/invariant.h"

/* Of the configuration, the terms and the gate's rules. */
static const char *
of_hard_state(const HaNode *node)
{
	const HaHard *hard = &node->hard;

	if (!ha_config_valid(&hard->config))
		return "voters and synchronous standbys are members";
	if (hard->joined_term > hard->term || hard->led_term > hard->term)
		return "a member holds no WAL of a later term than its own";
	if (hard->config.version.term > hard->term && hard->config.version.term > node->term_seen)
		return "a member has heard of the term of its configuration";
	for (uint32_t i = 0; ha_role_leads(node->role) && i < node->gate.rule_count; i++)
	{
		if ((node->gate.rule[i].sync_set & ~ha_config_data(&hard->config)) != 0)
			return "the synchronous standbys in the gate are members";
	}
	return NULL;
}

/* Of a member that leads. */
static const char *
of_leader(const HaNode *node)
{
	const HaHard *hard = &node->hard;

	if (node->leader != hard->id || hard->voted_for != hard->id)
		return "a term has one leader, which voted for itself";
	if (hard->config.version.term != hard->term || hard->config.leader != hard->id)
		return "a leader writes the configuration of its term";
	if (!ha_set_has(hard->config.voters, hard->id))
		return "a leader is a voter";
	if (ha_version_compare(node->committed, hard->config.version) > 0)
		return "no configuration is newer than the leader's";
	return NULL;
}

const char *
ha_invariant_violated(const HaNode *node, bool persist)
{
	const HaConfig *config = &node->hard.config;
	bool leads = ha_role_leads(node->role);
	const char *violated = NULL;

	if (node->lease_until_us != 0 && node->role != HA_ROLE_LEADER)
		return "only a leader that accepts writes has a lease";
	if (node->gate.open && node->role != HA_ROLE_LEADER)
		return "only a leader that accepts writes has an open gate";
	if (node->gate.successor != 0 && leads && node->role != HA_ROLE_TRANSFERRING)
		return "a leader holds WAL back only during a switchover";
	if ((node->phase != HA_PHASE_NONE) != (node->role == HA_ROLE_CANDIDATE))
		return "only a candidate campaigns";
	if (node->role == HA_ROLE_HELD)
		return NULL;
	if (node->phase != HA_PHASE_NONE && (node->granted & ~(config->voters | config->voters_previous)) != 0)
		return "only the votes of voters are counted";
	if (!leads && (node->write_pending || node->shift != HA_SHIFT_NONE || node->drop_id != 0))
		return "only a leader changes the configuration";
	if (node->upstream != 0 && (leads || node->vote_pending || node->phase > HA_PHASE_PREVOTE))
		return "a member receives no WAL while it votes, campaigns or leads";
	if ((node->pg.blocks & HA_BLOCK_OTHER_GENERATION) != 0 && leads)
		return "a member of another generation does not lead";
	if (persist)
		violated = of_hard_state(node);
	return violated == NULL && leads ? of_leader(node) : violated;
}
