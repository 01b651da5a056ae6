/*
 * lock_queue.h: looks after the queues in which guarded DDL (lock_guard.h) waits.
 *
 * PostgreSQL makes everybody queue behind a waiting statement, so that it gets its turn. That is left so until a reader
 * or writer has waited for 0.4 s. Then the DDL yields: it keeps its place, and those behind it are granted their locks
 * as soon as no holder conflicts with them. It tries again when the oldest holder has gone.
 *
 * Yielding cannot help those who wait for a lock that the DDL's transaction already holds. It is then canceled.
 * So is a repair for whose lock unguarded DDL waits, once the application has waited for that DDL.
 *
 * Only running processes become holders, so no deadlock arises unseen. If nobody calls this, all waits are as usual.
 */
#ifndef HA_MIGRATION_SERVER_LOCK_QUEUE_H
#define HA_MIGRATION_SERVER_LOCK_QUEUE_H

/* This function never waits. It returns the milliseconds until the next call, or INT_MAX if the latch will be set. */
extern int ha_lock_queue_serve(void);

#endif
