/*
 * pace.h: the leader goes on without a standby that keeps commits waiting, and takes it back when it keeps up.
 *
 *	R61	When a commit has waited for the patience, every member that the gate counts and that lacks WAL of that age is
 *		late, and leaves the synchronous set (R32). A member enters the set only while it streams and keeps up. A late
 *		one must first have kept up for an election timeout, and twice as long after each relapse.
 *
 * The leader notes the end of its WAL at every quarter of the patience, so it knows the age of any position. It
 * compares these notes with what its own WAL senders were told, which is the evidence that commits wait for. A leader
 * that stands still takes no notes, and so blames no standby for that time.
 *
 * This only chooses the rule. shift.h changes it, so no commit is lost whatever is decided here.
 */
#ifndef HA_CONSENSUS_PURE_PACE_H
#define HA_CONSENSUS_PURE_PACE_H

#include "consensus/pure/node_parts.h"

/* The leader calls this function in every step, before it looks at the rule. */
extern void ha_pace_progress(HaNode *node);

/* This is true if the member should not be waited for, unless k_min needs it. `inside` says that it is in the set. */
extern bool ha_pace_is_slow(const HaNode *node, HaId id, bool inside);

#endif
