/*
 * leader.h: leading a term, from the won election until commits are acknowledged.
 *
 *	R16	PostgreSQL is promoted only after the first configuration of the new term is committed, and accepts writes
 *		only after its new timeline is in a committed configuration.
 *	R17	After the promotion the WAL must reach at least the position that the candidate claimed, and its timeline
 *		number must be higher than every number in the configuration. Otherwise the server becomes a standby again.
 *	R28	In a new term no commit is acknowledged before the first configuration of the term is committed.
 *	R37	In synchronous mode a new leader accepts writes after the beginning of its timeline is flushed on k members,
 *		and when it is in the synchronous set itself.
 */
#ifndef HA_CONSENSUS_PURE_LEADER_H
#define HA_CONSENSUS_PURE_LEADER_H

#include "consensus/pure/node_parts.h"

extern void ha_leader_progress(HaNode *node, HaEffects *fx);

#endif
