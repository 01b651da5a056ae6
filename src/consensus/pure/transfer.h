/*
 * transfer.h: giving the leadership away, by a switchover or by a resignation.
 *
 *	R23	In a switchover the leader closes its lease, waits for the commits in flight, and waits until the target
 *		holds all WAL. Then it ends all sessions, so that nothing writes WAL any more, waits for the target once
 *		more, and only then tells it to campaign. If it gives up, it needs answers to a new round before it
 *		acknowledges again. WAL that it still writes costs the target no vote: other standbys get only what the target
 *		holds, and the leader asks of the target only the WAL that it waited for.
 *
 * The message to the target contains a token, which lets a voter vote before its election timeout ends, unless it has
 * answered a later round.
 *
 * A server that stops or breaks resigns: it closes its lease, waits for the commits in flight, and tells all members,
 * which then elect a leader at once.
 */
#ifndef HA_CONSENSUS_PURE_TRANSFER_H
#define HA_CONSENSUS_PURE_TRANSFER_H

#include "consensus/pure/node_parts.h"

/*
 * Begins a switchover to the member, 0 = the best. HA_ANSWER_DONE when it has begun. `accepted`: drawbacks of either of
 * the two (HA_BLOCKS_DRAWBACK) that are no obstacle.
 */
extern HaAnswer ha_transfer_begin(HaNode *node, HaEffects *fx, HaId target, uint32_t accepted);

extern void ha_transfer_resign(HaNode *node, HaEffects *fx, HaResignReason reason);

/* No commit is in flight any more that saw the open gate; lsn: the end of the WAL. */
extern void ha_transfer_drained(HaNode *node, HaEffects *fx, HaLsn lsn);

extern void ha_transfer_progress(HaNode *node, HaEffects *fx);

/* The same for an operator's request. 0 = the answer waits, because the target needs a vote first (R48). */
extern HaAnswer ha_transfer_request(HaNode *node, HaEffects *fx, const HaRequest *request);

#endif
