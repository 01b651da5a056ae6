/*
 * monitor_transaction.h: the transaction of a worker's turn.
 */
#ifndef HA_RUNTIME_SERVER_MONITOR_TRANSACTION_H
#define HA_RUNTIME_SERVER_MONITOR_TRANSACTION_H

/*
 * The work of one turn shares a transaction, which begins when it is first needed. The end of the turn commits it, and
 * so does whoever is about to wait. Both calls may be repeated, and keep the memory context.
 */
extern void ha_monitor_begin(void);
extern void ha_monitor_commit(void);

/* Between queries: they also share now(), and the copy of the statistics. */
extern void ha_monitor_commit_if_old(void);

/* In PG_CATCH: ends the transaction, and returns the error's message in the context `caller`, which is then current. */
extern char *ha_monitor_catch_error(MemoryContext caller);

#endif
