/*
 * hanging_statements.h: notices that this server runs no statement to its end, although logins may work.
 *
 * The maintenance worker judges, because it runs no SQL itself. When clients have been in statements for ten seconds
 * and none has committed, it starts a probe. That worker needs none of the connections that the clients have used up,
 * and runs SELECT 1 through the hooks of all extensions. Statements hang if the probe has not ended after twenty
 * seconds, and still no client has committed.
 *
 * So no client can fake the result with a long statement or a lock, and a server that works starts no probe.
 */
#ifndef HA_CLUSTER_SERVER_HANGING_STATEMENTS_H
#define HA_CLUSTER_SERVER_HANGING_STATEMENTS_H

#include "common/pure/types.h"

/* The postmaster calls this once. */
extern void ha_hanging_statements_install(void);

/* The maintenance worker calls this often, or without a cluster the sender. Returns whether statements hang. */
extern bool ha_hanging_statements_check(HaUs now_us);

#endif
