/*
 * generation.c: see generation.h.
 */
#include "consensus/pure/generation.h"

/* The voters may still be bound by the last leader's heartbeats, or by their own start. */
#define GOING_BACK_TIMEOUTS 3

bool
ha_generation_begin(HaHard *hard, HaTli tli, HaLsn last_lsn, uint64_t system_id)
{
	if (!hard->config.paused || hard->config.leader != hard->id || hard->config.version.term != hard->term ||
		tli <= hard->config.tli_max || last_lsn == 0)
		return false;

	/* The new WAL belongs to a term of its own, so that every voter finds it ahead of the old (R12). */
	hard->term++;
	hard->voted_for = hard->id;
	hard->joined_term = hard->led_term = hard->term;
	hard->history = (HaHistory){.count = 2, .entry = {{0, tli, last_lsn}, {hard->term, tli, last_lsn}}};
	hard->system_id = system_id;
	return true;
}

bool
ha_generation_is_beginning(const HaHard *hard)
{
	return ha_history_generation(&hard->history) > ha_history_generation(&hard->config.history) &&
		hard->config.leader == hard->id && hard->led_term == hard->term && hard->config.version.term < hard->term;
}

void
ha_generation_compare(HaNode *node)
{
	const HaHard *hard = &node->hard;

	node->pg.blocks &= ~(uint32_t) HA_BLOCK_OTHER_GENERATION;
	if (ha_history_generation(&hard->history) != ha_history_generation(&hard->config.history) &&
		hard->config.leader != hard->id && hard->history.count > 0 && ha_node_is_data(node))
		node->pg.blocks |= HA_BLOCK_OTHER_GENERATION;
}

bool
ha_generation_is_way_back(const HaConfig *config, const HaHistory *history, HaLsn held_lsn)
{
	return history->count > 0 && ha_history_generation(history) < ha_history_generation(&config->history) &&
		held_lsn > config->history.entry[0].start;
}

bool
ha_generation_go_back(HaNode *node)
{
	const HaHard *hard = &node->hard;

	if (node->pg.state != HA_PG_STANDBY || (node->pg.blocks & ~(uint32_t) HA_BLOCKS_GOING_BACK) != 0 ||
		!ha_config_electable(&hard->config, hard->id) ||
		!ha_generation_is_way_back(&hard->config, &hard->history, ha_node_position(node).lsn))
		return false;
	node->back_until_us = node->now.boot_us + GOING_BACK_TIMEOUTS * ha_node_timeout_us(node);
	return true;
}

bool
ha_generation_is_going_back(const HaNode *node)
{
	return node->now.boot_us < node->back_until_us &&
		ha_history_generation(&node->hard.history) < ha_history_generation(&node->hard.config.history);
}
