/*
 * lineage.h: keeps a member's timeline history true to the WAL that its server really holds.
 *
 * R12 compares positions by the term that wrote their last byte, which only the history tells. The server's WAL can
 * change without it: by a manual promotion, a power loss during a promotion, or another leader's file from the archive.
 */
#ifndef HA_CONSENSUS_PURE_LINEAGE_H
#define HA_CONSENSUS_PURE_LINEAGE_H

#include "consensus/pure/node_parts.h"

/*
 * PostgreSQL was promoted without an election. Removes timelines from the history that begin where its recovery ended:
 * they were never received, and the timeline that it took may have the number of one of them.
 */
extern void ha_lineage_forget_unreceived(HaNode *node, HaEffects *fx);

/*
 * This member won a term, was promoted, and lost power before its timeline was in its history. Nobody else wrote WAL in
 * that term, so the timeline on which the server is now belongs to that term.
 */
extern void ha_lineage_recover(HaNode *node, HaEffects *fx);

/*
 * A standby has replayed WAL of an older timeline beyond its end (E18). Removes the timelines that it does not hold
 * from the history; then it has joined nobody, and its WAL is compared anew (R33).
 */
extern void ha_lineage_check(HaNode *node, HaEffects *fx);

/*
 * Does the server's recovery aim at a timeline that is not a part of the leader's history (E21), or ask for WAL that is
 * not the next (E24)? Then it takes none from the leader before it has restarted.
 */
extern bool ha_lineage_misled(const HaNode *node);

/*
 * For a member whose WAL does not tell what it has acknowledged (R14): a position that includes every acknowledged
 * commit that it ever held. That is where a later leader began; when none is known, any WAL of a later term.
 */
extern HaPosition ha_lineage_bound(const HaNode *node);

/* Notes when this member holds all that the leader had by its last summary (R15). */
extern void ha_lineage_compare_with_leader(HaNode *node);

/* R15: was a voter seen to hold whole records that the last leader had, and that this member lacks? */
extern bool ha_lineage_lacks_shown(const HaNode *node);

/*
 * May ha_lineage_recover() still need the configuration that this member holds? Only that tells that a timeline was
 * begun by its own election, so it must not be exchanged for a voter's newer one yet.
 */
extern bool ha_lineage_undecided(const HaNode *node);

/*
 * R42: a member that is forced takes its WAL as it is. Where its history does not name that WAL, nothing is known of
 * its past: the history begins anew in `term`, which nobody else has, and all others need a clone.
 */
extern void ha_lineage_own_up(HaNode *node, HaTerm term);

#endif
