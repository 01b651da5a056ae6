/*
 * facts.h: reads the state of the local PostgreSQL (HaPg) from shared memory.
 *
 * Runs no SQL, reads no file and takes no lock but spinlocks that are held for a few instructions. It takes about a
 * microsecond. Called by the ha worker only, unless a function says otherwise.
 */
#ifndef HA_CLUSTER_SERVER_FACTS_H
#define HA_CLUSTER_SERVER_FACTS_H

#include "replication/server/shmem.h"

/*
 * `orders` are the last that were written (control.h): as long as the startup process has not read them, or as they
 * name an upstream, a WAL receiver may be started at any moment (HaPg.receiving).
 */
extern void ha_facts_read(HaPg *pg, const HaOrders *orders, const HaNode *node);

/* Did replay stand at the end of all WAL when the facts were read last, with no receiver that could bring more? */
extern bool ha_facts_at_end(void);

/* The WAL receiver's process, 0 = none. */
extern int ha_facts_receiver_pid(void);

/*
 * Can't the leader's commits do without this member, which gets no WAL? PostgreSQL starts the next receiver, and goes
 * on to the next timeline, only at the end of the replay.
 */
extern bool ha_facts_missed(const HaNode *node);

/* True once the startup process has read the orders of this number. */
extern bool ha_facts_orders_read(uint32_t orders_number);

/* Why this member may not campaign, as far as settings say (HA_BLOCK_...). Of the maintenance worker, which reads
 * settings anew. */
extern uint32_t ha_facts_config_blocks(void);

/* What the maintenance worker has found, for HaWorld.describe. */
extern void ha_facts_describe(void *self, HaStatus *status);

#endif
