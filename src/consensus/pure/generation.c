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
		hard->led_term != hard->term || tli <= hard->config.tli_max || last_lsn == 0)
		return false;

	/* The new WAL belongs to a term of its own, so that every voter finds it ahead of the old (R12). */
	hard->term++;
	hard->voted_for = hard->id;
	hard->joined_term = hard->led_term = hard->term;
	hard->history = (HaHistory){.count = 2, .entry = {{0, tli, last_lsn}, {hard->term, tli, last_lsn}}};
	hard->system_id = system_id;
	return true;
}

/*
 * An LSN alone would also accept WAL that has diverged, or that is of a generation before the previous one. The old WAL
 * ended in the term before the generation's first, which the history names until it has grown too long.
 */
bool
ha_generation_is_way_back(const HaConfig *config, const HaHistory *history, HaLsn held_lsn)
{
	const HaHistoryEntry *root = &config->history.entry[0];
	const HaHistoryEntry *first = &config->history.entry[1];
	const HaHistoryEntry *last_old = ha_history_at(history, root->start + 1);

	if (ha_history_generation(history) >= ha_history_generation(&config->history) || held_lsn <= root->start ||
		last_old == NULL)
		return false;
	return config->history.count < 2 || first->tli != root->tli || last_old->term + 1 == first->term;
}

static bool
holds_way_back(const HaNode *node)
{
	return !ha_node_foreign(node) &&
		ha_generation_is_way_back(&node->hard.config, &node->hard.history, ha_node_position(node).lsn);
}

bool
ha_generation_go_back(HaNode *node)
{
	if (node->pg.state != HA_PG_STANDBY || (node->pg.blocks & ~(uint32_t) HA_BLOCKS_GOING_BACK) != 0 ||
		!ha_config_electable(&node->hard.config, node->hard.id) || !holds_way_back(node))
		return false;
	node->back_until_us = node->now.boot_us + GOING_BACK_TIMEOUTS * ha_node_timeout_us(node);
	return true;
}

/* A member that has won, and has ended before its promotion, goes on: the data quorum of the others may need it. */
bool
ha_generation_is_going_back(const HaNode *node)
{
	const HaHard *hard = &node->hard;

	if (ha_history_generation(&hard->history) >= ha_history_generation(&hard->config.history))
		return false;
	return hard->config.leader == hard->id || (node->now.boot_us < node->back_until_us && holds_way_back(node));
}
