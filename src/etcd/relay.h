/*
 * relay.h: answers the ha worker's messages in etcd's name.
 *
 * It may wait for etcd, which the worker must not. It has no key of the cluster, and the worker trusts it as little as
 * a witness. It can be killed at any time.
 */
#ifndef HA_ETCD_RELAY_H
#define HA_ETCD_RELAY_H

#include "etcd/pure/options.h"

/* Until the socket is closed. */
extern void ha_relay_run(int socket, const HaEtcdOptions *options, const char *state_directory);

#endif
