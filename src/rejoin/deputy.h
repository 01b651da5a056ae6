/*
 * deputy.h: a process that takes a member's part in the cluster while its data directory is rewound or cloned.
 *
 * R38: "Meanwhile a deputy answers the leader and votes for the member." A clone can take hours. Without the deputy a
 * cluster of three would have no majority for that long when one more member ends, and a rewind whose source is lost
 * would wait for a leader that needs its vote. The deputy holds no WAL for anybody and never campaigns.
 *
 * It is a child of the process that rejoins, shares its lock on the state file, and does not outlive it.
 */
#ifndef HA_REJOIN_DEPUTY_H
#define HA_REJOIN_DEPUTY_H

#include "rejoin/interim.h"

/*
 * Starts one, and returns its process; 0 when there is none, and the teller of `interim` is told why. Until
 * ha_deputy_end() the open `store` is the deputy's: the caller may read what it held before, and must not save.
 */
extern pid_t ha_deputy_begin(const HaLocal *local, HaStore *store, const HaInterim *interim);

/* Ends it, if there is one, and waits for that; *deputy becomes 0. Then ha_store_reload() tells what it has saved. */
extern void ha_deputy_end(pid_t *deputy);

#endif
