/*
 * hooks.h: runs the operator's commands when this member's role changes. Part of the sender worker.
 *
 * One command runs at a time, as pure/hook.h decides. Its environment describes the present: HAOPS_EVENT,
 * HAOPS_CLUSTER, HAOPS_MEMBER, HAOPS_LEADER, HAOPS_LEADER_HOST, HAOPS_LEADER_PORT, HAOPS_OLD_LEADER, HAOPS_TERM,
 * HAOPS_TIMELINE, HAOPS_PGDATA; and PATH and LANG. It gets nothing else of the server's environment. Its exit status
 * and output (escaped, cut) become an event. A command that hangs delays only the next commands, until its deadline:
 * neither the ha worker nor a failover waits for it.
 */
#ifndef HA_CLUSTER_SERVER_HOOKS_H
#define HA_CLUSTER_SERVER_HOOKS_H

#include "cluster/pure/hook.h"

/* Called once. */
extern void ha_hooks_start(void);

/* Takes note of the member's present state. */
extern void ha_hooks_look(const HaStatus *status, HaEventLog log, const char *cluster);

/* Starts the next command, and looks after the one that runs. Never waits. */
extern void ha_hooks_serve(HaNow now);

/* Milliseconds until ha_hooks_serve() should be called at the latest, -1 = no need. */
extern int ha_hooks_wait_ms(void);

/* Is there work for ha_hooks_stop() that even a crash must wait for? Safe in a signal handler. */
extern bool ha_hooks_need_stop(void);

/* The server stops or has crashed: runs what is due, for about limit_ms at most. Reads no shared memory. */
extern void ha_hooks_stop(int limit_ms);

/* The postmaster has died: leaves shared memory, so that a new server can start, runs on_demote, and exits. */
extern void ha_hooks_exit_orphaned(void);

#endif
