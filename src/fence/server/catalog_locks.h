/*
 * catalog_locks.h: a commit that waits for a standby does not keep that standby from logging in (S94).
 *
 * E45: a commit keeps its locks while it waits for standbys (CommitTransaction(), 15 to 19). A lock on a catalog or a
 * database, as of VACUUM FULL or REINDEX SYSTEM, can stop the login of a WAL receiver, a rewind or a clone, and the
 * operator's too. So such a session is ended, without an acknowledgement (R34). So is a subscription's worker
 * that waits for the lag limit. 056_locked_catalog.pl and 025_lag_subscriber.pl watch it.
 */
#ifndef HA_FENCE_SERVER_CATALOG_LOCKS_H
#define HA_FENCE_SERVER_CATALOG_LOCKS_H

/*
 * Of the maintenance worker, every turn. When commits have lacked standbys for ten seconds, and somebody waits for a
 * catalog, it ends each waiting commit that anybody waits for: the catalog may hang on it through others. Allocates in
 * the current memory context.
 */
extern void ha_catalog_locks_look(void);

#endif
