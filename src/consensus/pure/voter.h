/*
 * voter.h: who gets this member's vote.
 *
 *	R7	A member votes at most once in a term.
 *	R9	A member that answered a heartbeat neither votes nor campaigns until the election timeout has passed, by
 *		CLOCK_BOOTTIME and by CLOCK_MONOTONIC.
 *	R10	After every start of its ha worker a member neither votes nor campaigns for one election timeout, the longest
 *		that may still bind it. This is the vote lockout.
 *	R11	A member votes only for a candidate whose configuration is at least as new as its own.
 *	R12	A member votes only for a candidate whose position is at least its own.
 *	R13	Before a data node votes it stops its WAL receiver and replays what it has received; then it measures its
 *		position. A primary measures it after its lease has ended. So what it grants stays true.
 *	R14	If the position cannot be determined, the member does not answer. A member whose data is incomplete votes as
 *		a witness does.
 *	R29	Under a pause, members vote only for the member that the configuration names as leader.
 *
 * A pre-vote changes nothing at the voter. Only a granted vote raises its term; a refusal leaves the term as it is.
 */
#ifndef HA_CONSENSUS_PURE_VOTER_H
#define HA_CONSENSUS_PURE_VOTER_H

#include "consensus/pure/node_parts.h"

extern void ha_voter_prevote(HaNode *node, HaEffects *fx, const HaMessage *m);

/* Refuses the pre-vote of a member whose state went back (R6), so that it learns what this one holds (R15). */
extern void ha_voter_contradict(HaNode *node, HaEffects *fx, const HaMessage *m);

extern void ha_voter_vote(HaNode *node, HaEffects *fx, const HaMessage *m);
extern void ha_voter_progress(HaNode *node, HaEffects *fx);

#endif
