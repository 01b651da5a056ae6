/*
 * lock_guard.h: the setting pg_haops.lock_guard, and a session's part in it.
 *
 * A session only marks itself in shared memory while it runs DDL. The statement runs once and waits as usual, so the
 * user's timeouts and the detection of deadlocks are unchanged. lock_queue.h does the rest from outside.
 */
#ifndef HA_MIGRATION_SERVER_LOCK_GUARD_H
#define HA_MIGRATION_SERVER_LOCK_GUARD_H

#define HA_LOCK_GUARD_SETTING "pg_haops.lock_guard"

extern void ha_lock_guard_define(void);
extern void ha_lock_guard_install(void);

/* The repair's worker is canceled if the application waits for a statement that waits for a lock of this process. */
extern void ha_lock_guard_join_repair(int worker_pid);

/* In a repair's worker and within a transaction, this names the session for which it was canceled, or is NULL. */
extern const char *ha_lock_guard_preferred(void);

#endif
