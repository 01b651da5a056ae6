/*
 * relaxed.h: commits that wait for no standby in the automatic mode, because synchronous_commit is off or local (R62).
 *
 * The fence judges such a commit as if the cluster were asynchronous. It is marked in the WAL, so that a rejoin reports
 * it if it is lost. The views must not promise a failover without loss while there are such commits, or while the
 * server, a database or a role has that setting. The monitor reads the catalog for that when a term begins, and after
 * each statement that may have changed it.
 */
#ifndef HA_FENCE_SERVER_RELAXED_H
#define HA_FENCE_SERVER_RELAXED_H

#include "runtime/server/compat.h"

#include "nodes/nodes.h"

/* ---- The process that commits ---- */

extern bool ha_relaxed_is_asked(void);

/* The caller is about to write the record of a user's relaxed commit. */
extern void ha_relaxed_mark_commit(void);

/* The second function is called after the commit of a statement for which the first was true. */
extern bool ha_relaxed_may_change_defaults(const Node *statement);
extern void ha_relaxed_note_changed_defaults(void);

/* ---- The workers ---- */

/* The monitor calls this function in each turn. It may wait for a query on its own server. */
extern void ha_relaxed_look_at_defaults(void);

/* This function gives the ha worker HaPg.relaxes. */
extern bool ha_relaxed_is_in_use(void);

#endif
