/*
 * change.h: changes of the membership, and what operators ask for.
 *
 *	R26	A configuration is committed when a majority of its voters has flushed it; while the list of voters changes, a
 *		majority of the old and of the new list. So a change of the voters takes two writes: the new list beside the
 *		old one, and then the new list alone.
 *	R27	One voter is added or removed at a time, and only after the first configuration of the term is committed.
 *	R29	A pause ends through the leader, which needs a fresh lease first.
 *	R30	A new member is a learner: it votes after it has stored the configuration and, if it is a data node, received
 *		the leader's WAL.
 *	R42	An operator can make a survivor the leader without a majority.
 *	R47	A member that is to have no vote leaves the synchronous set, then the voters. The leader always votes.
 *	R48	Where only the leader votes, the target of a switchover gets a vote first, and whoever wins a term keeps the
 *		only one.
 *
 * A member that is dropped leaves the synchronous set first, then the voters, then the list of members.
 */
#ifndef HA_CONSENSUS_PURE_CHANGE_H
#define HA_CONSENSUS_PURE_CHANGE_H

#include "consensus/pure/node_parts.h"

/* Answers at once, or when the change is committed. */
extern void ha_change_request(HaNode *node, HaEffects *fx, const HaRequest *request);

/* Begins the next change of the configuration that is due, if any. */
extern void ha_change_progress(HaNode *node, HaEffects *fx);

#endif
