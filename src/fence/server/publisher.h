/*
 * publisher.h: what a subscription's worker tells its publisher.
 *
 * "Flushed up to here" acknowledges transactions: the publisher forgets them. The worker says it some time after they
 * were committed, when another member may lead that does not have them, and would not get them any more. So it is said
 * only under the lease (R22). What is held back is no loss: the worker says it again and again.
 *
 * In asynchronous mode the flush position is also held back until any successor has the local WAL that applied it:
 * all of them have flushed it, or the election requires it. Applying never waits. After a minute more than
 * pg_haops.max_failover_loss it is confirmed anyway, so that a lost standby does not fill the publisher's disk.
 *
 * E44: a parallel apply worker whose commit is refused tells its leader that it is done before it ends
 * (apply_handle_stream_commit(), 16 to 19). So after any refusal nothing is said until the standbys have that WAL.
 * 082_parallel_apply.pl watches it.
 *
 * A worker that has copied a table drops its slot there before it commits that it is done
 * (process_syncing_tables_for_sync(), 15), and could not begin again without it. So that commit is admitted first.
 */
#ifndef HA_FENCE_SERVER_PUBLISHER_H
#define HA_FENCE_SERVER_PUBLISHER_H

/* In a logical replication worker, before it commits; more than once is all right. `admit` is the first check. */
extern void ha_publisher_confirm_under_lease(void (*admit)(void));

#endif
