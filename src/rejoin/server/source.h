/*
 * source.h: whether a standby gets its WAL from the leader or from the archive, and when neither has it.
 *
 * The archive may hold files of the last leader that go on past the point where this term's timeline begins, and
 * PostgreSQL restores them (E18). So a standby restores only WAL that its upstream has removed, and meanwhile it
 * receives nothing: it holds WAL for nobody until its history was looked at.
 *
 * Of the ha worker.
 */
#ifndef HA_REJOIN_SERVER_SOURCE_H
#define HA_REJOIN_SERVER_SOURCE_H

#include "replication/server/shmem.h"

#define HA_SOURCE_TURN_US (3000 * HA_US_PER_MS) /* one source of WAL is tried for at least so long */

/*
 * Is it the other source's turn? Every turn while recovery has read `orders`, and they name an upstream. `at_end`:
 * replay has found no more WAL.
 */
extern bool ha_source_changes(const HaOrders *orders, bool at_end, HaUs now_us);

/* Has the leader removed the next WAL, and the archive was asked for it in vain, or there is none? */
extern bool ha_source_is_dry(void);

/*
 * Is that worth a clone by now? An archive that fails can't be told from one that lacks the file, so it has 20 election
 * timeouts to recover; but not anew before each try of a clone that fails.
 */
extern bool ha_source_stays_dry(const HaNode *node);

#endif
