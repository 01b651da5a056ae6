/*
 * refusal.h: the errors of a transaction that the fence does not let commit. Nothing has been committed on this
 * server then. Of others they say nothing: postgres_fdw commits there before the fence is asked for the last time.
 */
#ifndef HA_FENCE_SERVER_REFUSAL_H
#define HA_FENCE_SERVER_REFUSAL_H

#include "fence/server/gate.h"

/* Raises the error of a server without the lease; it names the leader, if one is known. */
extern void ha_refusal_for_lease(const HaGateView *view);

/* Raises the error of pg_haops.async_lag_limit. */
extern void ha_refusal_for_lag(void);

#endif
