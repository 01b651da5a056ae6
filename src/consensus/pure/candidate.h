/*
 * candidate.h: campaigns.
 *
 * A campaign has three phases. Pre-vote: would a majority vote for this member? Measure: stop the receiver, and let
 * the replay come to the end of the WAL. Vote: take the new term, persist it, and ask for the votes.
 *
 *	R8	A candidate asks for pre-votes first. It takes a new term only if a majority would vote for it.
 *	R13	Before a data node campaigns it stops its WAL receiver and replays what it has received; then it measures its
 *		position.
 *	R15	A candidate wins with a majority of the configured voters and a data quorum (quorum.h).
 *	R16	A campaign ends after its deadline.
 *	R18	A member does not campaign while something prevents its server from leading (HA_BLOCK_... in message.h).
 *	R57	A member that was connected to too few voters for a quorum takes no new term for one election timeout after
 *		that has ended, unless it knows that the leader has ended. A leader resumes its heartbeats at that moment.
 */
#ifndef HA_CONSENSUS_PURE_CANDIDATE_H
#define HA_CONSENSUS_PURE_CANDIDATE_H

#include "consensus/pure/node_parts.h"

/* True when only the election timeout or the vote lockout may keep this member from a campaign. */
extern bool ha_candidate_eligible(const HaNode *node);

/* How long to wait before a campaign, so that the member with the most WAL begins first. */
extern HaUs ha_candidate_delay(HaNode *node);

/* Begins a campaign; the token is that of a switchover, or zero. */
extern void ha_candidate_campaign(HaNode *node, HaEffects *fx, HaToken token);

/* Ends the campaign without a win, and sets the time of the next one. */
extern void ha_candidate_drop(HaNode *node, HaEffects *fx);

/* Answers of voters. */
extern void ha_candidate_prevote_r(HaNode *node, HaEffects *fx, const HaMessage *m);
extern void ha_candidate_vote_r(HaNode *node, HaEffects *fx, const HaMessage *m);

/* A switchover: the leader tells this member to campaign at once. */
extern void ha_candidate_timeout_now(HaNode *node, HaEffects *fx, const HaMessage *m);

extern void ha_candidate_progress(HaNode *node, HaEffects *fx);

#endif
