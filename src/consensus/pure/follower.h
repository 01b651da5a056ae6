/*
 * follower.h: hearing a leader, joining its WAL, and giving it up.
 *
 *	R9	A member that answered a heartbeat neither votes nor campaigns until the election timeout has passed.
 *	R13	A data node stops receiving WAL from an older leader before it answers a new one.
 *	R33	A standby receives WAL, and counts for the synchronous rule, only after its timeline history was compared with
 *		that of the present term's leader.
 *	R38	A node whose WAL has diverged is rewound or cloned before it receives WAL again, and only after the new leader
 *		has completed a checkpoint.
 *	R41	Every state has an exit: a primary that neither leads nor finds a leader restarts as a standby, so that it may
 *		campaign.
 */
#ifndef HA_CONSENSUS_PURE_FOLLOWER_H
#define HA_CONSENSUS_PURE_FOLLOWER_H

#include "consensus/pure/node_parts.h"

extern void ha_follower_heartbeat(HaNode *node, HaEffects *fx, const HaMessage *m);

/* The leader resigned: no commit of it is in flight, so nobody needs to wait for the election timeout. */
extern void ha_follower_resign(HaNode *node, HaEffects *fx, const HaMessage *m);

/* A standby that has just resigned tells its leader, with an answer to no round. */
extern void ha_follower_say_goodbye(HaNode *node, HaEffects *fx);

extern void ha_follower_progress(HaNode *node, HaEffects *fx);

#endif
