/*
 * listing.h: what a leader publishes in etcd about its cluster, as JSON. Nothing is decided by it.
 */
#ifndef HA_ETCD_LISTING_H
#define HA_ETCD_LISTING_H

#include "etcd/client.h"
#include "peer/pure/status.h"

#define HA_LISTING_KEY "status"

extern json_t *ha_listing_of(const HaStatus *status, bool with_time);

/* An array of all listings below the prefix, each with its "prefix" and "age_seconds". NULL with a fault. */
extern json_t *ha_listing_read_all(HaEtcd *etcd, HaFault *fault);

#endif
