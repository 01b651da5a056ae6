/*
 * walsender_drain.h: a member's WAL sender outlives a crash of its server until the standby has every acknowledged
 * commit.
 *
 * PostgreSQL ends WAL senders at once when a backend crashes or the postmaster dies. Under load the standbys then lack
 * the last commits, and the cluster would have to wait for the leader's crash recovery (R46). Sending is safe although
 * shared memory may be damaged: the sender changes no data, and the standby verifies the checksum of every record.
 */
#ifndef HA_CLUSTER_SERVER_WALSENDER_DRAIN_H
#define HA_CLUSTER_SERVER_WALSENDER_DRAIN_H

/* In the WAL sender of a member's standby, after its authentication. */
extern void ha_walsender_drain_install(void);

#endif
