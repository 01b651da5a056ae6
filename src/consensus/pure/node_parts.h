/*
 * node_parts.h: functions of node.c for the other files of src/consensus, which alone include this file.
 */
#ifndef HA_CONSENSUS_PURE_NODE_PARTS_H
#define HA_CONSENSUS_PURE_NODE_PARTS_H

#include "consensus/pure/node.h"

/* ---- Effects ---- */

extern void ha_node_reset_effects(HaEffects *fx);

/* Adds a note and returns it for more fields; term and position are filled in. */
extern HaNote *ha_node_note(const HaNode *node, HaEffects *fx, HaNoteKind kind, HaId member);

/* Adds a message to `to` and returns it for more fields; those that every message has are filled in. */
extern HaMessage *ha_node_send(const HaNode *node, HaEffects *fx, HaSet to, HaMessageType type);

/* Answers the request with this number. */
extern void ha_node_answer(HaEffects *fx, uint64_t number, HaAnswer answer);

/* Publishes the gate under a new generation. */
extern void ha_node_publish_gate(HaNode *node, HaEffects *fx);

/* ---- State ---- */

/* Changes the role by the table in roles.c, and notes its sentence. */
extern void ha_node_move(HaNode *node, HaEffects *fx, HaTrigger trigger);

/*
 * R44: a member that finds an invariant violated closes its lease and takes no further part. `rule` is the invariant in
 * words, for the log. Returns `holds`.
 */
extern bool ha_node_require(HaNode *node, HaEffects *fx, bool holds, const char *rule);

/* Closes lease and gate. */
extern void ha_node_close(HaNode *node, HaEffects *fx);

/*
 * R7: before a member takes a higher term it closes its own lease in shared memory, then flushes its state, then
 * answers. Forgets the vote and the leader of the old term. The role is the caller's business.
 */
extern void ha_node_adopt_term(HaNode *node, HaEffects *fx, HaTerm term);

/* Stores a newer configuration that came from another member. Holds this member when it is not named there any more. */
extern void ha_node_adopt_config(HaNode *node, HaEffects *fx, const HaConfig *config);

/* This function sets or clears HA_BLOCK_OTHER_GENERATION, after the facts or the configuration have changed. */
extern void ha_node_compare_generation(HaNode *node);

/* ---- Questions ---- */

/* This is true if a major upgrade lies between this member's WAL and the history in its configuration (R58). */
extern bool ha_node_is_of_other_generation(const HaNode *node);

/* The position of an LSN. WAL that was written after a promotion by hand does not count. */
extern HaPosition ha_node_position_at(const HaNode *node, HaLsn lsn);

/* ha_node_position(), with the incomplete record that the same leader sent after it. */
extern HaPosition ha_node_received(const HaNode *node);

/* All bytes that are held, whole records or not: what a heartbeat's answer says. */
extern HaPosition ha_node_held(const HaNode *node);

/*
 * How far its own WAL binds a voter (R12): to the end, without that of a term which this member won and never opened.
 * No configuration names that one's timeline, so nothing was acknowledged on it (R16).
 */
extern HaPosition ha_node_binding_position(const HaNode *node);

/* True when PostgreSQL's WAL ends on a timeline that the member's history does not name: it was promoted by hand. */
extern bool ha_node_foreign(const HaNode *node);

extern bool ha_node_is_data(const HaNode *node);

/*
 * R23: the leader of a switchover gives its target a token, which frees the voters of their election timeout for the
 * rounds so far. True when the token frees this member.
 */
extern bool ha_node_token_frees(const HaNode *node, HaToken token);

/* True when the other member holds this term's WAL up to lsn, and is consistent. */
extern bool ha_node_peer_holds(const HaNode *node, HaId id, HaLsn lsn);

static inline HaSet
ha_node_self(const HaNode *node)
{
	return ha_set_of(node->hard.id);
}

static inline HaUs
ha_node_timeout_us(const HaNode *node)
{
	return (HaUs) node->times.election_timeout_ms * HA_US_PER_MS;
}

static inline HaUs
ha_node_heartbeat_us(const HaNode *node)
{
	return (HaUs) node->times.heartbeat_interval_ms * HA_US_PER_MS;
}

/* True when the member has said anything within an election timeout and has not resigned since. */
static inline bool
ha_node_alive(const HaNode *node, HaId id)
{
	const HaPeer *peer = &node->peer[id];

	if (id == node->hard.id)
		return true;
	return peer->spoke_us != 0 && !peer->gone && node->now.boot_us - peer->spoke_us < ha_node_timeout_us(node);
}

/* Those of the set that are alive. */
static inline HaSet
ha_node_living(const HaNode *node, HaSet set)
{
	HaSet living = 0;

	for (HaSet s = set; s != 0; s &= s - 1)
		living |= ha_node_alive(node, ha_set_first(s)) ? ha_set_of(ha_set_first(s)) : 0;
	return living;
}

/* Brings the wake-up time forward. */
static inline void
ha_node_wake(HaNode *node, HaUs when_us)
{
	if (when_us < node->wake_us)
		node->wake_us = when_us;
}

#endif
