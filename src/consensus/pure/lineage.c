/*
 * lineage.c: see lineage.h.
 */
#include "consensus/pure/lineage.h"

void
ha_lineage_forget_unreceived(HaNode *node, HaEffects *fx)
{
	HaHistory *history = &node->hard.history;
	uint32_t before = history->count;

	if (before > 0 && ha_history_last(history)->term != node->hard.led_term)
		ha_history_cut(history, node->pg.replay_lsn);
	if (history->count != before)
		fx->persist = true;
}

void
ha_lineage_recover(HaNode *node, HaEffects *fx)
{
	const HaConfig *config = &node->hard.config;
	HaHistoryEntry entry = {config->version.term, node->pg.tli, node->pg.tli_start};
	const HaHistoryEntry *last = ha_history_last(&node->hard.history);

	if (config->leader != node->hard.id || node->pg.tli_start == 0 || !ha_node_foreign(node) || last == NULL ||
		last->term >= entry.term || node->pg.state != HA_PG_STANDBY)
		return;
	ha_history_cut(&node->hard.history, entry.start);
	ha_history_append(&node->hard.history, entry);
	node->hard.led_term = entry.term;
	fx->persist = true;
}

void
ha_lineage_check(HaNode *node, HaEffects *fx)
{
	HaHistory *history = &node->hard.history;
	const HaHistoryEntry *here = ha_history_at(history, node->pg.replay_lsn);
	uint32_t held = history->count;

	if (node->pg.state != HA_PG_STARTING && node->pg.state != HA_PG_STANDBY)
		return;
	if (here == NULL || here->tli == node->pg.tli || node->pg.tli == 0 || ha_node_foreign(node))
		return;
	while (held > 0 && history->entry[held - 1].tli != node->pg.tli)
		held--;
	history->count = held;
	node->hard.joined_term = 0;
	node->upstream = 0;
	fx->persist = true;
	ha_node_note(node, fx, HA_NOTE_STRAYED, node->hard.id)->lsn = node->pg.replay_lsn;
}

bool
ha_lineage_misled(const HaNode *node)
{
	return node->pg.gap ||
		(node->pg.target_tli != 0 && !ha_history_names(&node->hard.config.history, node->pg.target_tli, 0));
}

HaPosition
ha_lineage_bound(const HaNode *node)
{
	const HaHistory *known = &node->hard.config.history;
	const HaHistoryEntry *last = ha_history_last(&node->hard.history);
	HaTerm term = last != NULL ? last->term : node->hard.term;

	for (uint32_t i = 0; i < known->count; i++)
	{
		const HaHistoryEntry *before = ha_history_at(known, known->entry[i].start);

		if (known->entry[i].term > term && before != NULL)
			return (HaPosition){before->term, known->entry[i].start};
	}
	return (HaPosition){term + 1, 1};
}

void
ha_lineage_compare_with_leader(HaNode *node)
{
	for (uint32_t i = 0; i < node->summary_count && !node->caught_up; i++)
		node->caught_up = node->summary[i].id == node->leader &&
			ha_position_compare(ha_node_held(node), node->summary[i].position) >= 0;
}

bool
ha_lineage_lacks_shown(const HaNode *node)
{
	const HaHistory *known = &node->hard.config.history;
	HaPosition shown = node->shown;

	/* A leader whose timeline is not in it may never have held all of the one before. */
	if (!ha_history_has_term(known, node->hard.config.version.term) || !ha_history_has_term(known, shown.wal_term))
		return false;
	for (uint32_t i = 0; i < known->count; i++)
	{
		if (known->entry[i].term > shown.wal_term && known->entry[i].start < shown.lsn)
			shown.lsn = known->entry[i].start;
	}
	return ha_position_compare(shown, ha_node_position(node)) > 0;
}

bool
ha_lineage_undecided(const HaNode *node)
{
	const HaConfig *config = &node->hard.config;

	return config->leader == node->hard.id && !ha_history_has_term(&node->hard.history, config->version.term) &&
		(!node->tail_seen || (ha_node_foreign(node) && node->pg.tli_start == 0));
}

void
ha_lineage_own_up(HaNode *node, HaTerm term)
{
	HaHistory *history = &node->hard.history;
	HaHistoryEntry entry = {term, node->pg.tli, 0};

	if (!ha_node_foreign(node))
		return;
	history->count = ha_history_generation(history) != 0 ? 1 : 0;

	/* After a root the entry cannot begin at 0, so only its true start makes it name the server's timeline. */
	if (history->count != 0)
		entry.start = node->pg.tli_start > history->entry[0].start ? node->pg.tli_start : history->entry[0].start;
	ha_history_append(history, entry);
}
