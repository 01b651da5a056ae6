/*
 * round.h: the leader's heartbeat rounds and what their answers give: the lease, and who has stored the
 * configuration.
 *
 *	R19	A round that a majority answered gives a lease of 0.8 x the election timeout, counted from the moment before
 *		the round was sent, by CLOCK_BOOTTIME. That moment is the round's number.
 *	R20	An answer counts once for each member and round, only in its own term, and only for the round that it names.
 *	R29	Under a committed pause the leader leads without a lease, because nobody else can be elected.
 */
#ifndef HA_CONSENSUS_PURE_ROUND_H
#define HA_CONSENSUS_PURE_ROUND_H

#include "consensus/pure/node_parts.h"

/* Sends a round to all members now, with the configuration to those that have not stored it. */
extern void ha_round_send(HaNode *node, HaEffects *fx);
extern void ha_round_answer(HaNode *node, HaEffects *fx, const HaMessage *m);

/* The end of the lease that the answered rounds give, whatever the role makes of it; 0 = none. */
extern HaUs ha_round_lease(const HaNode *node);

/* Brings node->lease_until_us up to date, and notes when the lease has expired or runs again. */
extern void ha_round_publish_lease(HaNode *node, HaEffects *fx);

/* The members that have persisted the present version of the configuration, as each said in this term. */
extern HaSet ha_round_stored_by(const HaNode *node);

/* For how long the member has not been heard, for summaries; and what another member's summary says of that. */
extern uint32_t ha_round_seen_ms(const HaNode *node, HaId id);

/*
 * The new members whose copy is being made: they can't answer yet. A voter's deputy does answer (R38), and a copy goes
 * on for minutes after its machine has hung, so for a voter a copy is no sign of life.
 */
extern HaSet ha_round_newcomers(const HaNode *node);
extern void ha_round_take_seen(HaNode *node, const HaMessage *m);

#endif
