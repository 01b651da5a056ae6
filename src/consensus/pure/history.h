/*
 * history.h: the timeline history, whose WAL a node holds.
 *
 * A timeline is the WAL that one leader wrote: (term, timeline, start LSN). A history is the list of them, oldest
 * first, with strictly growing terms and starts that never go back. PostgreSQL's timeline number alone does not tell
 * whose WAL it is: two nodes that were promoted apart take the same number (E9). The history does.
 *
 * The oldest entry of a new cluster is (0, timeline, 0): the WAL from before the first election. When a history grows
 * beyond HA_HISTORY_MAX its oldest entry is dropped.
 *
 * After a major upgrade a history begins with a root, (0, timeline, LSN of the last record before the upgrade). The
 * root holds no WAL and is never dropped. Its timeline number is that of the generation (generation.h).
 */
#ifndef HA_CONSENSUS_PURE_HISTORY_H
#define HA_CONSENSUS_PURE_HISTORY_H

#include "common/pure/types.h"

#define HA_HISTORY_MAX 64

typedef struct HaHistoryEntry
{
	HaTerm term;
	HaTli tli;
	HaLsn start; /* end of the WAL before it; its own bytes are those after */
} HaHistoryEntry;

typedef struct HaHistory
{
	uint32_t count;
	HaHistoryEntry entry[HA_HISTORY_MAX];
} HaHistory;

/* R38: a node whose WAL has diverged is rewound or cloned before it receives WAL again. */
typedef enum HaLineage
{
	HA_LINEAGE_STREAM, /* its WAL is a prefix of the leader's: follow */
	HA_LINEAGE_REWIND, /* it has WAL after `fork` that the leader has not */
	HA_LINEAGE_CLONE   /* no common timeline, or one timeline number with two histories, which pg_rewind does not notice
						*/
} HaLineage;

typedef struct HaComparison
{
	HaLineage lineage;
	HaLsn fork; /* last common position when lineage is REWIND, else 0 */
} HaComparison;

/* True when the history could have been made by this code; asked of every history that comes from outside. */
extern bool ha_history_valid(const HaHistory *history);

/* The last timeline, NULL when the history is empty. */
static inline const HaHistoryEntry *
ha_history_last(const HaHistory *history)
{
	return history->count == 0 ? NULL : &history->entry[history->count - 1];
}

/* This function returns 0 for a history that has seen no major upgrade. */
static inline HaTli
ha_history_generation(const HaHistory *history)
{
	return history->count > 0 && history->entry[0].term == 0 && history->entry[0].start != 0 ? history->entry[0].tli :
																							   0;
}

/* The timeline that the last byte before lsn belongs to (the last with start < lsn), NULL when none. */
extern const HaHistoryEntry *ha_history_at(const HaHistory *history, HaLsn lsn);

/* Adds a timeline. Its term must be above the last one's and its start not before the last one's. */
extern void ha_history_append(HaHistory *history, HaHistoryEntry entry);

/* Does a timeline of this term belong to the history? */
extern bool ha_history_has_term(const HaHistory *history, HaTerm term);

/* The highest timeline number in the history (R17). */
extern HaTli ha_history_tli_max(const HaHistory *history);

/*
 * True when some timeline of the history was written on this timeline, beginning there. start = 0: not known, the
 * number alone decides. The first timeline of a cluster begins at 0 whatever its timeline's beginning.
 */
extern bool ha_history_names(const HaHistory *history, HaTli tli, HaLsn start);

/* Drops the timelines that begin at or after lsn, but never the first: what is held ends there. */
extern void ha_history_cut(HaHistory *history, HaLsn lsn);

/*
 * Compares the WAL that is held (its history and its end) with the leader's history. `own_tli` and `own_tli_start` say
 * on which timeline PostgreSQL itself sees the end, 0 when not known: an end on a timeline that the own history does
 * not name was written outside the cluster (a promotion by hand, S34).
 */
extern HaComparison
ha_history_compare(const HaHistory *own, HaLsn own_lsn, HaTli own_tli, HaLsn own_tli_start, const HaHistory *leader);

#endif
