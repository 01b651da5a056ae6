/*
 * leadership.c: see leadership.h.
 */
#include "consensus/pure/leadership.h"

/* R48: otherwise the last leader would vote again, and the loss of either would stop the writes. */
static void
take_only_vote(HaConfig *config, HaId leader)
{
	for (HaMember *member = config->member; member < config->member + config->member_count; member++)
		member->flags = (member->flags & ~(uint32_t) HA_MEMBER_NO_VOTE) |
			(member->id != leader ? HA_MEMBER_NO_VOTE : 0);
}

void
ha_leadership_begin(HaNode *node, HaEffects *fx)
{
	for (HaId id = 1; id <= HA_ID_MAX; id++)
	{
		HaPeer *peer = &node->peer[id];

		/* It was alive when it last spoke, whoever led then. */
		if (peer->spoke_us > node->heard_us[id])
			node->heard_us[id] = peer->spoke_us;
		peer->acked_us = peer->asked_us = 0;
		peer->stored = (HaVersion){0, 0};
		peer->joined_term = 0;
		peer->has_stopped = false;
		peer->position = (HaPosition){0, 0};
		peer->required_lsn = peer->missing_bytes = 0;
	}
	node->leader = node->leader_told = node->hard.id;
	node->term_told = node->hard.term;
	node->attempt_told = false;
	node->lost_us = 0;
	node->attempts = 0;
	node->behind_us = 0;
	node->caught_up = true;
	node->campaign_us = HA_US_NEVER;
	node->floor_us = node->now.boot_us;
	node->next_heartbeat_us = node->now.boot_us;
	node->grace_us = node->now.boot_us + 2 * ha_node_timeout_us(node);
	node->role_until_us = node->role == HA_ROLE_ELECTED ? node->now.boot_us + ha_node_timeout_us(node) : HA_US_NEVER;
	node->lease_until_us = node->hold_from_us = 0;
	node->majority_us = node->now.boot_us;
	node->lull_us = 0;
	node->write_pending = true; /* what it holds must be committed in this term, too */
	node->committed = (HaVersion){0, 0};
	node->pause_committed = false;
	node->shift = HA_SHIFT_NONE;
	node->pace = (HaPace){0};
	node->request_number = 0;
	node->drop_id = 0;
	node->borrower = 0;
	node->target = 0;
	node->back_until_us = 0;
	node->fenced = false;
	node->open_lsn = 0;
	node->ages.old_lsn = 0;
	node->wait = (HaLossWait){0};
	node->left_early = false;
	/* R17: whatever becomes of this term, no later leader takes the number of its timeline. */
	if (node->role == HA_ROLE_ELECTED && node->hard.config.tli_max < node->pg.archived_tli)
		node->hard.config.tli_max = node->pg.archived_tli;
	if (node->role == HA_ROLE_ELECTED && node->hard.config.tli_max < ha_history_generation(&node->hard.history))
		node->hard.config.tli_max = ha_history_generation(&node->hard.history);
	if (node->role == HA_ROLE_ELECTED)
		node->hard.config.tli_max++;
	if (node->role == HA_ROLE_ELECTED && ha_config_manual(&node->hard.config))
		take_only_vote(&node->hard.config, node->hard.id);
	node->gate.term = node->hard.term;
	node->gate.open = node->gate.silent = false;
	node->gate.successor = 0;
	node->gate.rule_count = 1;
	node->gate.rule[0] = node->hard.config.rule;
	node->gate.joined = 0;
	ha_node_publish_gate(node, fx);
}

void
ha_leadership_end(HaNode *node, HaEffects *fx, HaTrigger trigger)
{
	if (node->request_number != 0)
		ha_node_answer(fx, node->request_number, HA_ANSWER_LOST);
	node->request_number = 0;
	node->borrower = 0;
	node->drop_id = 0;
	node->shift = HA_SHIFT_NONE;
	node->write_pending = false;
	ha_node_close(node, fx);
	if (trigger == HA_TRIGGER_DEPOSED)
		ha_node_note(node, fx, HA_NOTE_DEPOSED, node->hard.id);
	ha_node_move(node, fx, trigger);
	node->leader = 0;
	node->lost_us = node->now.boot_us;
	if (node->role == HA_ROLE_REJOINING)
	{
		fx->acts |= HA_ACT_REJOIN;
		fx->rejoin = (HaComparison){HA_LINEAGE_STREAM, 0};
		fx->rejoin_leader = 0;
	}
}

void
ha_leadership_write(HaNode *node, HaEffects *fx)
{
	HaConfig *config = &node->hard.config;

	if (!ha_node_require(node, fx, config->version.term == node->hard.term,
						 "a leader writes only configurations of its own term"))
		return;
	config->version.number++;
	config->leader = node->hard.id;
	if (config->is_auto)
		config->k_wanted = ha_config_auto_k(config);
	ha_node_compare_generation(node);
	fx->persist = true;
	node->write_pending = true;
	node->next_heartbeat_us = node->now.boot_us;
}
