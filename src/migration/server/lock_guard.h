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

#endif
