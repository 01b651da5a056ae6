/*
 * store.h: a cluster's keys in etcd.
 *
 *	PREFIX status				for people and programs (listing.h); it also marks the prefix as this cluster's
 *	PREFIX INCARNATION/round	replaced by every swap, and compared by value: a restore brings revisions back
 *	PREFIX INCARNATION/state	term, vote and configuration
 *
 * Only commands create the keys. A relay that made them would give a restored or a second etcd a fresh vote.
 */
#ifndef HA_ETCD_STORE_H
#define HA_ETCD_STORE_H

#include "consensus/pure/arbiter.h"
#include "etcd/client.h"
#include "peer/pure/status.h"

typedef struct HaEtcdStore
{
	HaEtcd *etcd;
	HaUuid incarnation;
	bool writable; /* shown since the last failure; an etcd that only reads must not look healthy */
	HaFault fault; /* of the last failure */
} HaEtcdStore;

extern HaArbiterStore ha_etcd_store(HaEtcdStore *store);

/* Can the prefix be written, and is it free or this cluster's? Writes nothing. */
extern bool ha_etcd_store_check(HaEtcd *etcd, const HaUuid *cluster, HaFault *fault);

/* The keys for the arbiter in this status's configuration. */
extern bool ha_etcd_store_create(HaEtcd *etcd, const HaStatus *status, HaFault *fault);

/* Replaces the listing, unless the arbiter's keys are gone. */
extern bool ha_etcd_store_publish(HaEtcdStore *store, const HaStatus *status);

/* Deletes the listing and the arbiter's keys, if these exist. */
extern bool ha_etcd_store_remove(HaEtcd *etcd, const HaUuid *incarnation, HaFault *fault);

#endif
