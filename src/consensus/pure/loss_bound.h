/*
 * loss_bound.h: limits what an automatic failover can lose of the commits that wait for no standby.
 *
 *	R45	Heartbeats name the end of the commits that are nearly pg_haops.max_failover_loss old. Every member stores it,
 *		and no candidate below it gets a vote, not even its own.
 *	R46	A resignation names the end of all acknowledged commits. A candidate below it gets no vote while that WAL may
 *		still arrive or the old leader may recover. If its server has ended without one,
 *		the last heartbeat stands in.
 *	R55	A leader that is stopped cleanly makes all its commits required by R45, and says so in its resignation.
 *	R56	A member that is stopped cleanly while it hears a leader stores that it has left early: it cannot know the last
 *		commits. A quorum with such a member also needs one that has stayed until the leader ended, or that leader.
 *	R64	In the automatic mode, a candidate has a data quorum (R15) if it holds all WAL that the leader had flushed when
 *		it resigned. A leader that takes its term up again writes a new configuration first.
 *	R65	A leader that is stopped cleanly can ask for time. Those who hear that do not campaign until five election
 *		timeouts after its server has ended.
 */
#ifndef HA_CONSENSUS_PURE_LOSS_BOUND_H
#define HA_CONSENSUS_PURE_LOSS_BOUND_H

#include "consensus/pure/node.h"

/* ---- The leader ---- */

/* Brings node->bound up to date with the commits; called in every step of a leader that has opened. */
extern void ha_loss_advance(HaNode *node);

/* The position that a resignation asks the others to wait for; zero = none. */
extern HaPosition ha_loss_resignation(const HaNode *node);

/* R55: during a clean stop, raises the bound to all flushed commits. True if that has changed it. */
extern bool ha_loss_require_all(HaNode *node);

/*
 * The LSN that a majority requires of every successor. 0 = none is known yet; HA_LSN_MAX = there is no bound, because
 * it is off or all commits are synchronous.
 */
extern HaLsn ha_loss_required_lsn(const HaNode *node);

/* ---- The others ---- */

extern void ha_loss_heartbeat(HaNode *node, const HaMessage *m);
extern void ha_loss_resigned(HaNode *node, const HaMessage *m);

/* R56: this member is being stopped on purpose. */
extern void ha_loss_leave(HaNode *node);

/* R56: a last leader among these members goes on committing, and this member cannot follow it. */
extern void ha_loss_miss_leader(HaNode *node, HaSet incompatible);

/* R56: a candidate begins a phase with its own vote, and adds each voter that grants. */
extern void ha_loss_count_self(HaNode *node);
extern void ha_loss_count_grant(HaNode *node, const HaMessage *m);

/* R56: true if the leader may have acknowledged commits of which none of those voters knows. */
extern bool ha_loss_in_doubt(const HaNode *node);

/* Follows the wait of R46, and reports a failover that R45 or R56 blocks; called in every step, with HaEvent.stopped.
 */
extern void ha_loss_progress(HaNode *node, HaEffects *fx, HaSet stopped);

/* R64: this is true if the last leader's resignation stands in for its vote. */
extern bool ha_loss_has_leaders_word(const HaNode *node);

/* May this voter elect the sender of a pre-vote or vote? */
extern bool ha_loss_accepts(const HaNode *node, const HaMessage *m);

/* May this member elect itself? */
extern bool ha_loss_accepts_self(const HaNode *node);

/* True while the resigned leader's last commits may still arrive through this member's WAL receiver. */
extern bool ha_loss_awaits_wal(const HaNode *node);

/* This is true if the member has no leader, and its receiver still runs and has not stalled (R46). */
extern bool ha_loss_wal_arrives(const HaNode *node);

/* How much acknowledged WAL a member at this position lacks, if R45 bars it; otherwise 0. */
extern uint64_t ha_loss_missing_bytes(const HaNode *node, HaPosition position);

/* The same for this member, also by what voters have told it. */
extern uint64_t ha_loss_own_missing_bytes(const HaNode *node);

#endif
