/*
 * hooks.h: runs the operator's commands when this member's role changes. Part of the sender worker.
 *
 * One command runs at a time, in the order of the changes. Its environment describes its own change: HAOPS_EVENT,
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

/* Compares the member's role with the last one, and queues the commands that are to run. */
extern void ha_hooks_look(const HaStatus *status, HaEventLog log, const char *cluster);

/* Starts the next command, and looks after the one that runs. Never waits. */
extern void ha_hooks_serve(HaNow now);

/* Milliseconds until ha_hooks_serve() should be called at the latest, -1 = no need. */
extern int ha_hooks_wait_ms(void);

/* The server stops: ends the command that runs, and runs those for a stop, for at most limit_ms. */
extern void ha_hooks_stop(int limit_ms);

/* The postmaster has died: starts the commands for that and leaves them alone. Never waits. */
extern void ha_hooks_resignation(void);

#endif
