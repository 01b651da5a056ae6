/*
 * etcd.h: etcd as a store with compare-and-swap, and a relay beside each data node.
 *
 * etcd has the host of the witness, with its faults. A relay acts when its member's message arrives there, by the
 * clock of its member's host. Swaps get lost, take effect late, or succeed without an answer.
 */
#ifndef HA_SIM_ETCD_H
#define HA_SIM_ETCD_H

#include "test/sim/world.h"

static inline bool
sim_is_etcd(const SimWorld *w, const SimHost *h)
{
	return w->setup.etcd && h->witness;
}

/* In place of a worker's start and steps. */
extern void sim_etcd_start(SimWorld *w, SimHost *h);
extern void sim_etcd_step(SimWorld *w, SimHost *h, const HaEvent *event);

/* A data node passes a resignation on to its relay. */
extern void sim_etcd_resigned(SimWorld *w, SimHost *server, const HaMessage *m);

/* From a backup. The operator has to replace it. */
extern void sim_etcd_restore(SimWorld *w, SimHost *h);

#endif
