/*
 * repack.h: has the program pg_repack rewrite a table, for a server that lacks REPACK (CONCURRENTLY).
 *
 * It logs in over the socket as the worker's role. It ends no other session, and its waits for locks are guarded.
 */
#ifndef HA_REPAIR_SERVER_REPACK_H
#define HA_REPAIR_SERVER_REPACK_H

#include "runtime/server/compat.h"

/* This function is called outside a transaction. It raises an error if the program fails, or is canceled. */
extern void ha_repack(Oid table);

/* By this setting, the sessions of pg_repack act as a part of the repair. */
extern void ha_repack_define(void);

#endif
