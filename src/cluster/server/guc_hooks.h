/*
 * guc_hooks.h: the commands that run at each change. ALTER SYSTEM cannot set them.
 */
#ifndef HA_CLUSTER_SERVER_GUC_HOOKS_H
#define HA_CLUSTER_SERVER_GUC_HOOKS_H

#include "cluster/pure/hook.h"

extern char *ha_guc_hook[HA_HOOK_COUNT]; /* pg_haops.on_promote, ...; empty: nothing to run */
extern int ha_guc_hook_timeout_ms;		 /* pg_haops.hook_timeout */

/* In _PG_init. */
extern void ha_guc_hooks_define(void);

/* The name of a hook that has failed and is retried; empty if there is none. */
extern const char *ha_guc_hooks_failing(void);

#endif
