/*
 * ddl_hook.h: reports the committed statements of a backend that can change the plans of others, for the history.
 */
#ifndef HA_INSPECT_SERVER_HISTORY_DDL_HOOK_H
#define HA_INSPECT_SERVER_HISTORY_DDL_HOOK_H

/* In _PG_init. */
extern void ha_ddl_hook_install(void);

#endif
