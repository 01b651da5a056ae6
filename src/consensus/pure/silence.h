/*
 * silence.h: a leader that may be cut off holds its commits long before its lease expires.
 *
 *	R60	Where commits can be asynchronous, the leader asks the voters for a sign of life soon after each commit. It
 *		acknowledges nothing while so many of them have left a question unanswered that the rest is no majority.
 *
 * The question is a heartbeat, or a pre-vote that nobody can grant. Every member answers such a pre-vote, it
 * restarts no election timeout, and etcd is only read for it. A quarter of pg_haops.silence_limit lies between two
 * questions. A voter has the other three quarters, and two of its round trips, to say anything.
 */
#ifndef HA_CONSENSUS_PURE_SILENCE_H
#define HA_CONSENSUS_PURE_SILENCE_H

#include "consensus/pure/node_parts.h"

/* This function records that a question is being sent to these members. */
extern void ha_silence_asked(HaNode *node, HaSet members);

/* This function records an answer. `round_us` is the round that it names, or 0 for the answer to a pre-vote. */
extern void ha_silence_answered(HaNode *node, HaId id, HaUs round_us);

/* A leader calls this in every step. It sends the questions that are due, and sets node->hold_from_us. */
extern void ha_silence_progress(HaNode *node, HaEffects *fx);

/* This is true if the next commit must wake the member, because no timer would make it ask in time. */
extern bool ha_silence_awaits_commit(const HaNode *node);

#endif
