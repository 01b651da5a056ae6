/*
 * retry.h: how long a member waits after a rewind or clone that has failed (S44).
 *
 * The program counts the failures in a row, and starts the server again (rejoin/rejoin.h).
 */
#ifndef HA_REJOIN_SERVER_RETRY_H
#define HA_REJOIN_SERVER_RETRY_H

#include "common/pure/types.h"

/* What is left of the pause, which counts from this server's start; 0 = nothing has failed, or it is over. */
extern HaUs ha_retry_left_us(void);

extern bool ha_retry_has_failed(void);

/* Has it failed for a minute or more? Then the member may lack the commits of days. */
extern bool ha_retry_lasts(void);

/* Has pg_haops.auto_clone a try left? */
extern bool ha_retry_may_clone(void);

/* The next failure is the first. */
extern void ha_retry_forget(void);

#endif
