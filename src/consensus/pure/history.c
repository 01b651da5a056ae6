/*
 * history.c: see history.h.
 */
#include "consensus/pure/history.h"

bool
ha_history_valid(const HaHistory *history)
{
	if (history->count > HA_HISTORY_MAX)
		return false;
	for (uint32_t i = 0; i < history->count; i++)
	{
		const HaHistoryEntry *entry = &history->entry[i];

		if (entry->tli == 0 || entry->term >= HA_TERM_MAX)
			return false;
		if (i > 0 && (entry->term <= entry[-1].term || entry->start < entry[-1].start))
			return false;
	}
	return true;
}

const HaHistoryEntry *
ha_history_at(const HaHistory *history, HaLsn lsn)
{
	for (uint32_t i = history->count; i-- > 0;)
	{
		if (history->entry[i].start < lsn)
			return &history->entry[i];
	}
	return NULL;
}

void
ha_history_append(HaHistory *history, HaHistoryEntry entry)
{
	const HaHistoryEntry *last = ha_history_last(history);

	assert(last == NULL || (entry.term > last->term && entry.start >= last->start));
	(void) last;
	if (history->count == HA_HISTORY_MAX)
	{
		uint32_t oldest = ha_history_generation(history) != 0 ? 1 : 0;

		memmove(&history->entry[oldest], &history->entry[oldest + 1],
				sizeof(HaHistoryEntry) * (HA_HISTORY_MAX - 1 - oldest));
		history->count--;
	}
	history->entry[history->count++] = entry;
}

bool
ha_history_has_term(const HaHistory *history, HaTerm term)
{
	for (uint32_t i = 0; i < history->count; i++)
	{
		if (history->entry[i].term == term)
			return true;
	}
	return false;
}

HaTli
ha_history_tli_max(const HaHistory *history)
{
	HaTli tli_max = 0;

	for (uint32_t i = 0; i < history->count; i++)
	{
		if (history->entry[i].tli > tli_max)
			tli_max = history->entry[i].tli;
	}
	return tli_max;
}

bool
ha_history_names(const HaHistory *history, HaTli tli, HaLsn start)
{
	/* Mostly it is the last one that is asked for. */
	for (uint32_t i = history->count; i-- > 0;)
	{
		const HaHistoryEntry *entry = &history->entry[i];

		if (entry->tli == tli && (entry->start == start || entry->start == 0 || start == 0))
			return true;
	}
	return false;
}

void
ha_history_cut(HaHistory *history, HaLsn lsn)
{
	while (history->count > 1 && history->entry[history->count - 1].start >= lsn)
		history->count--;
}

static bool
entry_equal(const HaHistoryEntry *a, const HaHistoryEntry *b)
{
	return a->term == b->term && a->tli == b->tli && a->start == b->start;
}

/* Index of the equal timeline in the history, -1 when it is not there. */
static int
find_entry(const HaHistory *history, const HaHistoryEntry *wanted)
{
	for (uint32_t i = 0; i < history->count; i++)
	{
		if (entry_equal(&history->entry[i], wanted))
			return (int) i;
	}
	return -1;
}

/* Two histories under one timeline number: the files look alike, the bytes do not (E9). pg_rewind sees nothing then. */
static bool
collides(const HaHistoryEntry *from, const HaHistory *leader, HaTli tli)
{
	const HaHistoryEntry *end = leader->entry + leader->count;

	for (; from != NULL && from < end; from++)
	{
		if (from->tli == tli)
			return true;
	}
	return false;
}

HaComparison
ha_history_compare(const HaHistory *own, HaLsn own_lsn, HaTli own_tli, HaLsn own_tli_start, const HaHistory *leader)
{
	const HaComparison clone = {HA_LINEAGE_CLONE, 0};
	bool foreign = own_tli != 0 && !ha_history_names(own, own_tli, own_tli_start);
	const HaHistoryEntry *common = NULL; /* the newest held timeline that the leader has too */
	const HaHistoryEntry *stray = NULL;	 /* the oldest held timeline after it, which the leader has not */
	const HaHistoryEntry *held;
	const HaHistoryEntry *next; /* the leader's first timeline after the common one */
	HaLsn fork = own_lsn;

	/* The end lies on a timeline that no own timeline names: WAL of a promotion by hand (S34), from there on. */
	if (foreign && own_tli_start != 0 && own_tli_start < own_lsn)
		fork = own_tli_start;
	held = ha_history_at(own, fork);
	if (held == NULL)
		return clone;
	if (foreign && own_tli_start == 0)
		fork = held->start;
	for (uint32_t i = 0; &own->entry[i] <= held; i++)
	{
		if (find_entry(leader, &own->entry[i]) >= 0)
			common = &own->entry[i];
	}
	if (common == NULL || (common == own->entry && ha_history_generation(own) != 0))
		return clone;
	if (common < held)
		stray = common + 1;
	next = &leader->entry[find_entry(leader, common)] + 1;
	if (next == leader->entry + leader->count)
		next = NULL;

	if (!foreign && stray == NULL && (next == NULL || own_lsn <= next->start))
		return (HaComparison){HA_LINEAGE_STREAM, 0};
	if (foreign && collides(next, leader, own_tli))
		return clone;
	for (const HaHistoryEntry *e = stray; e != NULL && e <= held; e++)
	{
		if (collides(next, leader, e->tli))
			return clone;
	}
	if (stray != NULL && stray->start < fork)
		fork = stray->start;
	if (next != NULL && next->start < fork)
		fork = next->start;
	return (HaComparison){HA_LINEAGE_REWIND, fork};
}
