/*
 * leadership.h: the begin and the end of a leadership, and the configuration that a leader writes.
 *
 *	R25	Only the leader writes the configuration, with growing versions, and it begins its term by writing the value
 *		that it holds again.
 */
#ifndef HA_CONSENSUS_PURE_LEADERSHIP_H
#define HA_CONSENSUS_PURE_LEADERSHIP_H

#include "consensus/pure/node_parts.h"

/* Begins the leadership of hard.term: forgets what was known of the members in older terms. The role is set before. */
extern void ha_leadership_begin(HaNode *node, HaEffects *fx);

/* Ends the leadership of the present term by `trigger`. A request that waits for an answer gets HA_ANSWER_LOST. */
extern void ha_leadership_end(HaNode *node, HaEffects *fx, HaTrigger trigger);

/* Numbers, persists and sends the value that the caller has put into hard.config. Only when no other is pending. */
extern void ha_leadership_write(HaNode *node, HaEffects *fx);

#endif
