/*
 * holders.h: which members hold the WAL that a commit needs, by what PostgreSQL's own WAL senders know.
 *
 * R31: in synchronous mode a commit is acknowledged when it is flushed on the leader and on k different members of
 * every rule in the gate. Members are counted by their replication slots and WAL sender processes, never by
 * application_name (E7). Counted is only what a member's own server receives: not the copy that pg_basebackup makes for
 * it.
 */
#ifndef HA_FENCE_SERVER_HOLDERS_H
#define HA_FENCE_SERVER_HOLDERS_H

#include "fence/server/shmem.h"

#define HA_HOLDERS_COMMIT_BYTES 8192 /* what a commit has still to write: more than a usual record */

/* ---- Of a process that judges a commit ---- */

/*
 * True when every rule of the gate is satisfied for WAL up to lsn: by distinct slots whose walsender says so, of
 * members that have joined this term (R31, R33, E7). Takes ReplicationSlotControlLock shared for a moment.
 */
extern bool ha_holders_satisfy(const HaGateView *view, HaLsn lsn);

/*
 * Asynchronous mode (R40): true when the best of the standbys that could lead next has all WAL up to lsn but the last
 * pg_haops.async_lag_limit; or when there is no such limit, or no other member that may lead. A part of the quorum;
 * also asked before the commit is written, so that hardly any has to wait for it afterwards.
 */
extern bool ha_holders_within_lag(const HaGateView *view, HaLsn lsn);

/*
 * Will the next leader have the WAL up to lsn? By the synchronous rule; without one, when a standby has it that answers
 * and could lead. True, too, when there is no such standby.
 */
extern bool ha_holders_keep(const HaGateView *view, HaLsn lsn);

/* Has every other member that may lead flushed the WAL up to lsn? One that is down or cut off has not. */
extern bool ha_holders_all_successors(const HaGateView *view, HaLsn lsn);

/* R23: must this WAL sender hold back the WAL up to lsn, because the target of a switchover does not have it? */
extern bool ha_holders_successor_lacks(HaLsn lsn);

/* The members with data, this one too; 0 = not known yet. */
extern int ha_holders_count(void);

/* ---- Of a connection from another member ---- */

/*
 * Of a walsender, once: it gives WAL to the member in this life, until it exits. Only such a process counts in the
 * quorum. Returns 0 when no data member of the configuration has this incarnation.
 */
extern HaId ha_holders_admit(const HaUuid *incarnation, bool copies);

/* Called in each admitted walsender that serves a standby, not a copy. Set in _PG_init. */
extern void (*ha_holders_admit_callback)(void);

/* Is that the process which was let in last for the member, and for its present life? */
extern bool ha_holders_is_sender(HaId id, pid_t pid);

/*
 * Of a session, once: by it a clone or a rewind makes the member a copy of this server, until it exits. pg_basebackup
 * has two; the one that came last ends last.
 */
extern void ha_holders_begin_copy(const HaUuid *incarnation);

/* The members that are being made a copy now, and not for longer than any copy takes. */
extern HaSet ha_holders_copies(void);

/* This function fills in HaPg.reported_lsn for the ha worker, so it takes no lock but spinlocks. */
extern void ha_holders_read_reports(HaLsn reported_lsn[HA_ID_MAX + 1]);

/* Of the ha worker, every turn: whom something prevents from leading; what he holds limits no loss (R40). */
extern void ha_holders_publish_blocked(const HaNode *node);

/*
 * Of the ha worker: is the mode becoming synchronous, and the WAL up to lsn not on the leader's own disk yet? The core
 * counts the other members, and a rule may ask for none of them.
 */
extern bool ha_holders_await_own_flush(const HaNode *node, HaLsn lsn);

#endif
