/*
 * shift.h: changing the synchronous rule (S, k) without a moment at which an acknowledged commit could be lost.
 *
 *	R32	The gate holds every synchronous rule by which a later election could be decided. To change the rule, the
 *		leader puts both rules into the gate, waits until commits that saw only the old one have ended (drain), waits
 *		until the new rule holds for all WAL so far (barrier), commits the configuration with the new rule (write),
 *		and removes the old rule from the gate.
 *	R63	Under a committed pause, the leader need not wait until the configuration with the new rule is committed.
 *
 * Up to the barrier the change may be taken back, because nothing outside the gate has seen the new rule yet.
 */
#ifndef HA_CONSENSUS_PURE_SHIFT_H
#define HA_CONSENSUS_PURE_SHIFT_H

#include "consensus/pure/node_parts.h"

/* No commit is in flight any more that saw only the old rule; lsn: the end of the WAL. */
extern void ha_shift_drained(HaNode *node, HaLsn lsn);

/* Begins a change when the members that are alive call for another rule, and takes it further. */
extern void ha_shift_progress(HaNode *node, HaEffects *fx);

#endif
