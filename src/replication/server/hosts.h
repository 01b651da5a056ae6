/*
 * hosts.h: the addresses of the members' host names. The maintenance worker looks them up; all other processes of the
 * server, the ha worker above all (R24), get them from shared memory through peer/resolver.h.
 */
#ifndef HA_REPLICATION_SERVER_HOSTS_H
#define HA_REPLICATION_SERVER_HOSTS_H

/* In the postmaster. */
extern void ha_hosts_install(void);

/* Each turn of the maintenance worker. True: call again soon. */
extern bool ha_hosts_refresh(void);

/* Has an address changed since this process last asked? */
extern bool ha_hosts_changed(void);

#endif
