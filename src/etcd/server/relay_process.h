/*
 * relay_process.h: defines the settings for etcd, and keeps `pg_haops relay` running while etcd is a member.
 */
#ifndef HA_ETCD_SERVER_RELAY_PROCESS_H
#define HA_ETCD_SERVER_RELAY_PROCESS_H

extern void ha_relay_define(void);

/* In the postmaster, so that the ha worker and the relay can restart independently. */
extern void ha_relay_make_socket(void);

/* The ha worker's end. */
extern int ha_relay_socket(void);

/* A duty of the maintenance worker. True if it wants its next turn soon. */
extern bool ha_relay_keep(void);

#endif
