/*
 * sessions.h: what the clients of a leader without a lease see, so that they go to the next one.
 *
 * Drivers that know several servers ask whether a session can write (libpq: target_session_attrs=read-write), and stay
 * with a server that says so. A leader that the others can't reach, but clients can, refuses every commit and would
 * keep them for as long as the partition lasts; so would a deposed one that can't restart. So while a primary takes no
 * writes, and is not about to, default_transaction_read_only and transaction_read_only are shown as on, in the greeting
 * and by SHOW. No setting is changed: when the lease is back the session writes like any other. As soon as there may be
 * another leader, the sessions from before are ended. A server that begins to take writes while it is nearly full ends
 * the sessions that it has told so.
 *
 * A standby whose data will not advance refuses and ends the sessions of applications, so that they try the next host.
 */
#ifndef HA_FENCE_SERVER_SESSIONS_H
#define HA_FENCE_SERVER_SESSIONS_H

#include "consensus/pure/node.h"

#define HA_SESSIONS_FOR_MEMBERS 3 /* connections that ordinary roles do not get, beside PostgreSQL's reserved ones */

/*
 * Of a backend whose client was let in, before it is greeted. Not for members: what pg_rewind reads, it reads from a
 * leader that may have no lease before the member is back.
 */
extern void ha_sessions_begin(void);

/* The same of a physical WAL sender that may take a backup, whose end writes WAL. Only a switchover ends it. */
extern void ha_sessions_begin_sender(void);

/*
 * Of any process with a client, once. PostgreSQL sends an error with interrupts held, before it gives up locks and
 * slots (PostgresMain(), 15 to 19): a client that does not read it could keep them for ever. 321_attack_deaf_client.pl
 * watches it.
 */
extern void ha_sessions_make_endable(void);

/*
 * Of a backend, before it drops an object. A session that ends removes its temporary tables in a transaction that can't
 * be interrupted (RemoveTempRelationsCallback(), 15 to 19). In a switchover its commit would be refused, and its WAL
 * could come after the end that the next leader waits for. So that transaction fails at once, and the session goes on
 * ending. 069_temporary_tables.pl watches it.
 */
extern void ha_sessions_see_drop(void);

/*
 * Of each worker of ours, before it connects to a database: whoever reads may write WAL. A switchover ends it like a
 * session; during one this does not return.
 */
extern void ha_sessions_enlist_worker(void);

/* Once, in the postmaster. */
extern void ha_sessions_install(void);

/*
 * Of the ha worker: ends clients' sessions and autovacuum's workers, as any of them may write WAL: a query sets hint
 * bits. Other workers' writes are cancelled. True when none is left. No client is let in as long as the gate is
 * silent.
 */
extern bool ha_sessions_end_all(void);

/*
 * Of the ha worker when it ends, after the lease is closed: other extensions' workers stop waiting for the lease, so
 * that they do not delay the stop. The next ha worker takes this back.
 */
extern void ha_sessions_release_workers(void);

/*
 * The maintenance worker calls this when it ends, so that those workers stop waiting for standbys too. No signal would
 * do that, because they have handlers of their own.
 */
extern void ha_sessions_end_waits(void);

/* Of the ha worker, every turn. */
extern void ha_sessions_follow(const HaNode *node);

/* Of the maintenance worker, about once a second. True while it should be called soon again. */
extern bool ha_sessions_look(void);

#endif
