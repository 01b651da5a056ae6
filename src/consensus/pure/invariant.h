/*
 * invariant.h: conditions that a member's state meets after every step.
 *
 * R44: the invariants of the protocol are checked in production, too. A member that finds one violated closes its lease
 * and takes no further part.
 */
#ifndef HA_CONSENSUS_PURE_INVARIANT_H
#define HA_CONSENSUS_PURE_INVARIANT_H

#include "consensus/pure/node.h"

/*
 * The first invariant that is violated, in words; NULL when all hold. The hard state is checked as a whole when the
 * step changed it (`persist`).
 */
extern const char *ha_invariant_violated(const HaNode *node, bool persist);

#endif
